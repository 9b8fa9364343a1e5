// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Leases;
using Raft.Node.Inputs;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Node.Leases;

/// <summary>
/// Tracks lease deadlines on the leader, revokes expired leases, and completes batched revocations. Revocations are commands in the log,
/// so a deposed leader cannot revoke a lease.
/// </summary>
internal sealed class LeaseExpiry
{
    /// <summary>Time in milliseconds after which a revocation is proposed again if it has not been applied.</summary>
    private const long RetryMs = 3000;

    /// <summary>
    /// Maximum time that the leader spends reading the keys for one batch, in milliseconds. The cost of a batch does not bound its
    /// duration, because uncached keys are read from a disk that is busy with the earlier batches.
    /// </summary>
    private const long BatchReadMs = 10;

    /// <summary>A lease with at most this many small keys does not wait for a batch in flight.</summary>
    private const int SmallLeaseKeys = 8;

    /// <summary>The number of keys of larger leases that a tick can delete without counting as a batch.</summary>
    private const int UnpacedKeys = 1_000;

    private static readonly AuthIdentity Root = new() { User = AuthState.Root };

    private readonly NodeOptions _options;
    private readonly ConsensusModule _consensus;
    private readonly ConcurrentStore _store;
    private readonly TickClock _clock;
    private readonly LeaseDeadlines _deadlines;
    private readonly RevocationQueue _revocations = new();

    public LeaseExpiry(NodeOptions options, ConsensusModule consensus, ConcurrentStore store, TickClock clock)
    {
        (_options, _consensus, _store, _clock) = (options, consensus, store, clock);
        _deadlines = new LeaseDeadlines(options.TickMs, options.LeaseRules);
        Load();
    }

    /// <summary>Whether lease expiry is running, which is the case only on the leader.</summary>
    public bool IsRunning => _deadlines.IsRunning;

    private long UnixTimeMs => _options.UnixTimeMs?.Invoke() ?? 0;

    /// <summary>Loads the leases from the store, at startup and after a snapshot is installed.</summary>
    public void Load()
    {
        using var view = _store.OpenView();
        _deadlines.Clear();
        _revocations.Clear();
        foreach (var lease in view.Leases())
            Apply(new LeaseChange(lease.Id, lease));
    }

    public void Apply(IReadOnlyList<LeaseChange> changes)
    {
        foreach (var change in changes)
            Apply(change);
    }

    /// <summary>
    /// Starts or stops lease expiry after a role change. A new leader waits until it has applied an entry from its own term, because only
    /// then does it know all leases granted by earlier leaders.
    /// </summary>
    public void UpdateRole(EntryId applied)
    {
        if (_consensus.Role != Role.Leader)
        {
            if (_deadlines.IsRunning)
                _deadlines.Stop();
        }
        else if (!_deadlines.IsRunning && applied.Term == _consensus.Term)
        {
            _revocations.Start();
            _deadlines.Start(_clock.Now);
        }
    }

    /// <summary>Proposes the revocations and the batch that are due in this tick.</summary>
    public void Tick(EntryId applied)
    {
        if (!_deadlines.IsRunning)
            return;
        RevokeExpired(applied);
        if (_revocations.Tick(applied.Index) is not { } lease)
            return;
        using var view = _store.OpenView();
        if (view.IsCorrupt)
            return;
        var deadline = UnixTimeMs + BatchReadMs;
        var batch = LeaseRevocation.Continue(view, lease, Root, shouldStop: () => UnixTimeMs >= deadline);
        _revocations.HandleProposed(Propose(batch), isForExpiry: false);
    }

    /// <summary>Renews a lease. The response contains the TTL in seconds, or 0 if the lease does not exist or has expired.</summary>
    public LeaseKeepAliveResponse Renew(LeaseKeepAliveRequest request) =>
        new() { ID = request.ID, TTL = _deadlines.Renew(request.ID, _clock.Now) ?? 0 };

    /// <summary>Returns the remaining TTL in seconds. It is 0 during a revocation, and -1 if the lease does not exist.</summary>
    public LeaseTimeToLiveResponse GetTimeToLive(LeaseTimeToLiveRequest request)
    {
        if (_deadlines.GetTimeToLive(request.ID, _clock.Now) is { } time)
            return new() { ID = request.ID, TTL = time.Remaining, GrantedTTL = time.Granted };
        using var view = _store.OpenView();
        return view.FindLease(request.ID) is { IsRevoking: true } lease
            ? new() { ID = request.ID, GrantedTTL = lease.TtlSeconds }
            : new() { ID = request.ID, TTL = -1 };
    }

    private void Apply(LeaseChange change)
    {
        _deadlines.Apply(change, _clock.Now);
        _revocations.Apply(change);
    }

    /// <summary>
    /// Proposes the revocation of expired leases. Deleting keys blocks other writes, so a tick that deletes many keys counts as a batch.
    /// While a batch is in flight, and during the pause that follows it, only small leases are revoked.
    /// </summary>
    private void RevokeExpired(EntryId applied)
    {
        var expired = _deadlines.TakeExpired(_clock.Now, _options.LeasesRevokedPerTick, RetryMs / _options.TickMs);
        if (expired.Count == 0)
            return;

        using var view = _store.OpenView();
        var keysMax = _revocations.CanProposeExpiry(applied.Index) ? LeaseRevocation.KeysMax : 0;
        var proposedKeys = 0;
        foreach (var lease in expired)
        {
            // Measuring a lease reads its keys, so the measurement stops as soon as its result cannot affect the decision.
            var keys = view.GetRevocationCost(lease, Math.Max(keysMax - proposedKeys, SmallLeaseKeys) + 1);
            if (keys > SmallLeaseKeys && proposedKeys >= keysMax)
            {
                _deadlines.Retry(lease, _clock.Now + 1);
                continue;
            }

            var index = Propose(LeaseRevocation.Start(view, lease, Root));
            if (keys <= SmallLeaseKeys)
                continue;
            proposedKeys += keys;
            if (proposedKeys > UnpacedKeys)
                _revocations.HandleProposed(index, isForExpiry: true);
        }
    }

    private LogIndex Propose(Command command)
    {
        command.TimeUnixMs = UnixTimeMs;
        return _consensus.Propose(command.ToByteArray()).Entry.Index;
    }
}
