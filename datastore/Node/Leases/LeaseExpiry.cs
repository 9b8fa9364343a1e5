// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Requests;
using Raft.Node.Applying;
using Raft.Node.Inputs;
using Raft.Node.Requests;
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

    /// <summary>The time in milliseconds for each batch of a large lease.</summary>
    private const long BatchIntervalMs = 100;

    private const long MsPerSecond = 1000;

    private static readonly AuthIdentity Root = new() { User = AuthState.Root };

    private readonly NodeOptions _options;
    private readonly ConsensusModule _consensus;
    private readonly ConcurrentStore _store;
    private readonly TickClock _clock;
    private readonly LeaseDeadlines _deadlines;
    private readonly NodePorts _ports;
    private readonly Inbox _inbox;
    private readonly StoreHalt _halt;
    private readonly SpaceGate _space;

    /// <summary>The leases that are being revoked in batches, in round-robin order. A new leader continues their revocation.</summary>
    private readonly List<long> _revoking = [];

    /// <summary>The leases whose revocation this member has proposed but not applied, and whether each has expired.</summary>
    private readonly Dictionary<long, bool> _proposed = [];

    private EntryId _lastProposed;
    private long _lastProposalTick;
    private bool _isMeasuring;

    public LeaseExpiry(
        NodeOptions options, ConsensusModule consensus, ConcurrentStore store, TickClock clock, NodePorts ports, Inbox inbox,
        StoreHalt halt, SpaceGate space, LogIndex applied)
    {
        (_options, _consensus, _store, _clock, _ports, _inbox, _halt) = (options, consensus, store, clock, ports, inbox, halt);
        _space = space;
        _deadlines = new LeaseDeadlines(options.TickMs, options.LeaseRules);
        Load(applied);
    }

    /// <summary>Whether lease expiry is running, which is the case only on the leader.</summary>
    public bool IsRunning => _deadlines.IsRunning;

    /// <summary>Whether leases neither expire nor can be renewed, because the cluster is a standby or is frozen.</summary>
    public bool IsSuspended { get; private set; }

    /// <summary>The last term in which lease expiry has run on this member.</summary>
    public Term LastTerm { get; private set; }

    public LeaseCounters Counters { get; private set; }

    /// <summary>Loads the leases from the store, at startup and after a snapshot is installed.</summary>
    public void Load(LogIndex applied)
    {
        using var view = _store.OpenView();
        _deadlines.Clear();
        _revoking.Clear();
        IsSuspended = !_store.Standby.Serves;
        foreach (var lease in view.Leases())
            Apply(new LeaseChange(lease.Id, lease), applied);
    }

    public void Apply(IReadOnlyList<LeaseChange> changes, LogIndex applied)
    {
        foreach (var change in changes)
        {
            Apply(change, applied);
            if (change.Revoked is { } keys && _proposed.TryGetValue(change.Id, out var hasExpired))
                _ports.LeaseRevoked(change.Id, keys, hasExpired);
            Counters = change.Lease switch
            {
                null => Counters with { Revoked = Counters.Revoked + 1 },
                { IsRevoking: false } => Counters with { Granted = Counters.Granted + 1 },
                _ => Counters,
            };
        }

        if (applied >= _lastProposed.Index)
            _proposed.Clear();

        // Clients could not renew their leases here before, so each one starts with its full TTL.
        if (IsSuspended == _store.Standby.Serves)
        {
            IsSuspended = !IsSuspended;
            _deadlines.Restart(applied, _clock.Now);
        }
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
            (_lastProposed, _lastProposalTick, LastTerm) = (applied, _clock.Now, applied.Term);
            _deadlines.Start(_clock.Now);
        }
    }

    /// <summary>Proposes the revocations and the batch that are due, once the previous ones have been applied.</summary>
    public void Tick(EntryId applied)
    {
        if (!_deadlines.IsRunning || IsSuspended || _isMeasuring || applied.Index < _lastProposed.Index || _space.DelaysDeletes)
            return;

        // The rates are per second, however long a tick is, and even if the previous proposals have taken several ticks.
        var elapsedMs = Math.Max(_options.TickMs, Math.Min((_clock.Now - _lastProposalTick) * _options.TickMs, MsPerSecond));
        var leasesMax = (int)Math.Ceiling((double)_options.LeasesRevokedPerSecond * elapsedMs / MsPerSecond);
        _lastProposalTick = _clock.Now;
        if (_deadlines.TakeExpired(_clock.Now, leasesMax, Math.Max(1, RetryMs / _options.TickMs)) is { Count: > 0 } expired)
        {
            // Reading the keys of a large lease in the event loop would delay heartbeats.
            _isMeasuring = true;
            var limits = new WriteLimits(_options.WriteBytesMax, DiskBytes: _space.StoredBytesLeft / expired.Count);
            _ports.RunInBackground(() => Measure(expired, limits));
        }

        for (var ms = 0L; ms < _options.TickMs && _revoking.Count > 0 && !_space.DelaysDeletes; ms += BatchIntervalMs)
            _halt.TryRun(ContinueRevocation);
    }

    /// <inheritdoc cref="LeaseDeadlines.ListRemaining"/>
    public List<(long Id, long RemainingMs)> ListRemaining() => IsSuspended ? [] : _deadlines.ListRemaining(_clock.Now);

    /// <summary>Lets leases continue with the ages that an earlier leader has handed over.</summary>
    public void Adopt(LeaseAges ages)
    {
        var (known, isFromPreviousTerm) = (new LogIndex(ages.AppliedIndex), ages.Term + 1 == LastTerm.Value);
        foreach (var (id, remainingMs) in ages.Ids.Zip(ages.RemainingMs))
            _deadlines.Shorten(id, Math.Max(remainingMs, _options.LeaseReconnectMs), known, isFromPreviousTerm, _clock.Now);
    }

    /// <summary>Renews a lease. The response contains the TTL in seconds, or 0 if the lease does not exist or has expired.</summary>
    public LeaseKeepAliveResponse Renew(LeaseKeepAliveRequest request)
    {
        var ttl = _deadlines.Renew(request.ID, _clock.Now);
        Counters = Counters with { Renewed = Counters.Renewed + (ttl is null ? 0 : 1) };
        return new() { ID = request.ID, TTL = ttl ?? 0 };
    }

    /// <summary>Returns the remaining TTL in seconds. It is 0 during a revocation, and -1 if the lease does not exist.</summary>
    public LeaseTimeToLiveResponse GetTimeToLive(LeaseTimeToLiveRequest request)
    {
        if (_deadlines.GetTimeToLive(request.ID, _clock.Now) is { } time)
            return new() { ID = request.ID, TTL = IsSuspended ? time.Granted : time.Remaining, GrantedTTL = time.Granted };
        using var view = _store.OpenView();
        return view.FindLease(request.ID) is { IsRevoking: true } lease
            ? new() { ID = request.ID, GrantedTTL = lease.TtlSeconds }
            : new() { ID = request.ID, TTL = -1 };
    }

    private void ContinueRevocation()
    {
        using var view = _store.OpenView();
        var batch = LeaseRevocation.Continue(_revoking[0], Root);
        if (!view.IsCorrupt)
            Propose(batch, WriteCost.Estimate(batch));
    }

    private void Apply(LeaseChange change, LogIndex applied)
    {
        _deadlines.Apply(change, applied, _clock.Now);
        _revoking.Remove(change.Id);
        if (change.Lease is { IsRevoking: true })
            _revoking.Add(change.Id);
    }

    /// <summary>Creates the revocations on a background thread, and passes them or the failure to the event loop.</summary>
    private void Measure(List<long> expired, WriteLimits limits)
    {
        try
        {
            using var view = _store.OpenView();
            var revocations = expired
                .ConvertAll(static lease => new Command { LeaseRevoke = new() { ID = lease }, Identity = Root })
                .ConvertAll(command => (command, LeaseRevocation.Fit(view, command, limits)));
            _inbox.Post(() => ProposeMeasured(revocations));
        }
        catch (Exception error)
        {
            _inbox.Post(() => _halt.Handle(error));
        }
    }

    private void ProposeMeasured(List<(Command Command, WriteCost Cost)> revocations)
    {
        _isMeasuring = false;
        // In the meantime, an election may have renewed a lease, or a client may have reused its ID.
        foreach (var (command, cost) in revocations.Where(one => _deadlines.HasExpired(one.Command.LeaseRevoke.ID)))
        {
            Propose(command, cost);
            Counters = Counters with { Expired = Counters.Expired + 1 };
        }
    }

    private void Propose(Command command, WriteCost cost)
    {
        command.TimeUnixMs = _options.UnixTimeMs?.Invoke() ?? 0;
        if (_consensus.Propose(command.ToByteArray()) is not { Outcome: ProposalOutcome.Accepted } result)
            return;
        _lastProposed = result.Entry;
        _proposed[command.LeaseRevoke.ID] = command.RevocationBatch is not { IsContinuation: true };
        _space.Count(cost);
    }
}
