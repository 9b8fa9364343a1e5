// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Raft.Benchmarks.ControlPlane;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Benchmarks.Parts;

/// <summary>Moves a large, busy etcd cluster to a standby, and compares all keys and leases.</summary>
internal sealed class MigrationPart(BenchmarkPlan plan, string apiServer, string agentProgram, CancellationToken stop)
{
    /// <summary>Half of the load at which both clusters together leave no idle time on two cores.</summary>
    private const int PutsPerSecond = PodLoad.PutsPerSecond / 2;

    private const int Leases = 1_000;
    private const string Lag = "median lag (s)";
    private const string Pause = "pause of writes (s)";
    private const string Memory = "highest anonymous memory of the agent (MiB)";
    private const string Differences = "keys and leases that differ";

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromMilliseconds(20);

    private readonly Dictionary<string, double> _results = [];

    private TimeSpan SteadyTime => TimeSpan.FromSeconds(plan.Seconds ?? 60);

    public async Task<PartReport> RunAsync()
    {
        var kind = plan.Servers.First(static kind => !kind.IsEtcd).ForLargeStore();
        var samples = await PodSamples.LoadAsync(apiServer, kind, plan.Data, stop);
        var old = plan.Servers.First(static kind => kind.IsEtcd);
        await using var etcd = new MeasuredCluster(old with { Program = old.Program.With("--snapshot-count=5000") }, plan.Data);
        await using var standby = new LocalStandby(kind.Program, size: 3, agentProgram, plan.Data.FullName);
        await Task.WhenAll(etcd.StartAsync(), standby.StartMembersAsync());
        await FillAsync(etcd, samples);
        using var source = new StoreClient(await etcd.GetLeaderAsync(), stop);
        using var target = new StoreClient(standby.Cluster.Members[0], stop);
        await MoveAsync(etcd, standby, samples, source, target);

        // etcd stays frozen, so it still has the state of the promotion.
        foreach (var member in etcd.Members)
            etcd.Restart(member);
        await etcd.WaitUntilCaughtUpAsync(etcd.Members[0]);
        using var frozen = new StoreClient(etcd.Members[0], stop);
        Record(Differences, await CountDifferencesAsync(frozen, target, (await ReadAsync(target)).State.PromotedRevision));

        var rows = _results.Select(static row => new[] { row.Key, Figure.Format(row.Value) });
        var text = string.Create(CultureInfo.InvariantCulture, $"""
            {Markdown.Table(["measurement", "result"], rows)}

            One run. Three etcd members hold {plan.Keys:N0} pods ({plan.Keys * samples.AverageBytes / 1e9:0.#} GB) and {Leases:N0} leases.
            A client replaces {PutsPerSecond} pods per second, and compacts every minute. The standby's three members and the agent share
            the machine with them, and twice this load leaves it no idle time. So that its members fit into memory, etcd runs with
            `--snapshot-count=5000`, and restarts after it has been filled.

            The lag is the time from etcd's response to a put until a watcher of the standby has it, during {SteadyTime.TotalSeconds} s.
            The pause runs from the last write that etcd acknowledges to the standby's first. It includes stopping etcd with SIGTERM, and
            SIGKILL after one second. The comparison covers values, revisions, versions, leases and TTLs.
            """);
        return new([AtMost(1, Lag), AtMost(10, Pause), AtMost(512, Memory)], text, HasFailures: _results[Differences] > 0);
    }

    /// <summary>etcd keeps its log in memory, so the members would need 6 GB each unless they restart after a snapshot.</summary>
    private async Task FillAsync(MeasuredCluster etcd, PodSamples samples)
    {
        using var source = new StoreClient(await etcd.GetLeaderAsync(), stop);
        await using var load = new PodLoad(source, samples, plan.Keys, stop);
        await load.FillAsync();
        await Parallel.ForAsync(1, Leases + 1, stop, async (id, token) =>
        {
            await source.Leases.LeaseGrantAsync(new() { ID = id, TTL = 7200 + id }, cancellationToken: token);
            await source.Kv.PutAsync(new() { Key = StoreClient.Key("/leased/", id), Lease = id }, cancellationToken: token);
        });
        await Task.WhenAll(etcd.Members.Select(etcd.WaitUntilCaughtUpAsync));
        await Task.WhenAll(etcd.Members.Select(static member => member.Process!.TerminateAsync()));
        await etcd.StartAsync();
    }

    private async Task MoveAsync(MeasuredCluster etcd, LocalStandby standby, PodSamples samples, StoreClient source, StoreClient target)
    {
        await using var load = new PodLoad(source, samples, plan.Keys, stop, PutsPerSecond);
        load.Start();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var started = Stopwatch.StartNew();
        await standby.StartAgentAsync(string.Join(',', etcd.Members.Select(static member => member.ClientUrl)));
        var (compacting, memory) = (CompactAsync(etcd, source, end.Token), WatchMemoryAsync(standby.Agent, end.Token));

        await WaitAsync(standby, "imported", started, async () => (await ReadAsync(target)).State.IsStandby);
        Record("import (s)", started.Elapsed.TotalSeconds);
        await WaitAsync(standby, "three voters", started, async () =>
            (await new Cluster.ClusterClient(target.Channel).MemberListAsync(new())).Members.Count(static one => !one.IsLearner) == 3);
        await WaitAsync(standby, "caught up, and compared all keys", started, async () =>
            await ReadAsync(target) is { State.Report.IsCompared: true, LagMs: < 3000 });
        Record("failed puts until the standby has compared all keys", load.Puts.Take().Failures);

        var lags = await MeasureLagsAsync(source, target);
        Record(Lag, lags[lags.Count / 2]);
        Record("longest lag (s)", lags[^1]);
        Record("failed puts while the lag is measured", load.Puts.Take().Failures);
        await end.CancelAsync();
        await compacting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Record(Memory, await memory >> 20);
        await PromoteAsync(etcd, standby, source, target);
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
        using var end = new CancellationTokenSource(SteadyTime);
        await new FixedRate(10, async () =>
        {
            var revision = (await source.Kv.PutAsync(new() { Key = key }, cancellationToken: stop)).Header.Revision;
            sent[revision] = Stopwatch.GetTimestamp();
        }).RunAsync(end.Token);
        while (!received.ContainsKey(sent.Keys.Max()))
            await await Task.WhenAny(watching, Task.Delay(ProbeInterval, stop));
        return [.. sent.Select(put => Math.Max(0, Stopwatch.GetElapsedTime(put.Value, received[put.Key]).TotalSeconds)).Order()];
    }

    private async Task PromoteAsync(MeasuredCluster etcd, LocalStandby standby, StoreClient source, StoreClient target)
    {
        var ids = string.Join(' ', etcd.Members.Select(static member => member.Process!.Id));
        var script = $"kill {ids}; sleep 1; kill -KILL {ids}; for id in {ids}; do while kill -0 $id; do sleep 0.02; done; done";
        await using var command = ChildProcess.Start(
            agentProgram, ["promote", "--yes", $"--endpoints={standby.Cluster.Endpoints}", $"--stop-command=exec 2> /dev/null; {script}"]);
        var (last, isPromoted) = (Stopwatch.GetTimestamp(), false);
        var writing = Task.Run(async () =>
        {
            for (; !Volatile.Read(ref isPromoted); await Task.Delay(ProbeInterval, stop))
                last = await TryPutAsync(source) ? Stopwatch.GetTimestamp() : last;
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

        for (var id = 1; id <= Leases; id++)
            differences += (await promoted.Leases.LeaseTimeToLiveAsync(new() { ID = id })).GrantedTTL == 7200 + id ? 0 : 1;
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

    private TargetRow AtMost(double limit, string title) => TargetRow.AtMost(limit, title, new([_results[title]]));

    private void Record(string title, double value)
    {
        _results[title] = value;
        Console.Error.WriteLine($"{value,10:N2}  {title}");
    }
}
