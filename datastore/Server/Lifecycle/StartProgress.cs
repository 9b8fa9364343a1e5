// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Server.Options;

namespace Raft.Server.Lifecycle;

/// <summary>
/// Tracks a member from its start until it has caught up. Until then, its data, users and permissions can be weeks old, because a crash
/// returns the store to its last flush. <c>StartGate</c> decides which calls each phase admits.
/// </summary>
/// <param name="isFull">Whether the member's volume is full.</param>
internal sealed class StartProgress(Node.Node node, Func<bool> isFull, ServerOptions options, TimeProvider time, ILogger logger)
{
    private const int ElectionTimeoutsMin = 3;

    /// <summary>An ordinary start of a whole cluster ends sooner, even with slow name servers.</summary>
    private static readonly TimeSpan SurvivorDelayMin = TimeSpan.FromSeconds(15);

    private readonly TimeSpan _survivorDelay = new[] { SurvivorDelayMin, ElectionTimeoutsMin * options.ElectionTimeout }.Max();
    private readonly AccessChangeScan _accessChanges = new(node);
    private volatile Published _published = new(new(StartPhase.CatchingUp));

    /// <summary>The applied index at the previous check.</summary>
    private LogIndex _applied;

    /// <summary>The last check at which the member was able to apply entries, or had applied some.</summary>
    private long _workedAt = time.GetTimestamp();

    /// <summary>Whether the log has once had all entries that a leader had committed.</summary>
    private bool _hasReceivedMissedEntries;

    public StartState State => _published.State;

    public bool HasCaughtUp => State.Phase == StartPhase.CaughtUp;

    /// <summary>Completes when the state differs from the given one.</summary>
    public Task WaitForChangeAsync(StartState known, CancellationToken cancellation)
    {
        var published = _published;
        return published.State == known ? published.Replaced.Task.WaitAsync(cancellation) : Task.CompletedTask;
    }

    /// <summary>Updates the state until the member has caught up.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            var catchingUp = node.CatchUpAsync();
            while (!catchingUp.IsCompleted)
            {
                Publish(await AssessAsync().WaitAsync(stop));
                await catchingUp.WaitAsync(options.HeartbeatInterval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stop.ThrowIfCancellationRequested();
            }

            await catchingUp;
            Publish(new(StartPhase.CaughtUp));
        }
        catch (RequestRejectedException)
        {
            // The node has stopped.
        }
    }

    private async Task<StartState> AssessAsync()
    {
        var status = node.Status;
        var hasLeader = status.Consensus.Leader != MemberId.None;
        _hasReceivedMissedEntries |= hasLeader && status.Consensus.Commit >= status.Consensus.ClusterCommit;
        var phase = FindPhase(status);
        if (phase == StartPhase.CatchingUp)
            return new(phase);

        // A full volume can keep a change of access out of the log. The other members work, so no recovery needs this one.
        if (phase == StartPhase.Stuck && hasLeader && !_hasReceivedMissedEntries)
            return new(phase, MayHaveOutdatedAccess: true);
        return new(phase, await _accessChanges.HasUnappliedChangeAsync());
    }

    private StartPhase FindPhase(NodeStatus status)
    {
        var consensus = status.Consensus;
        var cannotApply = status.IsHalted || isFull();
        if (!cannotApply || consensus.Applied != _applied)
            _workedAt = time.GetTimestamp();
        _applied = consensus.Applied;

        // A new member that has received nothing would serve an empty store, in which authentication is off.
        if (consensus.Applied == LogIndex.Zero)
            return StartPhase.CatchingUp;
        if (time.GetElapsedTime(_workedAt) >= _survivorDelay)
            return StartPhase.Stuck;

        var leaderless = consensus.TicksWithoutLeader * options.HeartbeatInterval;
        var hasReplayed = consensus.Applied >= consensus.Commit;
        return leaderless >= _survivorDelay && hasReplayed ? StartPhase.Survivor : StartPhase.CatchingUp;
    }

    private void Publish(StartState state)
    {
        var previous = _published;
        if (state == previous.State)
            return;

        _published = new(state);
        previous.Replaced.SetResult();
        if (state.Phase is not (StartPhase.Survivor or StartPhase.Stuck))
            return;

        var cause = state.Phase == StartPhase.Survivor ? "it has not reached a leader" : "its store is damaged or its volume is full";
        if (state.MayHaveOutdatedAccess)
            logger.CannotCheckPermissions(cause);
        else
            logger.ServingOldState(cause, node.Store.Revision);
    }

    private sealed record Published(StartState State)
    {
        public TaskCompletionSource Replaced { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
