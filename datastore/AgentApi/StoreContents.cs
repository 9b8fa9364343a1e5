// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>The clusters that have backups in a store.</summary>
/// <param name="Omitted">The number of further clusters, which do not fit into a result.</param>
public sealed record StoreContents(IReadOnlyList<StoredCluster> Clusters, int Omitted)
{
    /// <summary>For each of <see cref="ProbeTask.NewClusters"/>, whether any backup has its name, even an omitted one.</summary>
    public IReadOnlyDictionary<string, bool>? HasBackups { get; init; }
}

/// <summary>The number of a cluster's backups, and the times of the first and the last one.</summary>
public sealed record StoredCluster(ClusterLocation Cluster, int Backups, DateTimeOffset First, DateTimeOffset Last)
{
    /// <summary>The size of all objects in the folder.</summary>
    public long Bytes { get; init; }

    /// <summary>The number of keys in the newest readable backup.</summary>
    public long? Keys { get; init; }

    /// <summary>The revision of that backup.</summary>
    public long? Revision { get; init; }

    /// <summary>The start of the recoverable range.</summary>
    public DateTimeOffset? From { get; init; }

    /// <summary>The end of the recoverable range.</summary>
    public DateTimeOffset? To { get; init; }

    /// <summary>Why a backup cannot be read.</summary>
    public AgentFailureReason? Problem { get; init; }

    /// <summary>Null if it does not fit into the result.</summary>
    public HistoryOutline? Outline { get; init; }
}

/// <summary>The periods and the fork of a history, for a timeline.</summary>
/// <param name="Periods">The times that can be restored, in order.</param>
/// <param name="IsLatest">Whether a restore of the latest state selects this history by itself.</param>
public sealed record HistoryOutline(IReadOnlyList<RestorablePeriod> Periods, bool IsLatest)
{
    /// <summary>The ID of the history that it continues.</summary>
    public string? Parent { get; init; }

    /// <summary>The time of the parent's state from which it continues.</summary>
    public DateTimeOffset? ForkAt { get; init; }
}

public sealed record RestorablePeriod(DateTimeOffset From, DateTimeOffset To);
