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
        var deadline = UnixTimeMs + BatchReadMs;
        if (!view.IsCorrupt)
            Propose(LeaseRevocation.Continue(view, lease, Root, shouldStop: () => UnixTimeMs >= deadline));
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

    /// <summary>Proposes the revocation of expired leases. Limits the keys per tick, because deleting them blocks other writes.</summary>
    private void RevokeExpired(EntryId applied)
    {
        var expired = _deadlines.TakeExpired(_clock.Now, _options.LeasesRevokedPerTick, RetryMs / _options.TickMs);
        if (expired.Count == 0)
            return;

        using var view = _store.OpenView();
        var keysLeft = LeaseRevocation.KeysMax;
        foreach (var lease in expired)
        {
            var keys = view.GetRevocationCost(lease, keysLeft + 1);

            // Measuring a large lease reads its keys, so only one such lease is processed per tick.
            if (keys > keysLeft && (keysLeft == 0 || _revocations.HasBatchInFlight(applied.Index)))
                _deadlines.Retry(lease, _clock.Now + 1);
            else
                Propose(LeaseRevocation.Start(view, lease, Root));
            keysLeft = Math.Max(0, keysLeft - keys);
        }
    }

    private void Propose(Command command)
    {
        command.TimeUnixMs = UnixTimeMs;
        var proposed = _consensus.Propose(command.ToByteArray());
        if (command.RevocationBatch is not null)
            _revocations.HandleProposed(proposed.Entry.Index);
    }
}
