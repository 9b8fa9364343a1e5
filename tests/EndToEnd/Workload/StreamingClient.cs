// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.EndToEnd.Tests.Environment;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Workload;

/// <summary>Watches all keys and keeps a lease alive. After an error, each stream continues on another member.</summary>
internal sealed class StreamingClient : IAsyncDisposable
{
    private static readonly ByteString All = ByteString.CopyFrom(0);
    private static readonly ByteString LeasedKey = ByteString.CopyFromUtf8("leased");

    private readonly MemberPods _members;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task[] _streams;
    private long _revision;

    private StreamingClient(MemberPods members, long lease, long revision)
    {
        (_members, _revision) = (members, revision);
        _streams = [RepeatAsync(WatchAsync), RepeatAsync(member => RenewAsync(member, lease))];
    }

    public static async Task<StreamingClient> StartAsync(MemberPods members)
    {
        var leader = await members.LeaderAsync();
        var lease = (await leader.Leases.LeaseGrantAsync(new() { TTL = 15 })).ID;
        return new(members, lease, (await leader.KeyValue.PutAsync(new() { Key = LeasedKey, Lease = lease })).Header.Revision);
    }

    /// <summary>Checks that the lease is alive, and that the watch has received every revision once and in order.</summary>
    public async Task VerifyAsync()
    {
        var range = await (await _members.LeaderAsync()).KeyValue.RangeAsync(new() { Key = LeasedKey });
        Assert.Single(range.Kvs);
        await Until.TrueAsync(
            "the watch has caught up", () => _streams[0].IsFaulted || Volatile.Read(ref _revision) >= range.Header.Revision);
        Assert.All(_streams, stream => Assert.Null(stream.Exception));
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_streams).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RepeatAsync(Func<MemberConnection, Task> stream)
    {
        for (var attempt = 0; ; attempt++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(200), _stop.Token);
            try
            {
                if (_members.Reachable() is { Count: > 0 } members)
                    await stream(members[attempt % members.Count]);
            }
            catch (Exception error) when (error is RpcException or IOException)
            {
                // The member is restarting.
            }
        }
    }

    private async Task WatchAsync(MemberConnection member)
    {
        using var call = member.Watches.Watch(cancellationToken: _stop.Token);
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = All, RangeEnd = All, StartRevision = _revision + 1 } });
        await foreach (var response in call.ResponseStream.ReadAllAsync())
        {
            // Each write of the workload changes one key.
            foreach (var change in response.Events)
                Assert.Equal(Interlocked.Increment(ref _revision), change.Kv.ModRevision);
        }
    }

    private static async Task RenewAsync(MemberConnection member, long lease)
    {
        using var call = member.Leases.LeaseKeepAlive(deadline: DateTime.UtcNow.AddSeconds(2));
        await call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        if (await call.ResponseStream.MoveNext())
            Assert.True(call.ResponseStream.Current.TTL > 0, "the lease has expired");
    }
}
