// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Lineage;

/// <summary>The answers of <see cref="StartRule"/> other than "yes", in the order in which it looks for them.</summary>
internal enum Obstacle
{
    /// <summary>Another cluster has taken over. No object is created.</summary>
    Replaced,

    /// <summary>Retained volumes would take the place of <c>spec.bootstrap</c>. No pod starts.</summary>
    ExistingData,

    /// <summary>The PVCs name a cluster, but its files are gone. The pods run, but no new cluster forms.</summary>
    EmptyVolumes,

    /// <summary>The volumes are those of a promoted cluster. No pod starts until an agent has found no successor.</summary>
    Unchecked,

    /// <summary>The volumes rejected writes when last seen. The client Service waits until the members have confirmed that.</summary>
    Unconfirmed,

    /// <summary>A store has backups of an earlier cluster with this name. The pods run, but no empty cluster forms.</summary>
    EarlierBackups,

    /// <summary>A store has been unable to say whether it has such backups.</summary>
    StoreUnreadable,

    /// <summary>A store has not answered yet.</summary>
    StoreUnchecked,
}

/// <summary>The reason why a cluster must not start, with the actions that a person can take.</summary>
internal sealed record StartObstacle(Obstacle Kind, string Message, IReadOnlyList<ClusterAction> Actions)
{
    public const string Replaced = nameof(Obstacle.Replaced);
    public const string ExistingData = nameof(Obstacle.ExistingData);
    public const string EmptyVolumes = nameof(Obstacle.EmptyVolumes);
    public const string EarlierBackups = nameof(Obstacle.EarlierBackups);
    public const string StoreUnreadable = nameof(Obstacle.StoreUnreadable);

    /// <summary>The reason in the status. The two checks of retained volumes are about existing data too.</summary>
    public string Reason => Kind is Obstacle.Unchecked or Obstacle.Unconfirmed ? ExistingData : Kind.ToString();
}
