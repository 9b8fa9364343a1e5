// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using Raft.AgentApi;
using Raft.Benchmarks.Backups;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Parts;

/// <summary>Takes a very large store through the operations of its life, and checks its hashes and all acknowledged writes.</summary>
internal sealed class EndurancePart(BenchmarkPlan plan, string apiServer, string agentProgram, CancellationToken stop)
{
    public const int DefaultKeys = 1_340_000;

    /// <summary>Three stores, a spare log, a backup and room for merges, each a quarter of the data.</summary>
    private const double DiskPerByte = 6 * 0.25;

    private const long KeptFreeBytes = 10_000_000_000;

    private static readonly TimeSpan StepTimeout = TimeSpan.FromHours(1);

    private readonly ServerKind _kind = plan.Servers[0].ForLargeStore();
    private readonly List<string[]> _rows = [];
    private bool _hasFailures;

    public async Task<PartReport> RunAsync()
    {
        var samples = await PodSamples.LoadAsync(apiServer, _kind, plan.Data, stop);
        var live = plan.Keys * samples.AverageBytes;
        if ((2 * live * DiskPerByte) + KeptFreeBytes is var needed && needed > new DriveInfo(plan.Data.FullName).AvailableFreeSpace)
            throw new ArgumentException($"this run needs {needed / 1e9:0} GB of free space; set DATA, or choose fewer pods with --keys");

        using var agent = new MeasuredAgent(agentProgram, plan.Data);
        var (backup, hash, writes) = await OperateAsync(samples, agent);

        await using var restored = new MeasuredCluster(_kind, plan.Data, size: 1);
        var member = restored.Members[0];
        restored.StartUninitialized(member);
        await TimeAsync(restored, "restore one member, with its verification", async () =>
        {
            await agent.RestoreAsync(backup, member, revisionBump: 0, stop);
            await MeasuredCluster.WaitUntilWritableAsync(member);
        });
        Check("hashes that differ after the restore", await HashAsync(member, backup.Revision) == hash ? 0 : 1);
        Check("writes of the backup that it lacks", await writes.CountLostAsync(member, backup.Revision));

        var text = string.Create(CultureInfo.InvariantCulture, $"""
            {Markdown.Table(["step", "result", "CPU of the members (s)", "read from disk (MB)"], _rows)}

            One run with {plan.Keys:N0} pods of the large control plane ({live / 1e9:0.#} GB), each written twice without a compaction.
            {ServerKind.LargeStoreMemory}
            From the rolling restart to the backup, a client creates {AcknowledgedWrites.PerSecond}
            pods per second through all members in turn. The source is deleted before the restore.
            """);
        return new([], text, _hasFailures);
    }

    private async Task<(BackupResult Backup, uint Hash, AcknowledgedWrites Writes)> OperateAsync(PodSamples samples, MeasuredAgent agent)
    {
        await using var cluster = new MeasuredCluster(_kind, plan.Data, size: 1);
        await cluster.StartAsync();
        await TimeAsync(cluster, "write the data to one member", async () =>
        {
            using var client = new StoreClient(cluster.Members[0], stop);
            await using var load = new PodLoad(client, samples, plan.Keys, stop);
            await load.FillAsync(cluster);
            await load.FillAsync(cluster);
        });
        Add("`dbSize`", $"{await cluster.GetStoreBytesAsync() / 1e9:0.0} GB");
        Add("store on disk", $"{cluster.StoreFileBytes / 1e9:0.0} GB");
        foreach (var name in new[] { "b", "c" })
            await TimeAsync(cluster, $"add member {name}", () => JoinAsync(cluster, leader => cluster.AddLearnerAsync(name, leader)));

        var writes = new AcknowledgedWrites(cluster, samples, stop);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var writing = writes.RunAsync(end.Token);
        await TimeAsync(cluster, "rolling restart", async () =>
        {
            foreach (var member in cluster.Members)
            {
                await member.Process!.TerminateAsync();
                cluster.Restart(member);
                await cluster.WaitUntilCaughtUpAsync(member);
            }
        });
        await TimeAsync(cluster, "replace a member", () =>
            JoinAsync(cluster, leader => cluster.ReplaceAsync(cluster.Members.First(member => member != leader), leader)));
        BackupResult backup = null!;
        await TimeAsync(cluster, "backup, with the hashes of its members", async () =>
            backup = await agent.BackUpAsync(cluster, stop));
        await end.CancelAsync();
        await writing;

        uint[] hashes = [];
        await TimeAsync(cluster, "`HashKV` on all members at once", async () =>
            hashes = await Task.WhenAll(cluster.Members.Select(member => HashAsync(member, backup.Revision))));
        Add("anonymous memory of a member", $"{cluster.AnonymousBytes >> 20} MiB");
        Add("acknowledged writes", $"{Figure.Format(writes.Count)}");
        Check("of which members lack", (await Task.WhenAll(cluster.Members.Select(member => writes.CountLostAsync(member)))).Sum());
        Check("hashes that differ", hashes.Distinct().Count() - 1);
        return (backup, hashes[0], writes);
    }

    private async Task JoinAsync(MeasuredCluster cluster, Func<LocalMember, Task<(LocalMember Member, ulong Id)>> add)
    {
        var leader = await cluster.GetLeaderAsync();
        var (member, id) = await add(leader);
        using var client = new StoreClient(leader, stop);
        await ControlPlaneRound.PromoteAsync(client, member, id, stop);
        await cluster.WaitUntilCaughtUpAsync(member);
    }

    private async Task<uint> HashAsync(LocalMember member, long revision)
    {
        using var client = new StoreClient(member, stop);
        return (await new Maintenance.MaintenanceClient(client.Channel).HashKVAsync(new() { Revision = revision }, cancellationToken: stop))
            .Hash;
    }

    private async Task TimeAsync(MeasuredCluster cluster, string step, Func<Task> run)
    {
        var (started, getWork) = (Stopwatch.GetTimestamp(), MemberWork.Start(cluster));
        await run().WaitAsync(StepTimeout, stop);
        Add(step, $"{Figure.Format(Stopwatch.GetElapsedTime(started).TotalSeconds)} s", getWork());
    }

    private void Check(string step, int faults)
    {
        _hasFailures |= faults > 0;
        Add(step, $"{faults}");
    }

    private void Add(string step, FormattableString result, MemberWork? work = null)
    {
        _rows.Add(
            [step, result.ToString(CultureInfo.InvariantCulture), Figure.Format(work?.Cpu.TotalSeconds), Figure.Format(work?.ReadMB)]);
        Console.Error.WriteLine(string.Join(": ", _rows[^1]));
    }
}
