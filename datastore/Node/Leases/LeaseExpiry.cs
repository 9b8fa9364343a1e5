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
/// Tracks lease deadlines on the leader and revokes expired leases. Revocations are commands in the log, so a deposed leader cannot revoke
/// a lease.
/// </summary>
internal sealed class LeaseExpiry
{
    /// <summary>Time in milliseconds after which a revocation is proposed again if it has not been applied.</summary>
    private const long RetryMs = 3000;

    private readonly NodeOptions _options;
    private readonly ConsensusModule _consensus;
    private readonly ConcurrentStore _store;
    private readonly TickClock _clock;
    private readonly LeaseDeadlines _deadlines;

    /// <summary>
    /// Log index of the last command that deleted a batch of a lease's keys. The next batch is proposed only after that command has been
    /// applied.
    /// </summary>
    private LogIndex _lastBatch;

    public LeaseExpiry(NodeOptions options, ConsensusModule consensus, ConcurrentStore store, TickClock clock)
    {
        (_options, _consensus, _store, _clock) = (options, consensus, store, clock);
        _deadlines = new LeaseDeadlines(options.TickMs, options.LeaseRules);
        Load();
    }

    /// <summary>Whether lease expiry is running, which is the case only on the leader.</summary>
    public bool IsRunning => _deadlines.IsRunning;

    /// <summary>Loads the leases from the store, at startup and after a snapshot is installed.</summary>
    public void Load()
    {
        using var view = _store.OpenView();
        _deadlines.Load(view.Leases());
    }

    public void Apply(IReadOnlyList<LeaseChange> changes)
    {
        foreach (var change in changes)
            _deadlines.Apply(change, _clock.Now);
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
            // Another leader may have truncated the log, which invalidates the index of an earlier batch.
            _lastBatch = default;
            _deadlines.Start(_clock.Now);
        }
    }

    /// <summary>
    /// Proposes the revocation of expired leases. Deleting a lease's keys blocks other writes, so the number of keys deleted per tick is
    /// limited. A lease that exceeds the limit is revoked in several commands.
    /// </summary>
    public void RevokeExpired(EntryId applied)
    {
        if (!_deadlines.IsRunning)
            return;
        var expired = _deadlines.TakeExpired(_clock.Now, _options.LeasesRevokedPerTick, RetryMs / _options.TickMs);
        if (expired.Count == 0)
            return;

        using var view = _store.OpenView();
        var keysLeft = LeaseRevocation.KeysMax;
        foreach (var lease in expired)
        {
            var keys = view.GetRevocationCost(lease, keysLeft + 1);
            var isLarge = keys > keysLeft;

            // Measuring a large lease reads its keys, so only one such lease is processed per tick.
            var mustWait = isLarge && (keysLeft == 0 || applied.Index < _lastBatch);
            keysLeft = Math.Max(0, keysLeft - keys);
            if (mustWait)
            {
                _deadlines.Retry(lease, _clock.Now + 1);
            }
            else if (isLarge && LeaseRevocation.NextBatch(view, lease) is { } batch)
            {
                _deadlines.Retry(lease, _clock.Now + 1);
                _lastBatch = Propose(batch).Entry.Index;
            }
            else
            {
                Propose(LeaseRevocation.Revoke(view, lease, new AuthIdentity { User = AuthState.Root }));
            }
        }
    }

    /// <summary>Renews a lease. The response contains the TTL in seconds, or 0 if the lease does not exist or has expired.</summary>
    public LeaseKeepAliveResponse Renew(LeaseKeepAliveRequest request) =>
        new() { ID = request.ID, TTL = _deadlines.Renew(request.ID, _clock.Now) ?? 0 };

    /// <summary>Returns the remaining TTL in seconds, or -1 if the lease does not exist.</summary>
    public LeaseTimeToLiveResponse GetTimeToLive(LeaseTimeToLiveRequest request) =>
        _deadlines.GetTimeToLive(request.ID, _clock.Now) is { } time
        ? new() { ID = request.ID, TTL = time.Remaining, GrantedTTL = time.Granted }
        : new() { ID = request.ID, TTL = -1 };

    private ProposalResult Propose(Command command)
    {
        command.TimeUnixMs = _options.UnixTimeMs?.Invoke() ?? 0;
        return _consensus.Propose(command.ToByteArray());
    }
}
