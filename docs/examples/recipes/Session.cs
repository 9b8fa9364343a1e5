// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Etcdserverpb;
using Grpc.Core;

namespace Recipes;

/// <summary>A lease that is renewed in the background, until it is lost or disposed of.</summary>
internal sealed class Session : IAsyncDisposable
{
    private static readonly TimeSpan Ttl = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(1);

    /// <summary>Leaves time to try other members before the lease expires.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(3);

    private readonly Connection _cluster;
    private readonly CancellationTokenSource _lost = new();
    private readonly Task _renewing;

    private Session(Connection cluster, long id, long sentAt)
    {
        _cluster = cluster;
        Id = id;
        StartTtl(sentAt);
        _renewing = RenewAsync();
    }

    public long Id { get; }

    /// <summary>Is canceled as soon as the lease may have expired, even if no member can be reached.</summary>
    public CancellationToken Lost => _lost.Token;

    /// <remarks>A repeated grant can leave an unused lease behind, which expires.</remarks>
    public static Task<Session> OpenAsync(Connection cluster) => cluster.RepeatAsync(async (channel, options) =>
    {
        var sentAt = Stopwatch.GetTimestamp();
        var granted = await new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = (long)Ttl.TotalSeconds }, WithTimeout(options));
        return new Session(cluster, granted.ID, sentAt);
    });

    /// <summary>Waits for a lock or a leadership, and returns the session that holds it.</summary>
    /// <remarks>
    /// Each attempt has a new lease. A member deletes the key of an abandoned call whenever it notices, for example after a long pause.
    /// With the same lease, that deletion could hit the key of a later attempt, which may already hold the lock.
    /// </remarks>
    public static Task<(Session Session, T Response)> QueueAsync<T>(
        Connection cluster, Func<ChannelBase, long, CallOptions, AsyncUnaryCall<T>> wait) => cluster.RepeatAsync(async (channel, options) =>
    {
        var session = await OpenAsync(cluster);
        try
        {
            return (session, await wait(channel, session.Id, options.WithCancellationToken(session.Lost)));
        }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
    });

    /// <summary>Revokes the lease, which deletes its keys. If that fails, the lease expires.</summary>
    public async ValueTask DisposeAsync()
    {
        await _lost.CancelAsync();
        using var timeout = new CancellationTokenSource(CallTimeout);
        var revoking = _cluster.RepeatAsync(
            (channel, options) => new Lease.LeaseClient(channel).LeaseRevokeAsync(new() { ID = Id }, options).ResponseAsync, timeout.Token);
        await Task.WhenAll(_renewing, revoking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _lost.Dispose();
    }

    private static CallOptions WithTimeout(CallOptions options) => options.WithDeadline(DateTime.UtcNow + CallTimeout);

    /// <summary>The TTL counts from the request, because the response may have been delayed for any length of time.</summary>
    private void StartTtl(long sentAt)
    {
        var left = Ttl - Stopwatch.GetElapsedTime(sentAt);
        _lost.CancelAfter(left > TimeSpan.Zero ? left : TimeSpan.Zero);
    }

    private async Task RenewAsync()
    {
        do
        {
            await Task.Delay(RenewalInterval, Lost);
        }
        while (await _cluster.RepeatAsync(TryRenewAsync, Lost));

        await _lost.CancelAsync();
    }

    /// <summary>Returns false if the lease has expired or was revoked.</summary>
    private async Task<bool> TryRenewAsync(ChannelBase channel, CallOptions options)
    {
        var sentAt = Stopwatch.GetTimestamp();
        using var call = new Lease.LeaseClient(channel).LeaseKeepAlive(WithTimeout(options));
        await call.RequestStream.WriteAsync(new() { ID = Id });
        if (!await call.ResponseStream.MoveNext())
            throw new RpcException(new Status(StatusCode.Unavailable, "the member has ended the renewal"));
        if (call.ResponseStream.Current.TTL <= 0)
            return false;

        StartTtl(sentAt);
        return true;
    }
}
