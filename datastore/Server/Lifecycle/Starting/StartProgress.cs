// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Server.Settings;

namespace Raft.Server.Lifecycle.Starting;

/// <summary>
/// Tracks a member from its start until it has caught up. Until then, its data, users and permissions can be weeks old, because a crash
/// returns the store to its last flush. <c>StartGate</c> decides which calls each phase admits.
/// </summary>
/// <param name="isFull">Whether the member's volume is full.</param>
internal sealed class StartProgress(
    Node.Node node, RestoreCompletion restore, Func<bool> isFull, ServerOptions options, TimeProvider time, ILogger logger)
{
    private const int ElectionTimeoutsMin = 3;

    /// <summary>A volume that is full only for a moment, for example during a merge of files, has space again sooner.</summary>
    private static readonly TimeSpan StuckDelayMin = TimeSpan.FromSeconds(15);

    private readonly TimeSpan _stuckDelay = new[] { StuckDelayMin, ElectionTimeoutsMin * options.ElectionTimeout }.Max();
    private readonly AccessChangeScan _accessChanges = new(node);
    private volatile Published _published = new(StartPhase.CatchingUp);

    /// <summary>The applied index at the previous check.</summary>
    private LogIndex _applied;

    /// <summary>The last check at which the member was able to apply entries, or had applied some.</summary>
    private long _workedAt = time.GetTimestamp();

    /// <summary>Whether the log has once had all entries that a leader had committed.</summary>
    private bool _hasReceivedMissedEntries;

    public StartPhase Phase => _published.Phase;

    public bool IsCatchingUp => Phase == StartPhase.CatchingUp;

    public bool HasCaughtUp => Phase == StartPhase.CaughtUp;

    /// <summary>Completes when the phase differs from the given one.</summary>
    public Task WaitForChangeAsync(StartPhase known, CancellationToken cancellation)
    {
        var published = _published;
        return published.Phase == known ? published.Replaced.Task.WaitAsync(cancellation) : Task.CompletedTask;
    }

    /// <summary>Updates the phase until the member has caught up.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            var catchingUp = CatchUpAsync(stop);
            while (!catchingUp.IsCompleted)
            {
                Publish(await AssessAsync().WaitAsync(stop));
                await catchingUp.WaitAsync(options.HeartbeatInterval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stop.ThrowIfCancellationRequested();
            }

            await catchingUp;
            Publish(StartPhase.CaughtUp);
        }
        catch (RequestRejectedException)
        {
            // The node has stopped.
        }
    }

    private async Task CatchUpAsync(CancellationToken stop)
    {
        await node.CatchUpAsync();
        await restore.CompleteAsync(stop);
    }

    private async Task<StartPhase> AssessAsync()
    {
        var status = node.Status;
        var consensus = status.Consensus;
        var hasLeader = consensus.Leader != MemberId.None;

        // A new leader's commit index lags, but an entry of its term follows all entries that earlier leaders have committed.
        _hasReceivedMissedEntries |= hasLeader && consensus.Last.Term == consensus.Term && consensus.Commit >= consensus.ClusterCommit;
        if (!IsStuck(status))
            return StartPhase.CatchingUp;

        // A new member that has applied nothing would serve an empty store, in which authentication is off.
        if (consensus.Applied == LogIndex.Zero || await _accessChanges.HasUnappliedChangeAsync())
            return StartPhase.StuckWithOutdatedAccess;
        if (_hasReceivedMissedEntries && (status.IsHalted || !restore.IsPending))
            return StartPhase.Stuck;

        // A full volume can keep a change of access out of the log. If the other members work, no repair needs this one.
        return hasLeader ? StartPhase.StuckWithOutdatedAccess : StartPhase.StuckAlone;
    }

    private bool IsStuck(NodeStatus status)
    {
        var cannotApply = status.IsHalted || isFull();
        if (!cannotApply || status.Consensus.Applied != _applied)
            _workedAt = time.GetTimestamp();
        _applied = status.Consensus.Applied;
        return time.GetElapsedTime(_workedAt) >= _stuckDelay;
    }

    private void Publish(StartPhase phase)
    {
        var previous = _published;
        if (phase == previous.Phase)
            return;

        _published = new(phase);
        previous.Replaced.SetResult();
        if (phase == StartPhase.Stuck)
            logger.ServingOldState(node.Store.Revision);
        else if (phase is StartPhase.StuckAlone or StartPhase.StuckWithOutdatedAccess)
            logger.CannotCheckPermissions();
    }

    private sealed record Published(StartPhase Phase)
    {
        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
