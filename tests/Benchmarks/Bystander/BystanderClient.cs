// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Locks;
using static Raft.Benchmarks.Store.StoreClient;
using Lock = Raft.Protocol.Etcd.Locks.Lock;

namespace Raft.Benchmarks.Bystander;

/// <summary>The bystander: a client that repeats ordinary things at a low rate. Its activities share one connection.</summary>
internal sealed class BystanderClient(string url, GrpcChannel channel)
{
    public const int PageKeys = 100, ValueBytes = 256;

    public static readonly string ListedPrefix = $"{User.Quiet.Prefix}listed/";

    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50), CallTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A login costs the member as much CPU time as a hundred puts.</summary>
    public static readonly TimeSpan ConnectionPause = TimeSpan.FromMilliseconds(500);

    private const int LeaseSeconds = 600, PrefixReads = 500;

    private static readonly TimeSpan PrefixTime = TimeSpan.FromSeconds(4);

    private readonly KV.KVClient _kv = new(channel);
    private readonly Lease.LeaseClient _leases = new(channel);
    private readonly Lock.LockClient _locks = new(channel);

    /// <summary>Returns the mean pause between two attempts.</summary>
    public static TimeSpan PauseOf(Activity activity) =>
        activity switch { Activity.Connection => ConnectionPause, Activity.Prefix => TimeSpan.Zero, _ => Pause };

    /// <summary>Reads the disturbed prefix so often that the median shows the lasting cost, and not that of the first reads.</summary>
    public async Task<List<Sample>> ReadPrefixAsync()
    {
        var reads = new List<Sample>();
        using var over = new CancellationTokenSource(PrefixTime);
        await RepeatAsync(Activity.Prefix, Record, over.Token);
        return reads;

        void Record(Sample sample)
        {
            reads.Add(sample);
            if (reads.Count == PrefixReads)
                over.Cancel();
        }
    }

    /// <summary>Repeats an activity, and completes the last attempt. After a failure, its streams and locks start again.</summary>
    public async Task RepeatAsync(Activity activity, Action<Sample> record, CancellationToken end)
    {
        var pause = PauseOf(activity);
        while (!end.IsCancellationRequested)
        {
            using var attempt = new CancellationTokenSource();
            Func<Task>? step = null;
            for (var outcome = CallOutcome.Served; outcome == CallOutcome.Served && !end.IsCancellationRequested;)
            {
                attempt.CancelAfter(CallTimeout);
                var started = Stopwatch.GetTimestamp();
                var running = RunAsync();
                await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                outcome = running.IsCanceled ? CallOutcome.Failed : Sample.Classify(running.Exception?.InnerException);
                attempt.CancelAfter(Timeout.InfiniteTimeSpan);
                record(new(activity, started, Stopwatch.GetTimestamp(), outcome));

                // With a fixed pause, the calls would keep step with a periodic disturbance, and always meet or always miss it.
                await Task.Delay(pause * 2 * Random.Shared.NextDouble(), end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await attempt.CancelAsync();

            async Task RunAsync() => await (step ??= await PrepareAsync(activity, attempt.Token))();
        }
    }

    private static ByteString KeyOf(string name) => Key($"{User.Quiet.Prefix}{name}/", 0);

    /// <summary>Opens what an activity keeps open, and returns its step.</summary>
    private async Task<Func<Task>> PrepareAsync(Activity activity, CancellationToken end) => activity switch
    {
        Activity.Put => () => PutAsync(KeyOf("put"), end),
        Activity.Get => () => ReadAsync(new() { Key = Key(ListedPrefix, 0) }, _kv, end),
        Activity.Event => await WatchAsync(end),
        Activity.Lock => await ShareLockAsync(end),
        Activity.Renewal => await KeepLeaseAsync(end),
        Activity.Page => () => ReadAsync(new(All(ListedPrefix)) { Limit = PageKeys }, _kv, end),
        Activity.Connection => () => ConnectAsync(end),
        _ => async () => await _kv.RangeAsync(new(All(Scene.DisturbedPrefix)) { Limit = 1 }, cancellationToken: end),
    };

    private static async Task ReadAsync(RangeRequest request, KV.KVClient kv, CancellationToken end) =>
        Expect(Math.Max(1, request.Limit), (await kv.RangeAsync(request, cancellationToken: end)).Kvs.Count);

    private async Task<long> PutAsync(ByteString key, CancellationToken end) =>
        (await _kv.PutAsync(new() { Key = key, Value = Value(ValueBytes) }, cancellationToken: end)).Header.Revision;

    private async Task ConnectAsync(CancellationToken end)
    {
        using var fresh = (await User.Quiet.LogInAsync(url, end)).Channel;
        await ReadAsync(new() { Key = Key(ListedPrefix, 0) }, new(fresh), end);
    }

    /// <summary>A step puts a key, and waits for its event.</summary>
    private async Task<Func<Task>> WatchAsync(CancellationToken end)
    {
        var call = new Watch.WatchClient(channel).Watch(cancellationToken: end);
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = KeyOf("event") } }, end);
        await NextAsync();
        return async () =>
        {
            var revision = await PutAsync(KeyOf("event"), end);
            while ((await NextAsync()).Events.All(change => change.Kv.ModRevision < revision))
                continue;
        };

        async Task<WatchResponse> NextAsync() => await call.ResponseStream.MoveNext(end) && !call.ResponseStream.Current.Canceled
            ? call.ResponseStream.Current
            : throw new IOException("The member has ended the watch.");
    }

    /// <summary>A step releases a lock, and ends when the other lease holds it. The former holder queues again during the pause.</summary>
    private async Task<Func<Task>> ShareLockAsync(CancellationToken end)
    {
        var (holder, waiter) = (await GrantAsync(end), await GrantAsync(end));
        var name = KeyOf($"lock-{holder:x}");
        var (held, waiting) = (await LockAsync(holder), LockAsync(waiter));
        return async () =>
        {
            await _locks.UnlockAsync(new() { Key = held.Key }, cancellationToken: end);
            (held, holder, waiter) = (await waiting, waiter, holder);
            waiting = LockAsync(waiter);
        };

        Task<LockResponse> LockAsync(long lease) => _locks.LockAsync(new() { Name = name, Lease = lease }, cancellationToken: end)
            .ResponseAsync;
    }

    private async Task<Func<Task>> KeepLeaseAsync(CancellationToken end)
    {
        var (lease, call) = (await GrantAsync(end), _leases.LeaseKeepAlive(cancellationToken: end));
        return async () =>
        {
            await call.RequestStream.WriteAsync(new() { ID = lease }, end);
            if (!await call.ResponseStream.MoveNext(end) || call.ResponseStream.Current.TTL <= 0)
                throw new IOException("The member has not renewed the lease.");
        };
    }

    private async Task<long> GrantAsync(CancellationToken end) =>
        (await _leases.LeaseGrantAsync(new() { TTL = LeaseSeconds }, cancellationToken: end)).ID;
}
