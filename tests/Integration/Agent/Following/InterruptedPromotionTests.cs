// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Raft.Agent.Tests.Harness;
using Raft.Client;
using Raft.Processes;
using Raft.Protocol.Etcd;
using static Raft.Agent.Tests.Following.StandbyPair;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.Agent.Tests.Following;

/// <summary>Kills processes at each step, while clients write to both clusters.</summary>
[Trait("Needs", "programs")]
public sealed class InterruptedPromotionTests(ITestOutputHelper output)
{
    private static readonly Phase[] Steps = [Phase.Following, Phase.Requested, Phase.Freezing, Phase.Drained];

    private enum Victim
    {
        Agent,
        Leader,
        AllMembers,
        Source,
    }

    /// <summary>Eight seeds combine each victim of the import and of the last step with each kind of source.</summary>
    public static TheoryData<int> Seeds => [.. Enumerable.Range(0, ScenarioSize.Select(2, 8))];

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Scenario", "standby")]
    public async Task No_acknowledged_write_is_lost_and_at_most_one_cluster_accepts_writes(int seed)
    {
        var (random, isEtcd, last) = (new Random(seed), seed % 2 == 0, (Victim)(seed / 2));
        await using var pair = new StandbyPair(isEtcd, standbySize: 3);
        await pair.StartSourceAsync();
        await using var toSource = new Writer(pair.Connect(pair.Source), "source");
        await using var toStandby = new Writer(pair.Connect(pair.Standby.Cluster), "standby");
        await InterruptImportAsync(pair, last);

        var faults = Steps.SelectMany(static step => Enum.GetValues<Victim>().Select(victim => (step, victim))).ToArray();
        random.Shuffle(faults);
        foreach (var (step, victim) in faults.Take(ScenarioSize.Select(3, faults.Length)))
        {
            // This server needs no confirmation, so only a stopped agent keeps the attempt from completing.
            if (!await ReachAsync(pair, step))
                break;
            await KillAsync(pair, victim, random, whileDown: () => pair.ChangePhaseAsync(Phase.Following));
            await pair.PromoteAsync("--cancel");
            await toSource.AwaitWriteAsync();
            Assert.Empty(toStandby.Acknowledged);
        }

        if (isEtcd)
        {
            await SurviveBadStopCommandsAsync(pair);
            await DisarmWhileTheAgentIsDownAsync(pair, toSource);
            Assert.Empty(toStandby.Acknowledged);
        }

        var isPending = await ReachAsync(pair, Phase.Drained);
        await pair.Standby.Agent.ResumeAsync();
        if (isPending && isEtcd)
        {
            // The command stops etcd, but reports a failure.
            await pair.PromoteAsync(expected: 75, "--stop-command", $"{pair.StopCommand}; exit 123");
            await pair.ChangePhaseAsync(Phase.Confirmed);
        }

        await Task.Delay(random.Next(100));
        await KillAsync(pair, isEtcd && last == Victim.Source ? Victim.Agent : last, random, whileDown: () => Task.CompletedTask);
        if (await pair.PromoteAsync(expected: null, isEtcd ? ["--source-stopped"] : []) is { ExitCode: not 0 } refusal)
        {
            Assert.True(isEtcd && refusal.Error.Contains("Start etcd again", StringComparison.Ordinal), refusal.Error);
            await pair.RestartFrozenEtcdAsync();
            await pair.PromoteAsync("--stop-command", pair.StopCommand);
        }

        await toStandby.AwaitWriteAsync();

        if (isEtcd)
            pair.Source.Restart(pair.Source.Members[0]);
        await Until.NoProblemAsync("the source runs, and rejects writes", TimeSpan.FromMinutes(1), async _ =>
            await RejectionAsync(PutAsync(pair.SourceCalls, "late")) is var text && (text.Contains("corrupt") || text.Contains("frozen"))
                ? null
                : text);
        await Task.WhenAll(toSource.StopAsync(), toStandby.StopAsync());
        await new KV.KVClient(pair.StandbyCalls).RangeAsync(new() { Key = Bytes("barrier") });
        var stored = (await ListAsync(pair.StandbyCalls)).Kvs.ToDictionary(static pair => pair.Key.ToStringUtf8());
        Assert.All(
            toSource.Acknowledged.Concat(toStandby.Acknowledged), write => Assert.Equal(write.Revision, stored[write.Key].ModRevision));
        Assert.True(toSource.Acknowledged.Max(static write => write.SentAt) < toStandby.Acknowledged.Min(static write => write.EndedAt));
    }

    /// <summary>Neither a failure nor the timeout abandons the attempt. A user who gives up also ends the command that hangs.</summary>
    private static async Task SurviveBadStopCommandsAsync(StandbyPair pair)
    {
        var failure = await pair.PromoteAsync(expected: 75, "--timeout=8s", "--stop-command=false");
        Assert.Matches("exited with 1. etcd is frozen.*does not serve yet.*--source-stopped", failure.Error);
        var started = Path.Combine(pair.Standby.Cluster.Folder, "started");
        var hanging = pair.PromoteAsync(expected: 75, "--stop-command", $"echo $$ > '{started}'; exec sleep 600");
        await Until.TrueAsync("the command has started", () => File.Exists(started));

        var late = await pair.WaitAsync(
            "reports after the timeout", static now => now.State.ReportUnixMs > now.State.PhaseUnixMs + now.State.TimeoutMs + 2_000);
        Assert.Equal(Phase.Drained, late.State.Phase);
        Assert.Matches("corrupt", await RejectionAsync(PutAsync(pair.SourceCalls, "frozen")));

        await pair.PromoteAsync("--cancel");
        Assert.Matches("still running(.|\n)*was abandoned: a user has canceled it", (await hanging).Error);
        var process = $"/proc/{(await File.ReadAllTextAsync(started)).Trim()}";
        await Until.TrueAsync("the command has ended", () => !Directory.Exists(process));
    }

    /// <summary>etcd accepts writes that no agent sees, and is stopped. A later agent must not believe in the freeze.</summary>
    private static async Task DisarmWhileTheAgentIsDownAsync(StandbyPair pair, Writer toSource)
    {
        await pair.PromoteAsync();
        await pair.Standby.Agent.KillAsync();
        await pair.DisarmAsync();
        await toSource.AwaitWriteAsync();
        await pair.Source.Members[0].Process!.KillAsync();
        await pair.Standby.RestartAgentAsync();

        Assert.Matches("writes may have been missed. Start etcd again", (await pair.PromoteAsync(expected: 75, "--source-stopped")).Error);
        pair.Source.Restart(pair.Source.Members[0]);
        var status = await pair.WaitAsync("the new check", static now => now.State is { Phase: Phase.Following, MaySourceBeFrozen: false });
        Assert.Contains("has accepted a write", status.State.AbandonedBecause, StringComparison.Ordinal);
    }

    private static async Task InterruptImportAsync(StandbyPair pair, Victim victim)
    {
        for (var number = 0; number < 20; number++)
            await PutAsync(pair.SourceCalls, $"large/{number}", new('v', 1_000_000));
        await pair.StartAgentAsync();
        await Until.TrueAsync("the import has begun", () => pair.Standby.Agent.Output.Contains("Importing", StringComparison.Ordinal));
        if (victim == Victim.Agent)
            await pair.Standby.RestartAgentAsync();
        else
            await RestartAsync(victim == Victim.Source ? pair.Source : pair.Standby.Cluster, static _ => true);
        await pair.WaitAsync("the comparison", static status => status.State.Report.IsCompared);
        await pair.Standby.Cluster.WaitUntilReadyAsync();
    }

    private static async Task RestartAsync(LocalCluster cluster, Func<LocalMember, bool> isVictim)
    {
        var victims = cluster.Members.Where(isVictim).ToList();
        await Task.WhenAll(victims.Select(static member => member.Process!.KillAsync()));
        victims.ForEach(cluster.Restart);
    }

    /// <summary>Begins an attempt, and suspends the agent in a phase or soon after. Returns false if it has been too fast.</summary>
    private async Task<bool> ReachAsync(StandbyPair pair, Phase step)
    {
        await pair.Standby.Cluster.WaitUntilReadyAsync();
        var status = await pair.WaitAsync("a response", static _ => true);
        if (status.State.Phase == Phase.Following && step != Phase.Following)
            status = await pair.ChangePhaseAsync(Phase.Requested);
        while (status.State.Phase < step)
        {
            status = await pair.ReadAsync();
            Assert.True(status.State.Phase != Phase.Following, status.State.AbandonedBecause);
        }

        await pair.Standby.Agent.SuspendAsync();
        output.WriteLine($"aimed at {step}, and reached {(status = await pair.ReadAsync()).State.Phase}");
        return status.State.Phase != Phase.Promoted;
    }

    /// <summary>The suspended agent continues with requests that are out of date, unless it is the victim.</summary>
    private async Task KillAsync(StandbyPair pair, Victim victim, Random random, Func<Task> whileDown)
    {
        output.WriteLine($"killing: {victim}");
        var leader = victim == Victim.Leader ? await pair.Standby.Cluster.WaitForLeaderAsync() : null;
        if (victim != Victim.Agent)
            await RestartAsync(victim == Victim.Source ? pair.Source : pair.Standby.Cluster, member => member == (leader ?? member));
        await whileDown();
        await Task.Delay(random.Next(200));
        await (victim == Victim.Agent ? pair.Standby.RestartAgentAsync() : pair.Standby.Agent.ResumeAsync());
        await pair.WaitAsync("the agent reports", static status => status.HasAgent || !status.State.IsStandby);
    }

    private sealed class Writer : IAsyncDisposable
    {
        private readonly Task _writing;
        private volatile bool _isStopped;

        public Writer(ClusterClient cluster, string name) => _writing = Task.Run(() => WriteAsync(cluster, name));

        public ConcurrentQueue<(string Key, long Revision, long SentAt, long EndedAt)> Acknowledged { get; } = [];

        public Task AwaitWriteAsync()
        {
            var since = Stopwatch.GetTimestamp();
            return Until.TrueAsync("a write is acknowledged", () => Acknowledged.Any(write => write.SentAt > since));
        }

        public Task StopAsync()
        {
            _isStopped = true;
            return _writing;
        }

        public async ValueTask DisposeAsync() => await StopAsync();

        private async Task WriteAsync(ClusterClient cluster, string name)
        {
            for (var number = 0; !_isStopped; number++, await Task.Delay(10))
            {
                var (key, sentAt) = ($"{name}/{number}", Stopwatch.GetTimestamp());
                try
                {
                    var put = await new KV.KVClient(cluster).PutAsync(new() { Key = Bytes(key) }, deadline: DateTime.UtcNow.AddSeconds(2));
                    Acknowledged.Enqueue((key, put.Header.Revision, sentAt, Stopwatch.GetTimestamp()));
                }
                catch (RpcException)
                {
                    // The cluster does not serve, or is down.
                }
            }
        }
    }
}
