// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Checks;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Workload;

/// <summary>
/// Grants a lease, attaches keys to it, renews it for some time and checks whether the keys exist. Then it revokes or abandons
/// the lease and grants the next one.
/// </summary>
internal sealed class LeaseHolder : IDisposable
{
    private const int Keys = 2;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(150);

    private readonly FailoverConnections _connections;
    private readonly Random _random;
    private readonly LeaseHistoryChecker _leases;
    private readonly Stopwatch _clock;
    private readonly Action<string> _reportViolation;

    public LeaseHolder(
        int number, int seed, IReadOnlyList<TestbedMember> members, LeaseHistoryChecker leases, Stopwatch clock,
        Action<string> reportViolation)
    {
        _connections = new FailoverConnections(members, number, isPinned: false);
        (_random, _leases, _clock, _reportViolation) = (new Random(seed), leases, clock, reportViolation);
    }

    /// <summary>Runs until the token is canceled, then abandons the current lease.</summary>
    public async Task WorkAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var lease = _random.NextInt64(1, long.MaxValue);
            if (!await GrantAsync(lease, _random.Next(3, 7)))
                continue;
            var keys = 0;
            for (var number = 0; number < Keys; number++)
                keys += await PutAsync(lease, number) ? 1 : 0;
            for (var renewals = _random.Next(3, 20); renewals > 0 && !stop.IsCancellationRequested; renewals--)
            {
                await Task.Delay(_random.Next(100, 900), CancellationToken.None);
                await KeepAliveAsync(lease);
                await CheckKeysAsync(lease, keys);
            }
            if (_random.Next(2) == 0)
                await RevokeAsync(lease);
        }
    }

    public void Dispose() => _connections.Dispose();

    private Task<bool> GrantAsync(long lease, int ttlSeconds) => TryAsync(async requestedAt =>
        _leases.OnRenewed(
            lease, requestedAt,
            (await _connections.Leases.LeaseGrantAsync(new LeaseGrantRequest { ID = lease, TTL = ttlSeconds }, Options())).TTL));

    private Task<bool> PutAsync(long lease, int number)
    {
        var (key, value) = (LeaseHistoryChecker.KeyOf(lease, number), $"{_random.Next()}");
        _leases.OnPut(lease, key, value);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value), Lease = lease };
        return TryAsync(async _ => await _connections.KeyValue.PutAsync(put, Options()));
    }

    private Task<bool> KeepAliveAsync(long lease) => TryAsync(async requestedAt =>
    {
        using var stream = _connections.Leases.LeaseKeepAlive(Options());
        await stream.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease });
        if (!await stream.ResponseStream.MoveNext(CancellationToken.None))
            return;
        if (stream.ResponseStream.Current.TTL > 0)
            _leases.OnRenewed(lease, requestedAt, stream.ResponseStream.Current.TTL);
        else
            _leases.OnMissing(lease, Microseconds());
    });

    private Task<bool> CheckKeysAsync(long lease, int keys) => TryAsync(async _ =>
    {
        if ((await FindAsync(lease)).Count < keys)
            _leases.OnMissing(lease, Microseconds());
    });

    private Task<bool> RevokeAsync(long lease) => TryAsync(async _ =>
    {
        _leases.OnRevoking(lease);
        var revoked = await _connections.Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = lease }, Options());
        _leases.OnRevoked(lease, revoked.Header.Revision);
        _connections.SwitchMember();
        var found = await FindAsync(lease);
        if (found.Count > 0)
            _reportViolation(
                $"lease {lease} was revoked at revision {revoked.Header.Revision}, but at revision {found.Header.Revision} it has the keys "
                + $"{string.Join(", ", found.Kvs)}");
        if (await PutAsync(lease, Keys))
            _reportViolation($"lease {lease} was revoked at revision {revoked.Header.Revision}, but a later put has attached a key to it");
    });

    private async Task<RangeResponse> FindAsync(long lease) => await _connections.KeyValue.RangeAsync(
        new RangeRequest
        {
            Key = ByteString.CopyFromUtf8($"{LeaseHistoryChecker.Prefix}{lease}/"),
            RangeEnd = ByteString.CopyFromUtf8($"{LeaseHistoryChecker.Prefix}{lease}0"),
        },
        Options());

    /// <returns>Whether the request succeeded.</returns>
    private async Task<bool> TryAsync(Func<long, Task> send)
    {
        try
        {
            await send(Microseconds());
            return true;
        }
        catch (Exception error) when (error is RpcException or IOException) // a write to a broken stream throws the latter
        {
            _connections.SwitchMember();
            await Task.Delay(PauseAfterFailure);
            return false;
        }
    }

    private static CallOptions Options() => new(deadline: DateTime.UtcNow + RequestTimeout);

    private long Microseconds() => _clock.Elapsed.Ticks / TimeSpan.TicksPerMicrosecond;
}
