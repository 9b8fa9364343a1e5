// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.InPlace;

/// <summary>Counts the writes that lead from an earlier state to that of the running cluster.</summary>
internal static class LaterWrites
{
    /// <summary>Counts those after a state of the running history.</summary>
    public static long Count(StatePosition earlier, PositionResponse live) => Between(earlier, live.Applied);

    /// <summary>Counts those after a state of another history. Returns null unless that history is an ancestor.</summary>
    public static long? Count(StatePosition earlier, ClusterLocation folder, PositionResponse live)
    {
        var history = live.History ?? new();
        var count = Between(new() { Revision = history.FirstRevision }, live.Applied);
        foreach (var ancestor in history.Ancestors)
        {
            var fork = ancestor.Fork ?? new();
            if (Ancestor.From(ancestor).MayBeIn(folder, id: null))
                return count + Between(earlier, fork);

            count += Between(new() { Revision = ancestor.FirstRevision }, fork);
        }

        return null;
    }

    /// <summary>Each write has a revision and a log entry. A raise skips revisions, and some entries are no writes.</summary>
    private static long Between(StatePosition first, StatePosition last)
    {
        var revisions = last.Revision - first.Revision;
        var entries = (long)last.LogIndex - (long)first.LogIndex;
        return Math.Max(0, Math.Min(revisions, entries));
    }
}
