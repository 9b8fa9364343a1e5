// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.Node.Applying;
using Raft.Protocol.V1;

namespace Raft.Node;

/// <summary>Determines the log position that corresponds to a store's data.</summary>
public static class AppliedPosition
{
    /// <summary>Returns the exact position of a view. The node's status can be older or newer than the view.</summary>
    public static StatePosition GetPosition(this StoreView view)
    {
        var last = AppliedRecord.Read(view).Last;
        return new StatePosition
        {
            Term = last.Term.Value,
            LogIndex = last.Index.Value,
            Revision = view.Revision,
            CompactRevision = view.CompactedRevision,
            ClockUnixMs = view.ClockUnixMs,
        };
    }

    /// <summary>Returns the voters and learners at the position of a view.</summary>
    public static Consensus.Configuration GetConfiguration(this StoreView view) => AppliedRecord.Read(view).Configuration;
}
