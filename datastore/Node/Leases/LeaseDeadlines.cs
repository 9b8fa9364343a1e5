// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue.Leases;
using Raft.Serving;

namespace Raft.Node.Leases;

/// <summary>
/// Holds the lease deadlines, in ticks. All members learn about leases from the log, but only the leader tracks their expiry. Deadlines are
/// not replicated: a new leader resets them, so a leader change never makes a lease expire early. See also <see cref="LeaseHandover"/>.
/// </summary>
/// <param name="tickMs">Duration of a tick, in milliseconds.</param>
/// <param name="rules">The rules for expiry and renewal.</param>
internal sealed class LeaseDeadlines(long tickMs, LeaseRules rules)
{
    private const long MsPerSecond = 1000;

    /// <summary>How far the number of stale schedule items may exceed the number of leases before the schedule is rebuilt.</summary>
    private const int OutdatedMax = 1000;

    private readonly Dictionary<long, Lease> _leases = new(IdComparer.Instance);

    // Each lease is scheduled at or before its deadline. A renewal updates only the deadline; TakeExpired reschedules the lease when it
    // finds that the deadline has moved.
    private readonly PriorityQueue<long, long> _schedule = new();

    private volatile bool _isRunning;

    /// <summary>Whether lease expiry is running, which is the case only on the leader. Any thread may read it.</summary>
    public bool IsRunning => _isRunning;

    /// <summary>The number of scheduled items, including stale ones.</summary>
    public int Scheduled => _schedule.Count;

    public void Clear()
    {
        Stop();
        _leases.Clear();
    }

    /// <param name="applied">An index at or after that of the change.</param>
    public void Apply(LeaseChange change, LogIndex applied, long now)
    {
        if (change.Lease is not { IsRevoking: false } granted)
        {
            _leases.Remove(change.Id);
            RemoveOutdated();
            return;
        }

        var lease = new Lease(granted.TtlSeconds, applied);
        _leases.Add(change.Id, lease);
        if (IsRunning)
            Start(change.Id, lease, now);
    }

    /// <summary>Starts lease expiry after this member has become the leader.</summary>
    public void Start(long now)
    {
        Stop();
        _isRunning = true;
        foreach (var (id, lease) in _leases)
            Start(id, lease, now);
    }

    /// <summary>Discards all deadlines, and those that an earlier leader may still hand over.</summary>
    public void Restart(LogIndex applied, long now)
    {
        foreach (var lease in _leases.Values)
            (lease.Deadline, lease.GrantedBy) = (0, applied);
        if (IsRunning)
            Start(now);
    }

    /// <summary>Stops lease expiry after this member has lost leadership.</summary>
    public void Stop()
    {
        _isRunning = false;
        _schedule.Clear();
    }

    /// <summary>Resets a lease to its full TTL.</summary>
    /// <returns>The TTL in seconds, or null if the lease does not exist or has expired.</returns>
    public long? Renew(long id, long now)
    {
        if (!_leases.TryGetValue(id, out var lease) || (!rules.CanRenewExpired && (lease.IsExpired || lease.Deadline <= now)))
            return null;
        (lease.Deadline, lease.IsRenewed) = (DeadlineAfter(lease.TtlMs, now), true);
        return lease.TtlSeconds;
    }

    /// <summary>Returns the remaining and granted TTL in seconds, or null if the lease does not exist.</summary>
    public (long Remaining, long Granted)? GetTimeToLive(long id, long now) => _leases.TryGetValue(id, out var lease)
        ? (Math.Min(RemainingMs(lease, now) / MsPerSecond, lease.TtlSeconds), lease.TtlSeconds)
        : null;

    /// <summary>Returns the time that the leases have left, as of this member's last leadership. Later grants are omitted.</summary>
    public List<(long Id, long RemainingMs)> ListRemaining(long now) =>
        [.. _leases.Where(static one => one.Value.Deadline > 0).Select(one => (one.Key, RemainingMs(one.Value, now)))];

    /// <summary>Moves a deadline forward to the time that an earlier leader has handed over.</summary>
    /// <param name="known">The last entry that this earlier leader had applied.</param>
    public void Shorten(long id, long remainingMs, LogIndex known, bool isFromPreviousTerm, long now)
    {
        if (_leases.TryGetValue(id, out var lease) && lease.GrantedBy <= known && rules.IsAgeCurrent(lease.IsRenewed, isFromPreviousTerm)
            && DeadlineAfter(remainingMs, now) is var deadline && deadline < lease.Deadline)
        {
            lease.Deadline = deadline;
            Schedule(id, lease, deadline);
        }
    }

    /// <summary>
    /// Returns expired leases, up to a limit; later calls return the rest. A lease that still exists after <paramref name="retryTicks"/> is
    /// returned again, because its revocation may have been lost.
    /// </summary>
    public List<long> TakeExpired(long now, int max, long retryTicks)
    {
        var expired = new List<long>();
        while (expired.Count < max && _schedule.TryPeek(out var id, out var scheduled) && scheduled <= now)
        {
            _schedule.Dequeue();
            if (!_leases.TryGetValue(id, out var lease) || lease.Scheduled != scheduled)
                continue; // stale item: the lease was revoked, and possibly granted again

            if (lease.Deadline > now)
            {
                Schedule(id, lease, lease.Deadline);
                continue;
            }

            lease.IsExpired = true;
            expired.Add(id);
            Schedule(id, lease, now + retryTicks);
        }

        return expired;
    }

    /// <summary>Whether <see cref="TakeExpired"/> has returned this lease since this member last became the leader.</summary>
    public bool HasExpired(long id) => IsRunning && _leases.TryGetValue(id, out var lease) && lease.IsExpired;

    private void Start(long id, Lease lease, long now)
    {
        (lease.IsExpired, lease.IsRenewed) = (false, false);
        lease.Deadline = rules.DeadlineAfterElection(lease.Deadline, DeadlineAfter(lease.TtlMs, now));
        Schedule(id, lease, lease.Deadline);
    }

    private long DeadlineAfter(long ms, long now) => now + rules.PartialTicks + ((ms + tickMs - 1) / tickMs);

    private long RemainingMs(Lease lease, long now) => Math.Max(0, lease.Deadline - now - rules.PartialTicks) * tickMs;

    private void Schedule(long id, Lease lease, long tick)
    {
        lease.Scheduled = tick;
        _schedule.Enqueue(id, tick);
    }

    /// <summary>
    /// Rebuilds the schedule when most of its items belong to revoked leases. Those items would otherwise remain until their deadlines, and
    /// a client that repeatedly grants and revokes long-lived leases could exhaust memory.
    /// </summary>
    private void RemoveOutdated()
    {
        if (_schedule.Count <= (2 * _leases.Count) + OutdatedMax)
            return;

        _schedule.Clear();
        foreach (var (id, lease) in _leases)
            _schedule.Enqueue(id, lease.Scheduled);
    }

    private sealed class Lease(long ttlSeconds, LogIndex grantedBy)
    {
        public long TtlSeconds => ttlSeconds;

        public long TtlMs => Math.Max(1, ttlSeconds) * MsPerSecond;

        /// <summary>An index at or after that of the grant.</summary>
        public LogIndex GrantedBy { get; set; } = grantedBy;

        /// <summary>The tick at which the lease expires unless it is renewed.</summary>
        public long Deadline { get; set; }

        /// <summary>The tick for which the lease is currently scheduled. Schedule items with any other tick are stale.</summary>
        public long Scheduled { get; set; }

        /// <summary>Whether the lease has expired and is being revoked. If so, it can no longer be renewed.</summary>
        public bool IsExpired { get; set; }

        /// <summary>Whether this member has renewed the lease since it last became the leader.</summary>
        public bool IsRenewed { get; set; }
    }
}
