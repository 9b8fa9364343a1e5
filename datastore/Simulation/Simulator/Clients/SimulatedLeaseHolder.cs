// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Simulation.Checks;
using Raft.Simulation.Members;
using Raft.World;
using Raft.World.Checks;

namespace Raft.Simulation.Clients;

/// <summary>
/// A client that grants a lease, attaches keys to it and renews it. After a while, the client revokes or abandons the lease and grants a
/// new one. It reports all responses to the <see cref="LeaseChecker"/>. During recovery, it either keeps renewing its last lease or
/// abandons it.
/// </summary>
internal sealed class SimulatedLeaseHolder(ClusterUnderTest cluster, int number, SeededRandom random)
{
    private const int LeasesMax = 10_000;
    private const int Keys = 3;
    private const int TtlSecondsMax = 5;
    private const int RenewalsAfterRecovery = 3;
    private const int StickyRenewalMs = 300;

    private readonly ClientConnection _connection = new(cluster, random, isSticky: random.Chance(cluster.Settings.StickyChance));
    private readonly bool _keepsLastLease = random.Below(2) == 0;
    private readonly HashSet<string> _keys = [];
    private long _lease = (long)number * LeasesMax;
    private long _ttlSeconds;
    private int _renewedAfterRecovery;
    private int _puts;

    /// <summary>Whether enough renewals have succeeded during recovery. Always true if the last lease is abandoned.</summary>
    public bool IsDone => !_keepsLastLease || _renewedAfterRecovery >= RenewalsAfterRecovery;

    /// <summary>Whether this client keeps renewing the given lease until the end of the run.</summary>
    public bool Keeps(long lease) => _keepsLastLease && lease == _lease;

    public void Begin() => cluster.Scheduler.Schedule(random.Between(0, 500), Grant);

    private void Grant()
    {
        if (cluster.IsHealing && !_keepsLastLease)
            return;
        _lease++;
        _ttlSeconds = random.Between(1, TtlSecondsMax);
        _keys.Clear();
        var request = new LeaseGrantRequest { ID = _lease, TTL = _ttlSeconds };
        var requestedAt = cluster.Scheduler.Now;
        Send(
            $"grant {_lease} for {_ttlSeconds} s",
            node => node.ProposeAsync(new Command { LeaseGrant = request }),
            result =>
            {
                if (result.Response is LeaseGrantResponse granted)
                    OnRenewed(requestedAt, granted.TTL);
                Soon(result.Error is null ? Put : Grant);
            },
            Grant);
    }

    private void Put()
    {
        var key = $"l{number}.{_lease}.{_keys.Count}";
        var put = new PutRequest { Key = Bytes(key), Value = Bytes($"{key} {++_puts}"), Lease = _lease }; // A retry uses a new value.
        Send(
            $"put {key}",
            node => node.ProposeAsync(new Command { Put = put }),
            result =>
            {
                if (result.Error is null)
                    _keys.Add(key);
                else if (result.Error == StoreError.LeaseNotFound)
                    cluster.Leases.CheckMissing(_lease);
                Soon(Continue);
            },
            Continue);
    }

    /// <summary>Chooses the next request for the current lease.</summary>
    private void Continue()
    {
        if (cluster.IsHealing && !_keepsLastLease)
            return;
        switch (random.Below(_connection.IsSticky ? 100 : 20))
        {
            case 0 when !cluster.IsHealing:
                Revoke();
                break;
            case 1 when !cluster.IsHealing:
                Soon(Grant); // Abandon the current lease.
                break;
            case 2 or 3:
                LookUp();
                break;
            case 4 when _keys.Count < Keys:
                Put();
                break;
            case < 8 and > 4:
                ReadKeys();
                break;
            default:
                KeepAlive();
                break;
        }
    }

    private void KeepAlive()
    {
        var requestedAt = cluster.Scheduler.Now;
        var request = new LeaseKeepAliveRequest { ID = _lease };
        Send(
            $"renew {_lease}",
            async node => new CommandResult(await node.RenewLeaseAsync(request, renewer: new()).ConfigureAwait(false), null),
            result =>
            {
                var ttl = ((LeaseKeepAliveResponse)result.Response!).TTL;
                if (ttl == 0)
                {
                    OnMissing();
                    return;
                }

                SafetyChecker.Verify(
                    ttl == _ttlSeconds, SafetyRule.Lease, $"lease {_lease} was granted for {_ttlSeconds} s, but renewed for {ttl} s",
                    _connection.Member?.Id);
                OnRenewed(requestedAt, ttl);
                _renewedAfterRecovery += cluster.IsHealing ? 1 : 0;
                Later();
            },
            Continue);
    }

    private void LookUp()
    {
        var lease = _lease;
        Send(
            $"get {_lease}",
            async node => new CommandResult(await node.LeaseTimeToLiveAsync(lease).ConfigureAwait(false), null),
            result =>
            {
                var response = (LeaseTimeToLiveResponse)result.Response!;
                if (response.TTL < 0)
                {
                    OnMissing();
                    return;
                }

                SafetyChecker.Verify(
                    response.GrantedTTL == _ttlSeconds && response.TTL <= _ttlSeconds,
                    SafetyRule.Lease,
                    $"lease {_lease} was granted for {_ttlSeconds} s, but a member reports {response.TTL} of {response.GrantedTTL} s",
                    _connection.Member?.Id);
                Continue();
            },
            Continue);
    }

    private void ReadKeys()
    {
        var range = new RangeRequest { Key = Bytes($"l{number}.{_lease}."), RangeEnd = Bytes($"l{number}.{_lease}/"), CountOnly = true };
        var expected = _keys.Count;
        Send(
            $"read the keys of {_lease}",
            async node =>
            {
                await node.ReadBarrierAsync().ConfigureAwait(false);
                using var view = node.Store.OpenView();
                return view.Range(range).ToCommandResult();
            },
            result =>
            {
                var found = ((RangeResponse)result.Response!).Count;
                SafetyChecker.Verify(
                    found >= expected || !cluster.Leases.MustExist(_lease),
                    SafetyRule.Lease,
                    $"lease {_lease} exists and has {expected} keys, but a member returns {found}",
                    _connection.Member?.Id);
                Continue();
            },
            Continue);
    }

    private void Revoke()
    {
        cluster.Leases.OnRevoking(_lease);
        var batch = cluster.Settings.RevocationKeys is > 0 and var keys ? new RevocationBatch { Keys = keys } : null;
        var command = new Command { LeaseRevoke = new() { ID = _lease }, RevocationBatch = batch };
        Send($"revoke {_lease}", node => node.ProposeAsync(command), _ => Soon(Grant), Grant);
    }

    private void OnRenewed(long requestedAt, long ttlSeconds) => cluster.Leases.OnRenewed(_lease, requestedAt, ttlSeconds);

    private void OnMissing()
    {
        cluster.Leases.CheckMissing(_lease);
        Soon(Grant);
    }

    private void Send(string request, Func<Node.Node, Task<CommandResult>> send, Action<CommandResult> onResponse, Action onFailure) =>
        _connection.Call(
            send,
            result =>
            {
                cluster.Trace.Note(_connection.Member?.Id, $"lease holder {number}: {request}: {result.Error?.Message ?? "done"}");
                onResponse(result);
            },
            (_, reason) =>
            {
                cluster.Trace.Note(_connection.Member?.Id, $"lease holder {number}: {request}: {reason}");
                _connection.Disconnect();
                Soon(onFailure);
            });

    private void Soon(Action next) => cluster.Scheduler.Schedule(random.Between(1, 100), next);

    /// <summary>Schedules the next request, usually well before the lease expires.</summary>
    private void Later() =>
        cluster.Scheduler.Schedule(random.Between(1, _connection.IsSticky ? StickyRenewalMs : (int)_ttlSeconds * 600), Continue);

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
