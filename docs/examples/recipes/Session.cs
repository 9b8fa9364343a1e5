// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using Grpc.Core;

namespace Recipes;

/// <summary>A lease that is renewed in the background, until it is lost or disposed of.</summary>
internal sealed class Session : IAsyncDisposable
{
    private const int TtlSeconds = 5;

    private readonly Lease.LeaseClient _leases;
    private readonly CancellationTokenSource _stop = new();

    private Session(Lease.LeaseClient leases, long id)
    {
        (_leases, Id) = (leases, id);
        Lost = RenewAsync();
    }

    public long Id { get; }

    /// <summary>Completes when the cluster reports that the lease has expired.</summary>
    public Task Lost { get; }

    public static async Task<Session> OpenAsync(ChannelBase channel)
    {
        var leases = new Lease.LeaseClient(channel);
        return new(leases, (await leases.LeaseGrantAsync(new() { TTL = TtlSeconds })).ID);
    }

    /// <summary>Revokes the lease, which deletes its keys. If that fails, the lease expires.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        Task revoking = _leases.LeaseRevokeAsync(new() { ID = Id }, deadline: DateTime.UtcNow.AddSeconds(TtlSeconds)).ResponseAsync;
        await Task.WhenAll(Lost, revoking).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RenewAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync(_stop.Token))
        {
            try
            {
                using var call = _leases.LeaseKeepAlive(deadline: DateTime.UtcNow.AddSeconds(2));
                await call.RequestStream.WriteAsync(new() { ID = Id });
                if (await call.ResponseStream.MoveNext() && call.ResponseStream.Current.TTL <= 0)
                    return;
            }
            catch (RpcException)
            {
                // A renewal is safe to repeat.
            }
        }
    }
}
