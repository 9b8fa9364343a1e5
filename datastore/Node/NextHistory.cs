// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.Node;

/// <summary>The history that a restore or a recovery begins.</summary>
/// <param name="ClusterId">The new cluster, or 0 for a file from which a cluster is restored later.</param>
public sealed record NextHistory(ulong ClusterId)
{
    /// <summary>The record is in each manifest of a backup, whose size is limited.</summary>
    private const int AncestorsMax = 32;

    /// <summary>The identity and the time of the beginning. Only a member that forms the cluster alone can choose an identity.</summary>
    public (ulong Id, long UnixMs) Start { get; init; }

    /// <summary>Whether the members agree on the identity at their first start.</summary>
    public bool AwaitsId { get; init; }

    /// <summary>The cluster ID and the location of the data, if they are known.</summary>
    public HistoryAncestor? Parent { get; init; }

    /// <summary>Whether the data is that of a survivor, instead of a selected backup.</summary>
    public bool IsRecovery { get; init; }

    /// <param name="earlier">The record in the restored data.</param>
    /// <param name="fork">The position of that data.</param>
    internal HistoryRecord CreateRecord(HistoryRecord earlier, StatePosition fork, long firstRevision)
    {
        // Without a parent, only the record of an exported file is known to describe the data.
        var known = earlier.ClusterId == (Parent?.ClusterId ?? 0) ? earlier : new();
        var ancestors = known.Ancestors.ToList();
        if (Parent is { } parent)
        {
            var described = new HistoryAncestor(parent)
            {
                Id = known.Id,
                BeganUnixMs = known.BeganUnixMs,
                FirstRevision = known.FirstRevision,
                Fork = fork,
            };
            ancestors.Insert(0, described);
        }

        return new()
        {
            ClusterId = ClusterId,
            Id = Start.Id,
            AwaitsId = AwaitsId,
            BeganUnixMs = Start.UnixMs,
            FirstRevision = firstRevision,
            BeganEmpty = IsRecovery && known.BeganEmpty,
            Ancestors = { ancestors.Take(AncestorsMax) },
        };
    }
}
