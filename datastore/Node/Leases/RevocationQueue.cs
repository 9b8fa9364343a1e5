// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Leases;

namespace Raft.Node.Leases;

/// <summary>
/// Holds the leases that are being revoked in batches (see <see cref="LeaseRevocation"/>), and schedules their batches in round-robin
/// order. All members maintain the queue, so that a new leader can continue the revocations.
/// </summary>
/// <remarks>
/// The leader has at most one batch in flight, and proposes at most one per tick. After a batch that took several ticks, it pauses for as
/// many ticks, so that slower followers keep up. A follower that lags delays its clients' writes.
/// </remarks>
internal sealed class RevocationQueue
{
    private const int PauseTicksMax = 20;

    private readonly List<long> _leases = [];
    private LogIndex _lastBatch;
    private int _pauseTicks;
    private bool _wasLastBatchForExpiry;

    public void Clear() => _leases.Clear();

    public void Apply(LeaseChange change)
    {
        _leases.Remove(change.Id);
        if (change.Lease is { IsRevoking: true })
            _leases.Add(change.Id);
    }

    /// <summary>Stops waiting for a batch from an earlier term, because another leader may have truncated the log.</summary>
    public void Start() => (_lastBatch, _pauseTicks) = (default, 0);

    /// <summary>Returns the lease whose next batch is due, or null. Called once per tick on the leader.</summary>
    public long? Tick(LogIndex applied)
    {
        if (HasBatchInFlight(applied))
            _pauseTicks = Math.Min(_pauseTicks + 1, PauseTicksMax);
        else if (_pauseTicks > 0)
            _pauseTicks--;
        else if (_leases.Count > 0)
            return _leases[0];
        return null;
    }

    /// <summary>Whether expired leases can use the next batch. They alternate with the queued leases, so that neither starves.</summary>
    public bool CanProposeExpiry(LogIndex applied) =>
        !HasBatchInFlight(applied) && _pauseTicks == 0 && !(_wasLastBatchForExpiry && _leases.Count > 0);

    /// <param name="batch">The index of the batch, or 0 if the proposal was rejected.</param>
    public void HandleProposed(LogIndex batch, bool isForExpiry)
    {
        if (batch > _lastBatch)
            (_lastBatch, _wasLastBatchForExpiry) = (batch, isForExpiry);
    }

    private bool HasBatchInFlight(LogIndex applied) => applied < _lastBatch;
}
