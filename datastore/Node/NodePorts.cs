// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Node.Ports;

namespace Raft.Node;

/// <summary>The external dependencies of a node.</summary>
/// <param name="Log">The durable log.</param>
/// <param name="State">The store that holds the replicated data.</param>
/// <param name="Peers">Sends messages to the other members.</param>
/// <param name="Forwarder">Forwards requests to the leader.</param>
/// <param name="Wake">
/// Called from any thread when the node has new input. The owner must then call <see cref="Node.RunIteration"/>. The argument says whether
/// the calling thread may wait for the disk.
/// </param>
/// <param name="RunInBackground">
/// Runs expensive work on the store outside the event loop. Close the store only after the work has completed.
/// </param>
/// <param name="Failed">Called once by the event loop after an unrecoverable error. The owner must stop the process.</param>
public sealed record NodePorts(
    IWriteAheadLog Log,
    IStateStore State,
    IPeers Peers,
    IForwarder Forwarder,
    Action<bool> Wake,
    Action<Action> RunInBackground,
    Action<Exception> Failed)
{
    /// <summary>
    /// Called by the event loop after this member has applied its own removal from the cluster, possibly more than once. If the removal was
    /// applied before startup, the <see cref="Node"/> constructor invokes this callback.
    /// </summary>
    public Action Removed { get; init; } = static () => { };

    /// <summary>The compacted part of the log. Without it, a member that needs a compacted entry always gets a snapshot.</summary>
    public ISpareLog? SpareLog { get; init; }

    /// <summary>Called from any thread if a part of the spare log cannot be read. The member continues without that part.</summary>
    public Action<Exception> SpareLogLost { get; init; } = static _ => { };

    /// <summary>Called from any thread with a problem that the administrator should know of, although the member continues.</summary>
    public Action<string> Warn { get; init; } = static _ => { };

    /// <summary>
    /// Called by the event loop when a revocation that this member has proposed by itself has deleted keys. The arguments are the lease,
    /// its keys, and whether it has expired. Otherwise, the keys are a further batch of a large lease.
    /// </summary>
    public Action<long, RevokedKeys, bool> LeaseRevoked { get; init; } = static (_, _, _) => { };

    /// <summary>
    /// Runs a long read of the store outside the event loop, at the same time as other background work. The read often calls its argument,
    /// which can pause it, or throw <see cref="OperationCanceledException"/> if the member stops.
    /// </summary>
    public Action<Action<Action>> RunScan { get; init; } = static scan => scan(static () => { });

    /// <summary>Gets the duration of a step of history compaction, and calls back from any thread when the next one may run.</summary>
    public Action<TimeSpan, Action> PauseCompaction { get; init; } = static (_, resume) => resume();

    /// <summary>Whether an error means that the store is damaged. The node then halts the store, but keeps running.</summary>
    public Func<Exception, bool> IsDamage { get; init; } = static _ => false;

    /// <summary>Called with the cluster version by the <see cref="Node"/> constructor, and by the event loop after each rise.</summary>
    public Action<uint> ClusterVersionApplied { get; init; } = static _ => { };
}
