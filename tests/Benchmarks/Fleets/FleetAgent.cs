// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Fleets;

/// <summary>A client like Cilium's agent: it keeps a key with a lease, lists some prefixes, and watches them on one stream.</summary>
internal sealed class FleetAgent(AllEndpoints client, string name, CancellationToken end)
{
    public const int Prefixes = 4, LeaseSeconds = 25;

    private const int PageKeys = 256;

    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(LeaseSeconds), RenewalRetry = TimeSpan.FromMilliseconds(500);

    /// <summary>The revision up to which the agent has all changes of each prefix.</summary>
    private readonly long[] _known = new long[Prefixes];

    private volatile bool _isWatching, _hasLease;

    public int FailedWrites { get; private set; }

    public int LostLeases { get; private set; }

    /// <summary>How often the agent has had to list again, because a member has refused or canceled its watches.</summary>
    public int Relists { get; private set; }

    /// <summary>The longest time from the start of a put until its event. The value of a watched key begins with that time.</summary>
    public TimeSpan LongestDelay { get; set; }

    public static ByteString KeyOf(int prefix, int number) => ByteString.CopyFromUtf8($"state/{prefix}/{number:d8}");

    /// <summary>Whether it is connected to all members, although one connection suffices to serve it.</summary>
    public bool HasSpareConnections => client.HasAll;

    /// <summary>Whether the agent has its lease and its watches, and all changes of the first prefix up to a revision.</summary>
    public bool IsServed(long revision) => _hasLease && _isWatching && Volatile.Read(ref _known[0]) >= revision;

    public Task RunAsync() => Task.WhenAny(HoldLeaseAsync(), FollowAsync()).Unwrap();

    private static ByteString EndOf(int prefix) => ByteString.CopyFromUtf8($"state/{prefix}0");

    private async Task HoldLeaseAsync()
    {
        for (; ; LostLeases++)
        {
            var lease = await WriteAsync(
                channel => new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = LeaseSeconds }, cancellationToken: end));
            using var expired = CancellationTokenSource.CreateLinkedTokenSource(end);
            expired.CancelAfter(Ttl);
            var renewing = RenewAsync(lease.ID, expired);
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"agents/{name}"), Lease = lease.ID };
            await Task.WhenAny(renewing, WriteAsync(channel => new KV.KVClient(channel).PutAsync(put, cancellationToken: expired.Token)));
            _hasLease = true;
            await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await expired.CancelAsync();
            _hasLease = false;
            end.ThrowIfCancellationRequested();
        }
    }

    private Task<T> WriteAsync<T>(Func<ChannelBase, AsyncUnaryCall<T>> write) => client.RetryAsync(write, () => FailedWrites++, end);

    /// <summary>Ends when the member says that the lease is gone, or when no renewal has succeeded for its TTL.</summary>
    private async Task RenewAsync(long lease, CancellationTokenSource expired)
    {
        for (; ; await Task.Delay(RenewalRetry, expired.Token))
        {
            try
            {
                var (_, channel) = await client.PickAsync(expired.Token);
                using var call = new Lease.LeaseClient(channel).LeaseKeepAlive(cancellationToken: expired.Token);
                while (true)
                {
                    await call.RequestStream.WriteAsync(new() { ID = lease }, expired.Token);
                    if (!await call.ResponseStream.MoveNext(expired.Token))
                        break;
                    if (call.ResponseStream.Current.TTL <= 0)
                        return;
                    expired.CancelAfter(Ttl);
                    await Task.Delay(Ttl / 3, expired.Token);
                }
            }
            catch (Exception error) when (AllEndpoints.IsFailedCall(error, expired.Token))
            {
                // Continue on another stream.
            }
        }
    }

    private async Task FollowAsync()
    {
        for (; ; Relists++)
        {
            for (var prefix = 0; prefix < Prefixes; prefix++)
                await ListAsync(prefix);
            while (await WatchAsync())
                await Task.Delay(AllEndpoints.RetryPause, end);
        }
    }

    private async Task ListAsync(int prefix)
    {
        var request = new RangeRequest { Key = KeyOf(prefix, 0), RangeEnd = EndOf(prefix), Limit = PageKeys };
        while (true)
        {
            var page = await client.RetryAsync(channel => new KV.KVClient(channel).RangeAsync(request, cancellationToken: end), null, end);
            request.Revision = request.Revision == 0 ? page.Header.Revision : request.Revision;
            if (!page.More)
                break;
            request.Key = ByteString.CopyFrom([.. page.Kvs[^1].Key, 0]);
        }

        _known[prefix] = request.Revision;
    }

    /// <summary>Returns whether etcd's client would resume the watches, so that the agent need not list again.</summary>
    private async Task<bool> WatchAsync()
    {
        try
        {
            using var call = new Watch.WatchClient((await client.PickAsync(end)).Channel)
                .Watch(new() { { "hasleader", "true" } }, cancellationToken: end);
            for (var prefix = 0; prefix < Prefixes; prefix++)
            {
                var create = new WatchCreateRequest
                {
                    Key = KeyOf(prefix, 0),
                    RangeEnd = EndOf(prefix),
                    StartRevision = _known[prefix] + 1,
                    WatchId = prefix + 1,
                };
                await call.RequestStream.WriteAsync(new() { CreateRequest = create }, end);
            }

            await foreach (var response in call.ResponseStream.ReadAllAsync(end))
            {
                if (response.Canceled)
                    return false;
                _isWatching = true;
                if (response.Events is not [var first, ..])
                    continue;
                var delay = Stopwatch.GetElapsedTime(BitConverter.ToInt64(first.Kv.Value.Span));
                LongestDelay = delay > LongestDelay ? delay : LongestDelay;
                Volatile.Write(ref _known[response.WatchId - 1], response.Events[^1].Kv.ModRevision);
            }

            return true;
        }
        catch (Exception error) when (AllEndpoints.IsFailedCall(error, end))
        {
            return error is not (RpcException { Status.Detail: "etcdserver: no leader" }
                or RpcException { StatusCode: not (StatusCode.Unavailable or StatusCode.Internal or StatusCode.Cancelled) });
        }
        finally
        {
            _isWatching = false;
        }
    }
}
