// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Enforces a command's <see cref="Command.CostLimit"/> when the command is applied. The proposer has checked the cost against its own
/// data, but log entries applied since that check can add any number of keys to a range or a lease. All members make the same decision,
/// regardless of the layout of their files and the progress of their compactions.
/// </summary>
public static class CostRecheck
{
    /// <summary>The additional cost that the leader accepts, because members always differ slightly in their files and caches.</summary>
    private const long LeaderToleranceKeys = 10_000;

    /// <summary>
    /// Whether the error is a rejection by this check. The command had no effect. The proposer can catch up with the leader, check the cost
    /// again and retry.
    /// </summary>
    public static bool HasRejected(Command command, StoreError? error) =>
        error is not null && command.CostLimit is { } limit
        && (error == StoreError.CostCheckOutdated || error == StoreError.TooManyKeys(limit.Keys));

    /// <summary>Whether the leader must check the cost of this command again if it has been forwarded.</summary>
    public static bool NeedsLeaderCheck(Command command) => HasRangeCostLimit(command);

    internal static StoreError? RunOnLeader(Command command, IStateReader reader, long compacted) =>
        CostEstimate.Exceeds(command, reader, compacted, command.CostLimit.Keys + LeaderToleranceKeys)
            ? StoreError.TooManyKeysOnLeader
            : null;

    internal static StoreError? Run(Command command, IStateReader reader, in StoreState state) =>
        command.CostLimit is { } limit ? Check(command, reader, state, limit.Keys) : null;

    /// <summary>
    /// Whether the check itself would read more than the given number of keys from the history. It reads the history only for ranges.
    /// </summary>
    internal static bool IsExpensive(Command command, IStateReader reader, in StoreState state, int keysMax) =>
        HasRangeCostLimit(command)
        && Check(command, reader, state, keysMax) is { } error && error != StoreError.CostCheckOutdated;

    private static bool HasRangeCostLimit(Command command) =>
        command.CostLimit is not null && (command.Txn is { } txn ? RequestShape.ScansRange(txn) : command.DeleteRange is not null);

    private static StoreError? Check(Command command, IStateReader reader, in StoreState state, int keysMax) =>
        command.CostLimit.CheckedRevision == state.Revision
            ? null
            : CostEstimate.CheckReplicated(command, reader, state.CompactedRevision, keysMax, command.CostLimit.CheckedRevision);
}
