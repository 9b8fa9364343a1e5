// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>Describes the machine and the servers.</summary>
internal static class MachineDescription
{
    private const int Syncs = 300;

    public static async Task<IReadOnlyList<string>> DescribeAsync(BenchmarkPlan plan, string commit, bool hasOwnLoad)
    {
        var lines = new List<string>
        {
            $"Machine: {Environment.ProcessorCount} cores ({Fact("/proc/cpuinfo", "model name")}), {MemoryGiB():0} GiB, "
                + $"Linux {Fact("/proc/sys/kernel/osrelease")}",
            $"Disk: {new DriveInfo(plan.Data.FullName).DriveFormat}; "
                + $"appending and syncing 4 KiB takes {SyncMs(plan.Data):0.00} ms (median of {Syncs} syncs)",
        };
        foreach (var kind in plan.Servers)
        {
            lines.Add(kind.Name switch
            {
                ServerKind.Raft => $"raft: commit {commit}, {RuntimeInformation.FrameworkDescription}",
                ServerKind.Baseline => $"baseline: version {(await ReadVersionAsync(kind.Program.Path))[0]} of this server",
                ServerKind.Etcd or ServerKind.NewerEtcd => $"{kind.Name}: {await EtcdVersionAsync(kind.Program.Path)}",
                _ => $"{kind.Name}: ASP.NET Core gRPC with this server's settings, but without storage or replication",
            });
        }

        if (hasOwnLoad)
            return lines;

        var called = plan.Target == Target.All ? "all members round-robin (single-client workloads call the leader)" : "the leader";
        lines.Add($"{plan.Keys:N0} keys with values of {KeySpace.ValueBytes} bytes");
        lines.Add($"Clients call {called}, with {Connections.PerMember} connections per member");
        return lines;
    }

    private static async Task<string[]> ReadVersionAsync(string program)
    {
        using var process = Process.Start(new ProcessStartInfo(program, ["--version"]) { RedirectStandardOutput = true })!;
        var words = (await process.StandardOutput.ReadToEndAsync()).Split('\n');
        await process.WaitForExitAsync();
        return words;
    }

    private static async Task<string> EtcdVersionAsync(string program)
    {
        var words = await ReadVersionAsync(program);
        string Of(string what) =>
            words.FirstOrDefault(line => line.StartsWith(what, StringComparison.Ordinal))?[what.Length..].Trim() ?? "?";
        return $"{Of("etcd Version:")}, {Of("Go Version:")}";
    }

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
