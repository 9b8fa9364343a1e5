// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Benchmarks.Migration;

/// <summary>Moves one busy etcd cluster to a standby, and compares all keys and leases.</summary>
internal sealed class MigrationRound(
    BenchmarkPlan plan, MigrationSetup setup, PodSamples samples, string agentProgram, CancellationToken stop)
{
    public const int PutsPerSecond = 50;
    public const string FailedPuts = "failed puts to etcd before the freeze";
    public const string Lag = "median lag (s)";
    public const string Pause = "pause of writes (s)";
    public const string Memory = "highest anonymous memory of the agent (MiB)";
    public const string Differences = "keys and leases that differ";

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<string, double> _results = [];
    private readonly Dictionary<LocalMember, TcpRelay> _relays = [];

    /// <summary>The failed puts of the measurements themselves, apart from those of pods.</summary>
    private int _failedProbes;

    public async Task<IReadOnlyDictionary<string, double>> RunAsync()
    {
        var (old, kind) = (plan.Servers.First(static kind => kind.IsEtcd), plan.Servers.First(static kind => !kind.IsEtcd));
        await using var etcd = new MeasuredCluster(old, plan.Data);
        await using var standby = new LocalStandby(kind.ForLargeStore().Program, size: 3, agentProgram, plan.Data.FullName);
        try
        {
            foreach (var member in etcd.Members.Where(_ => setup.RoundTrip > TimeSpan.Zero))
                _relays[member] = new(member.ClientPort) { RoundTrip = setup.RoundTrip };

            // The agent also uses the URLs that the members advertise.
            await etcd.StartAsync(member => [$"--advertise-client-urls={GetUrlForAgent(member)}"]);
            await standby.StartMembersAsync();
            using var source = new StoreClient(await etcd.GetLeaderAsync(), stop);
            using var target = new StoreClient(standby.Cluster.Members[0], stop);
            await FillAsync(etcd, source);
            await MoveAsync(etcd, standby, source, target);

            // etcd stays frozen, so it still has the state of the promotion.
            foreach (var member in etcd.Members)
                etcd.Restart(member);
            await etcd.WaitUntilCaughtUpAsync(etcd.Members[0]);
            using var frozen = new StoreClient(etcd.Members[0], stop);
            Record(Differences, await CountDifferencesAsync(frozen, target, (await ReadAsync(target)).State.PromotedRevision));
            return _results;
        }
        finally
        {
            foreach (var relay in _relays.Values)
                await relay.DisposeAsync();
        }
    }

    private string GetUrlForAgent(LocalMember member) => _relays.GetValueOrDefault(member)?.Url ?? member.ClientUrl;

    private Task ForEachLeaseAsync(Func<int, ValueTask> runAsync) => Parallel.ForAsync(
        1, setup.Leases + 1, new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = stop }, (id, _) => runAsync(id));

    private async Task FillAsync(MeasuredCluster etcd, StoreClient source)
    {
        await using var load = new PodLoad(source, samples, setup.Pods, stop);
        await load.FillAsync(etcd);
        await ForEachLeaseAsync(async id =>
        {
            await source.Leases.LeaseGrantAsync(new() { ID = id, TTL = 7200 + id }, cancellationToken: stop);
            await source.Kv.PutAsync(new() { Key = StoreClient.Key("/leased/", id), Lease = id }, cancellationToken: stop);
        });
        await etcd.WaitUntilAllCaughtUpAsync();
    }

    private async Task MoveAsync(MeasuredCluster etcd, LocalStandby standby, StoreClient source, StoreClient target)
    {
        var load = new PodLoad(source, samples, setup.Pods, stop, PutsPerSecond);
        long frozenAt;
        await using (load)
        {
            load.Start();
            await FollowAsync(etcd, standby, source, target);
            frozenAt = await PromoteAsync(etcd, standby, source, target);
        }

        // The freeze itself rejects puts with this code, including some that were in flight.
        Record(FailedPuts, _failedProbes + load.FailedPuts.Count(put => put.SentAt < frozenAt && put.Code != StatusCode.DataLoss));
    }

    private async Task FollowAsync(MeasuredCluster etcd, LocalStandby standby, StoreClient source, StoreClient target)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var (started, machine) = (Stopwatch.StartNew(), MachineTime.Read());
        await standby.StartAgentAsync(string.Join(',', etcd.Members.Select(GetUrlForAgent)));
        var (compacting, memory) = (CompactAsync(etcd, source, end.Token), WatchMemoryAsync(standby.Agent, end.Token));

        await WaitAsync(standby, "imported", started, async () => (await ReadAsync(target)).State.IsStandby);
        Record("import (s)", started.Elapsed.TotalSeconds);
        await WaitAsync(standby, "three voters", started, async () =>
            (await new Cluster.ClusterClient(target.Channel).MemberListAsync(new())).Members.Count(static one => !one.IsLearner) == 3);
        await WaitAsync(standby, "caught up, and compared all keys", started, async () =>
            await ReadAsync(target) is { State.Report.IsCompared: true, LagMs: < 3000 });
        Record("import, joining and comparison (s)", started.Elapsed.TotalSeconds);
        Record("idle time of the machine until then (%)", MachineTime.GetIdlePercentSince(machine));

        machine = MachineTime.Read();
        var lags = await MeasureLagsAsync(source, target);
        Record("idle time of the machine while following (%)", MachineTime.GetIdlePercentSince(machine));
        Record(Lag, lags[lags.Count / 2]);
        Record("longest lag (s)", lags[^1]);
        await end.CancelAsync();
        await compacting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Record(Memory, await memory >> 20);
    }

    private static async Task CompactAsync(MeasuredCluster etcd, StoreClient source, CancellationToken end)
    {
        while (true)
        {
            try
            {
                var revision = (await etcd.GetHeaderAsync()).Revision;
                await Task.Delay(TimeSpan.FromMinutes(1), end);
                await source.Kv.CompactAsync(new() { Revision = revision }, cancellationToken: end);
            }
            catch (RpcException error) when (!end.IsCancellationRequested)
            {
                await Console.Error.WriteLineAsync($"a compaction has failed: {error.Message}");
            }
        }
    }

    private static async Task<long> WatchMemoryAsync(ChildProcess agent, CancellationToken end)
    {
        var highest = 0L;
        for (; !end.IsCancellationRequested; await Task.Delay(100, CancellationToken.None))
            highest = Math.Max(highest, Usage.Of(agent).AnonymousBytes);
        return highest;
    }

    private async Task WaitAsync(LocalStandby standby, string title, Stopwatch started, Func<Task<bool>> isDone)
    {
        for (; ; await Task.Delay(TimeSpan.FromSeconds(1), stop))
        {
            var check = isDone();
            await ((Task)check).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (check.IsCompletedSuccessfully && await check)
                break;
            if (standby.Agent.HasExited || started.Elapsed > TimeSpan.FromHours(1))
                throw new TimeoutException($"{title}: {standby.Agent.RecentOutput}");
        }

        await Console.Error.WriteLineAsync($"{title} after {started.Elapsed.TotalSeconds:0} s");
    }

    /// <summary>Returns sorted lags in seconds. Samples start at a fixed rate, so that a long delay counts as often as it lasts.</summary>
    private async Task<List<double>> MeasureLagsAsync(StoreClient source, StoreClient target)
    {
        var (key, sent) = (StoreClient.Key("/lag/", 0), new ConcurrentDictionary<long, long>());
        using var watch = new Watch.WatchClient(target.Channel).Watch(cancellationToken: stop);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = key } }, stop);
        await watch.ResponseStream.MoveNext(stop);
        var received = new ConcurrentDictionary<long, long>();
        var watching = Task.Run(async () =>
        {
            while (await watch.ResponseStream.MoveNext(stop))
            {
                foreach (var change in watch.ResponseStream.Current.Events)
                    received[change.Kv.ModRevision] = Stopwatch.GetTimestamp();
            }
        }, stop);
        using var end = new CancellationTokenSource(setup.SteadyTime);
        var puts = new FixedRate(10, async () =>
        {
            var revision = (await source.Kv.PutAsync(new() { Key = key }, cancellationToken: stop)).Header.Revision;
            sent[revision] = Stopwatch.GetTimestamp();
        });
        await puts.RunAsync(end.Token);
        _failedProbes += puts.Take().Failures;
        while (!received.ContainsKey(sent.Keys.Max()))
            await await Task.WhenAny(watching, Task.Delay(ProbeInterval, stop));
        return [.. sent.Select(put => Math.Max(0, Stopwatch.GetElapsedTime(put.Value, received[put.Key]).TotalSeconds)).Order()];
    }

    /// <summary>Returns the time of the freeze: the start of the first probe after etcd's last write.</summary>
    private async Task<long> PromoteAsync(MeasuredCluster etcd, LocalStandby standby, StoreClient source, StoreClient target)
    {
        var ids = string.Join(' ', etcd.Members.Select(static member => member.Process!.Id));
        var script = $"kill {ids}; sleep 1; kill -KILL {ids}; for id in {ids}; do while kill -0 $id; do sleep 0.02; done; done";
        await using var command = ChildProcess.Start(
            agentProgram, ["promote", "--yes", $"--endpoints={standby.Cluster.Endpoints}", $"--stop-command=exec 2> /dev/null; {script}"]);
        var (last, isPromoted) = (Stopwatch.GetTimestamp(), false);
        var failures = new List<long>();
        var writing = Task.Run(async () =>
        {
            for (; !Volatile.Read(ref isPromoted); await Task.Delay(ProbeInterval, stop))
            {
                var sentAt = Stopwatch.GetTimestamp();
                if (await TryPutAsync(source))
                    last = Stopwatch.GetTimestamp();
                else
                    failures.Add(sentAt);
            }
        }, stop);
        for (; !await TryPutAsync(target); await Task.Delay(ProbeInterval, stop))
        {
            if (command.HasExited && await command.WaitForExitAsync() != 0)
                throw new InvalidOperationException($"{command.RecentOutput}\n{standby.Agent.RecentOutput}");
        }

        var first = Stopwatch.GetTimestamp();
        Volatile.Write(ref isPromoted, true);
        await writing;
        Record(Pause, Stopwatch.GetElapsedTime(last, first).TotalSeconds);
        _failedProbes += failures.Count(sentAt => sentAt < last);
        return failures.First(sentAt => sentAt > last);
    }

    private async Task<bool> TryPutAsync(StoreClient client)
    {
        Task put = client.Kv.PutAsync(new() { Key = StoreClient.Key("/pause/", 0) }, cancellationToken: stop).ResponseAsync;
        await put.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return put.IsCompletedSuccessfully;
    }

    private async Task<int> CountDifferencesAsync(StoreClient etcd, StoreClient promoted, long revision)
    {
        var (expected, actual) = (await etcd.Kv.RangeAsync(Page([0], 0)), await promoted.Kv.RangeAsync(Page([0], revision)));
        var differences = expected.Header.Revision == revision ? 0 : 1;
        while (true)
        {
            differences += Math.Abs(expected.Kvs.Count - actual.Kvs.Count);
            differences += expected.Kvs.Zip(actual.Kvs).Count(static pairs => !pairs.First.Equals(pairs.Second));
            if (!expected.More)
                break;
            byte[] next = [.. expected.Kvs[^1].Key, 0];
            (expected, actual) = (await etcd.Kv.RangeAsync(Page(next, 0)), await promoted.Kv.RangeAsync(Page(next, revision)));
        }

        await ForEachLeaseAsync(async id =>
        {
            if ((await promoted.Leases.LeaseTimeToLiveAsync(new() { ID = id })).GrantedTTL != 7200 + id)
                Interlocked.Increment(ref differences);
        });
        return differences + (actual.More ? 1 : 0);

        static RangeRequest Page(byte[] from, long at) => new()
        {
            Key = ByteString.CopyFrom(from),
            RangeEnd = ByteString.CopyFrom(0),
            Revision = at,
            Limit = 2_000,
        };
    }

    private Task<StandbyStatus> ReadAsync(StoreClient standby) => new Standby.StandbyClient(standby.Channel)
        .StatusAsync(new(), deadline: DateTime.UtcNow.AddSeconds(5), cancellationToken: stop).ResponseAsync;

    private void Record(string title, double value)
    {
        _results[title] = value;
        Console.Error.WriteLine($"{value,10:N2}  {title}");
    }
}
