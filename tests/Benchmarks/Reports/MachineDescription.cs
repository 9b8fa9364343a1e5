// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>Describes the machine and the servers.</summary>
internal static class MachineDescription
{
    private const int Syncs = 300;

    public static async Task<string> DescribeAsync(Part part, BenchmarkPlan plan, string commit)
    {
        var builds = new List<string>();
        foreach (var kind in plan.Servers.Where(static kind => kind.IsDurable))
        {
            builds.Add(kind.Name switch
            {
                ServerKind.Raft => $"commit {commit}",
                ServerKind.Baseline => $"baseline {(await ReadVersionAsync(kind.Program.Path))[0]}",
                _ => $"{kind.Name} {await EtcdVersionAsync(kind.Program.Path)}",
            });
        }

        var rounds = plan.Rounds is { } count ? $" with `--rounds {count}`" : "";
        var (cpu, kernel) = (Fact("/proc/cpuinfo", "model name"), Fact("/proc/sys/kernel/osrelease"));
        var disk = $"{new DriveInfo(plan.Data.FullName).DriveFormat} with syncs of {SyncMs(plan.Data):0.00} ms";
        return $"""
            *Part `{ReportPages.NameOf(part)}`{rounds}: {string.Join(", ", builds)}.
            {Environment.ProcessorCount} cores of {cpu}, {MemoryGiB():0} GiB, Linux {kernel}, {disk}.*
            """;
    }

    private static async Task<string[]> ReadVersionAsync(string program)
    {
        using var process = Process.Start(new ProcessStartInfo(program, ["--version"]) { RedirectStandardOutput = true })!;
        var words = (await process.StandardOutput.ReadToEndAsync()).Split('\n');
        await process.WaitForExitAsync();
        return words;
    }

    private static async Task<string> EtcdVersionAsync(string program) => (await ReadVersionAsync(program))[0].Split(' ')[^1];

    private static string Fact(string file) => File.ReadAllText(file).Trim();

    private static string Fact(string file, string name) =>
        File.ReadLines(file).FirstOrDefault(line => line.StartsWith(name, StringComparison.Ordinal))?.Split(':')[1].Trim() ?? "?";

    private static double MemoryGiB() =>
        long.Parse(Fact("/proc/meminfo", "MemTotal").Split(' ')[0], CultureInfo.InvariantCulture) / 1048576.0;

    private static double SyncMs(DirectoryInfo folder)
    {
        var path = Path.Combine(folder.FullName, "sync");
        var times = new List<double>();
        using (var file = File.OpenHandle(path, FileMode.Create, FileAccess.Write))
        {
            var page = new byte[4096];
            for (var sync = 0; sync < Syncs; sync++)
            {
                var started = Stopwatch.GetTimestamp();
                RandomAccess.Write(file, page, sync * page.Length);
                RandomAccess.FlushToDisk(file);
                times.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            }
        }

        File.Delete(path);
        times.Sort();
        return times[Syncs / 2];
    }
}
