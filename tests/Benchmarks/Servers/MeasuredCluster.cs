// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Net.Client;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Servers;

/// <summary>
/// A cluster that runs one of the servers under test. Requests sent by this class are not part of the measured workload.
/// </summary>
internal sealed class MeasuredCluster(ServerKind kind, DirectoryInfo data, int size = 3) : IAsyncDisposable
{
    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(20);
    private static readonly TimeSpan ReconnectBackoff = TimeSpan.FromMilliseconds(20);

    private readonly LocalCluster _cluster = new(kind.Program, size, data.FullName);

    public ServerKind Kind => kind;

    public LimitFigures Limits { get; } = new();

    public IReadOnlyList<LocalMember> Members => _cluster.Members;

    /// <summary>The highest anonymous memory of any member.</summary>
    public long AnonymousBytes => Members.Max(static member => Usage.Of(member.Process!).AnonymousBytes);

    public TimeSpan CpuTime => TimeSpan.FromTicks(Members.Sum(static member => Usage.Of(member.Process!).Cpu.Ticks));

    /// <summary>The size of the largest data directory.</summary>
    public long DirectoryBytes => Members.Max(static member => GetSize(member.DataDirectory));

    /// <summary>The size of the largest store, without its log.</summary>
    public long StoreFileBytes =>
        Members.Max(member => GetSize(Path.Combine(member.DataDirectory, kind.IsEtcd ? "member/snap" : "store")));

    public void StartUninitialized(LocalMember member) => _cluster.Start(member, "await");

    public void Restart(LocalMember member) => _cluster.Restart(member);

    /// <summary>Removes a member and deletes its data. Returns its successor, which has been added as a learner and is starting.</summary>
    public async Task<(LocalMember Member, ulong Id)> ReplaceAsync(LocalMember member, LocalMember leader)
    {
        var members = new Cluster.ClusterClient(_cluster.GetChannel(leader));
        var id = (await new Maintenance.MaintenanceClient(_cluster.GetChannel(member)).StatusAsync(new())).Header.MemberId;
        await member.Process!.DisposeAsync();
        _cluster.Members.Remove(member);
        Directory.Delete(member.DataDirectory, recursive: true);

        // etcd accepts a change only after it has been connected to the other members for some seconds.
        await LocalCluster.WaitUntilAsync(
            "the member is removed", leader, async () => await members.MemberRemoveAsync(new() { ID = id }) is { });
        return await AddLearnerAsync($"{member.Name}2", leader);
    }

    /// <summary>Returns a new learner, which is starting.</summary>
    public async Task<(LocalMember Member, ulong Id)> AddLearnerAsync(string name, LocalMember leader)
    {
        var (members, learner, id) = (new Cluster.ClusterClient(_cluster.GetChannel(leader)), _cluster.AddMember(name), 0UL);
        await LocalCluster.WaitUntilAsync("a learner is added", leader, async () =>
            (id = (await members.MemberAddAsync(new() { PeerURLs = { learner.PeerUrl }, IsLearner = true })).Member.ID) != 0);
        _cluster.Start(learner, "existing");
        return (learner, id);
    }

    /// <summary>Returns the sum of all series of each metric.</summary>
    public static async Task<Dictionary<string, double>> ReadMetricsAsync(LocalMember member)
    {
        using var http = new HttpClient();
        return (await http.GetStringAsync(new Uri(member.MetricsUrl + "/metrics"))).Split('\n')
            .Where(static line => line is [not '#', ..])
            .AggregateBy(static line => line.Split('{', ' ')[0], 0.0, static (sum, line) => sum + ParseSample(line)).ToDictionary();

        static double ParseSample(string line) =>
            double.TryParse(line[line.LastIndexOf(' ')..], System.Globalization.CultureInfo.InvariantCulture, out var value) ? value : 0;
    }

    /// <summary>Starts all members and waits until each has acknowledged a write.</summary>
    /// <param name="getOptions">Returns additional flags for a member.</param>
    /// <returns>The time until the first acknowledged write.</returns>
    public async Task<TimeSpan> StartAsync(Func<LocalMember, string[]>? getOptions = null)
    {
        var started = Stopwatch.GetTimestamp();
        _cluster.Members.ForEach(member => _cluster.Start(member, options: getOptions?.Invoke(member) ?? []));
        var times = await Task.WhenAll(Members.Select(async member =>
        {
            await WaitUntilWritableAsync(member);
            return Stopwatch.GetElapsedTime(started);
        }));
        return times.Min();
    }

    public static Task WaitUntilWritableAsync(LocalMember member) =>
        WaitForCallAsync(member, "acknowledges a write", static channel => PutAsync(channel, ProbeTimeout));

    public static Task WaitUntilReadableAsync(LocalMember member) =>
        WaitForCallAsync(member, "serves a read", static channel => ReadAsync(channel, ProbeTimeout));

    /// <summary>Returns the leader. The no-op (ceiling) cluster has no leader, so its first member is returned instead.</summary>
    public async Task<LocalMember> GetLeaderAsync() => kind.IsDurable ? await _cluster.WaitForLeaderAsync() : Members[0];

    public Task PutAsync(LocalMember member, TimeSpan timeout) => PutAsync(_cluster.GetChannel(member), timeout);

    public async Task GrantLeaseAsync(long id, TimeSpan time) =>
        await new Lease.LeaseClient(_cluster.GetChannel(Members[0])).LeaseGrantAsync(new() { ID = id, TTL = (long)time.TotalSeconds });

    public Task<ResponseHeader> GetHeaderAsync() => ReadAsync(Members[0]);

    /// <summary>Uses a linearizable read to wait until a member has applied all acknowledged writes.</summary>
    public Task WaitUntilCaughtUpAsync(LocalMember member) =>
        LocalCluster.WaitUntilAsync($"member {member.Name} has caught up", member, async () => await ReadAsync(member) is not null);

    public Task WaitUntilAllCaughtUpAsync() => Task.WhenAll(Members.Select(WaitUntilCaughtUpAsync));

    /// <summary>Waits for a second in which all members together use less than a tenth of a core.</summary>
    /// <exception cref="TimeoutException">The members have stayed busy.</exception>
    public async Task WaitUntilIdleAsync(CancellationToken stop)
    {
        var interval = TimeSpan.FromSeconds(1);
        for (var waited = Stopwatch.StartNew(); waited.Elapsed < StepTimeout;)
        {
            var getWork = MemberWork.Start(this);
            await Task.Delay(interval, stop);
            if (getWork().Cpu <= interval / 10)
                return;
        }

        throw new TimeoutException($"the members of {kind.Name} are still busy after {StepTimeout.TotalMinutes} minutes");
    }

    /// <summary>Returns the median time of an operation in milliseconds, once all members have caught up.</summary>
    public async Task<double> MeasureAsync(int repetitions, Func<int, Task> run)
    {
        await WaitUntilAllCaughtUpAsync();
        var times = new List<double>();
        for (var repetition = 0; repetition < repetitions; repetition++)
        {
            var started = Stopwatch.GetTimestamp();
            await run(repetition).WaitAsync(StepTimeout);
            times.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
        }

        return times.Order().ElementAt(repetitions / 2);
    }

    public async Task<long> GetStoreBytesAsync() =>
        (await new Maintenance.MaintenanceClient(_cluster.GetChannel(Members[0])).StatusAsync(new())).DbSize;

    /// <summary>Compacts the history up to the current revision.</summary>
    public async Task CompactAsync()
    {
        var header = await GetHeaderAsync();
        await new KV.KVClient(_cluster.GetChannel(Members[0])).CompactAsync(
            new() { Revision = header.Revision }, deadline: DateTime.UtcNow + StepTimeout);
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    /// <summary>Files can disappear during the measurement.</summary>
    private static long GetSize(string folder) => Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories)
        .Sum(static path => new FileInfo(path) is { Exists: true } file ? file.Length : 0);

    private static async Task WaitForCallAsync(LocalMember member, string condition, Func<GrpcChannel, Task> call)
    {
        // The default backoff of a second or more would count towards the member's startup time.
        using var channel = GrpcChannel.ForAddress(
            member.ClientUrl, new() { InitialReconnectBackoff = ReconnectBackoff, MaxReconnectBackoff = ReconnectBackoff });
        await LocalCluster.WaitUntilAsync($"member {member.Name} {condition}", member, async () =>
        {
            await call(channel);
            return true;
        });
    }

    private Task<ResponseHeader> ReadAsync(LocalMember member) => ReadAsync(_cluster.GetChannel(member), StepTimeout);

    private static async Task<ResponseHeader> ReadAsync(GrpcChannel channel, TimeSpan timeout) => (await new KV.KVClient(channel)
        .RangeAsync(new() { Key = ByteString.CopyFromUtf8("probe") }, deadline: DateTime.UtcNow + timeout)).Header;

    private static async Task PutAsync(GrpcChannel channel, TimeSpan timeout) => await new KV.KVClient(channel).PutAsync(
        new PutRequest { Key = ByteString.CopyFromUtf8("probe"), Value = ByteString.CopyFromUtf8("probe") },
        deadline: DateTime.UtcNow + timeout);
}
