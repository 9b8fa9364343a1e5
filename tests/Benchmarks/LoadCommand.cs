// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks;

/// <summary>The load generator's command-line options. <c>run.sh</c> sets the paths.</summary>
internal static class LoadCommand
{
    public static Task<int> RunAsync(string[] args)
    {
        var quick = new Option<bool>("--quick") { Description = "Run a single short round." };
        var rounds = new Option<int?>("--rounds") { Description = "Number of rounds. The report contains medians." };
        var seconds = new Option<double?>("--seconds") { Description = "Measured duration of each load, in seconds." };
        var only =
            new Option<string?>("--only") { Description = "Names or prefixes of the loads to run, separated by commas: put-,get-1000." };
        var servers = new Option<string>("--servers")
        {
            Description = "The servers to run, separated by commas.",
            DefaultValueFactory = _ => "raft,etcd,ceiling",
        };
        var keys = new Option<int>("--keys")
        {
            Description = "Number of keys that exist before the measurement, a multiple of 1000.",
            DefaultValueFactory = _ => KeySpace.DefaultKeys,
        };
        var target = new Option<Target>("--target")
        {
            Description = "The members to which clients send requests.",
            DefaultValueFactory = _ => Target.All,
        };
        var noFaults = new Option<bool>("--no-faults") { Description = "Skip the restart and the failures of the leader." };
        var data = new Option<DirectoryInfo>("--data") { Description = "Folder for the data of the members.", Required = true };
        var raft = new Option<string>("--raft") { Description = "Path of the server.", DefaultValueFactory = _ => "Raft.Server" };
        var etcd = new Option<string>("--etcd") { Description = "Path of etcd.", DefaultValueFactory = _ => "etcd" };
        var commit =
            new Option<string>("--commit") { Description = "Commit of the server, for the report.", DefaultValueFactory = _ => "unknown" };
        var report = new Option<FileInfo?>("--report") { Description = "File for the report." };
        var root = new RootCommand("Compares the performance of this server, etcd, and a server that responds without doing anything.")
        {
            quick, rounds, seconds, only, servers, keys, target, noFaults, data, raft, etcd, commit, report,
        };
        root.SetAction(async (options, stop) =>
        {
            var isQuick = options.GetValue(quick);
            var (raftPath, etcdPath) = (ToFullPath(options.GetValue(raft)!), ToFullPath(options.GetValue(etcd)!));
            var plan = new BenchmarkPlan
            {
                Servers = [.. options.GetValue(servers)!.Split(',').Select(name => ServerKind.Of(name, raftPath, etcdPath))],
                Loads = LoadList.Matching(options.GetValue(only)),
                Keys = options.GetValue(keys),
                Rounds = options.GetValue(rounds) ?? (isQuick ? 1 : 3),
                WarmUp = TimeSpan.FromSeconds(isQuick ? 0.7 : 2),
                Measured = TimeSpan.FromSeconds(options.GetValue(seconds) ?? (isQuick ? 1.8 : 8)),
                LeaderKills = options.GetValue(noFaults) ? 0 : isQuick ? 1 : 3,
                Target = options.GetValue(target),
                Data = options.GetValue(data)!,
            };
            var results = await new Suite(plan).RunAsync(stop);
            var text = Markdown.Write(plan, results, await MachineDescription.DescribeAsync(plan, options.GetValue(commit)!));
            Console.WriteLine(text);
            if (options.GetValue(report) is { } file)
            {
                await File.WriteAllTextAsync(file.FullName, text, stop);
                await File.WriteAllTextAsync(Path.ChangeExtension(file.FullName, ".svg"), RatioPlot.Draw(plan, results), stop);
            }

            return results.HasFailures ? 1 : 0;
        });
        return root.Parse(args).InvokeAsync();
    }

    /// <summary>
    /// Makes a relative path absolute, because members run in a different directory. Bare names are left for the PATH lookup.
    /// </summary>
    private static string ToFullPath(string program) =>
        program.Contains('/', StringComparison.Ordinal) ? Path.GetFullPath(program) : program;
}
