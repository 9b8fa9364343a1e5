// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Backups;

/// <summary>The command-line options of the backup benchmark. <c>run.sh</c> sets the paths.</summary>
internal static class BackupCommand
{
    public static Task<int> RunAsync(string[] args)
    {
        var data = new Option<DirectoryInfo>("--data") { Description = "Directory for member data and backups.", Required = true };
        var raft = new Option<FileInfo>("--raft") { Description = "Path to the server.", Required = true };
        var agentPath = new Option<FileInfo>("--agent") { Description = "Path to the agent.", Required = true };
        var only = new Option<string>("--only") { Description = "Run a single measurement." }.AcceptOnlyFromAmong("restore", "throughput");
        var root = new RootCommand("Measures a restore of 1 GiB, and the write throughput during backups.") { data, raft, agentPath, only };
        root.SetAction(async (options, cancellationToken) =>
        {
            using var agent = new MeasuredAgent(options.GetRequiredValue(agentPath).FullName, options.GetRequiredValue(data));
            var server = ServerKind.OfRaft(ServerKind.Raft, options.GetRequiredValue(raft).FullName);
            var benchmark = new BackupBenchmark(server, agent, options.GetRequiredValue(data));
            if (options.GetValue(only) is null or "restore")
                await benchmark.MeasureRestoreAsync(cancellationToken);
            if (options.GetValue(only) is null or "throughput")
                await benchmark.MeasureThroughputAsync(cancellationToken);
        });
        return root.Parse(args).InvokeAsync();
    }
}
