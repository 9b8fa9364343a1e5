// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Net;
using Google.Protobuf;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Servers;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Fleets;

/// <summary>Lets a fleet join a cluster, restarts the members under it, and then sends it a stream of changes.</summary>
internal sealed class FleetRound(TlsCluster cluster, int size, Action<string, double> record, CancellationToken end)
{
    public const int JoinsPerSecond = 150, ChangesPerSecond = 100, KeysPerPrefix = 75, ValueBytes = 300;

    public const string FailedWrites = "fleet: failed puts and lease grants in the join", LostLeases = "fleet: lost leases",
        UnplannedElections = "fleet: unplanned elections", MedianPut = "changes: median put (ms)",
        LongestDelay = "changes: longest time until an agent has one (ms)",
        Relists = "fleet: leader killed, agents that list again";

    /// <summary>How long a step waits for the last agent.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly AllEndpoints _writer = new(cluster, IPAddress.Loopback, end);
    private readonly List<FleetAgent> _agents = [];
    private readonly List<Task> _running = [];

    /// <summary>Lets the fleet join. Returns the term from before that.</summary>
    public async Task<ulong> StartAsync()
    {
        await Parallel.ForAsync(
            0, FleetAgent.Prefixes * KeysPerPrefix, end,
            async (key, _) => await PutAsync(key % FleetAgent.Prefixes, key / FleetAgent.Prefixes));
        var (_, term) = await cluster.FindLeaderAsync(_writer, end);
        await MeasureAsync("join", JoinAsync);
        return term;
    }

    public async Task RunAsync(TimeSpan changesTime)
    {
        var firstTerm = await StartAsync();
        record(FailedWrites, _agents.Sum(static agent => agent.FailedWrites));

        // Stopping a leader takes one election, and a rolling restart can meet the leader more than once.
        var planned = 1;
        await MeasureAsync("rolling restart", async () =>
        {
            foreach (var member in cluster.Members)
            {
                planned += (await cluster.FindLeaderAsync(_writer, end)).Member == member ? 1 : 0;
                await cluster.Limits.CollectRefusalsAsync(member);
                await member.Process!.TerminateAsync();
                await cluster.RestartAsync(member);
            }
        });
        await cluster.Limits.CollectRefusalsAsync(cluster.Members);
        var (restarting, earlierRelists) = (Task.CompletedTask, _agents.Sum(static agent => agent.Relists));
        await MeasureAsync("leader killed", async () =>
        {
            var (leader, _) = await cluster.FindLeaderAsync(_writer, end);
            await leader.Process!.KillAsync();
            restarting = cluster.RestartAsync(leader);
        });
        await restarting;
        record(Relists, _agents.Sum(static agent => agent.Relists) - earlierRelists);
        record(UnplannedElections, Math.Max(0, (long)((await cluster.FindLeaderAsync(_writer, end)).Term - firstTerm) - planned));
        record(LostLeases, _agents.Sum(static agent => agent.LostLeases));
        record("fleet: memory of a member (MiB)", cluster.Members.Max(static member => Usage.Of(member.Process!).AnonymousBytes) >> 20);
        await SendChangesAsync(changesTime);
        await cluster.Limits.CollectRefusalsAsync(cluster.Members);
    }

    private async Task JoinAsync()
    {
        for (var (started, number) = (Stopwatch.GetTimestamp(), 0); number < size; number++)
        {
            while (number > Stopwatch.GetElapsedTime(started).TotalSeconds * JoinsPerSecond)
                await Task.Delay(1, end);
            var address = new IPAddress([127, 1, (byte)(number / 250), (byte)(1 + (number % 250))]);
            _agents.Add(new(new(cluster, address, end), $"{number}", end));
            _running.Add(Task.Run(_agents[^1].RunAsync, end));
        }
    }

    private async Task MeasureAsync(string step, Func<Task> run)
    {
        var (started, generatorCpu) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        await run();
        Record("all are served", await WaitUntilServedAsync());
        Record("all spare connections are open", await WaitForAllAsync(static agent => agent.HasSpareConnections));
        record($"fleet: {step}, CPU time of the generator (s)", (Environment.CpuUsage.TotalTime - generatorCpu).TotalSeconds);

        void Record(string goal, bool isReached) => record(
            $"fleet: {step}, until {goal} (s)", isReached ? Stopwatch.GetElapsedTime(started).TotalSeconds : double.PositiveInfinity);
    }

    private async Task SendChangesAsync(TimeSpan duration)
    {
        _agents.ForEach(static agent => agent.LongestDelay = TimeSpan.Zero);
        var puts = new FixedRate(ChangesPerSecond, () => PutAsync(prefix: 0, Random.Shared.Next(KeysPerPrefix)));
        using (var over = new CancellationTokenSource(duration))
            await puts.RunAsync(over.Token);
        var isComplete = await WaitUntilServedAsync();
        record(MedianPut, puts.Take().Latencies.Percentile(0.5).TotalMilliseconds);
        record(LongestDelay, isComplete ? _agents.Max(static agent => agent.LongestDelay).TotalMilliseconds : double.PositiveInfinity);
    }

    /// <summary>Makes a change, and returns whether all agents have got it, and have their leases, in time.</summary>
    public async Task<bool> WaitUntilServedAsync()
    {
        var revision = await PutAsync(prefix: 0, number: 0);
        return await WaitForAllAsync(agent => agent.IsServed(revision));
    }

    private async Task<bool> WaitForAllAsync(Predicate<FleetAgent> condition)
    {
        for (var started = Stopwatch.GetTimestamp(); !_agents.TrueForAll(condition);)
        {
            await (_running.Find(static agent => agent.IsCompleted) ?? Task.CompletedTask); // reports a fault of the generator
            if (Stopwatch.GetElapsedTime(started) > Patience)
                return false;
            await Task.Delay(AllEndpoints.RetryPause, end);
        }

        return true;
    }

    private async Task<long> PutAsync(int prefix, int number)
    {
        var value = new byte[ValueBytes];
        BitConverter.TryWriteBytes(value, Stopwatch.GetTimestamp());
        var put = new PutRequest { Key = FleetAgent.KeyOf(prefix, number), Value = UnsafeByteOperations.UnsafeWrap(value) };
        var response = await _writer.RetryAsync(channel => new KV.KVClient(channel).PutAsync(put, cancellationToken: end), null, end);
        return response.Header.Revision;
    }
}
