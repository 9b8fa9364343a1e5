// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Standby;

public static class StandbyErrors
{
    public static readonly StoreError Following = new(
        StoreErrorKind.Unavailable, "raftserver: this cluster is a standby; until its promotion, use its source, or serializable reads");

    public static readonly StoreError Frozen = new(
        StoreErrorKind.Unavailable, "raftserver: this cluster is frozen for the promotion of its standby; use that cluster");

    public static readonly StoreError Paused = new(
        StoreErrorKind.Unavailable, "raftserver: this cluster is being restored to an earlier state; try again shortly");

    public static readonly StoreError NotStandby = Precondition("this cluster is not a standby");

    public static readonly StoreError OtherCluster = Precondition("the request is for a cluster with another ID");

    public static readonly StoreError OtherPhase = Precondition("the promotion has been abandoned, or is in another phase");

    public static readonly StoreError Diverged = Precondition("the standby differs from its source; only a forced promotion is possible");

    public static readonly StoreError MissingChanges = Precondition("the standby lacks earlier changes of its source");

    public static readonly StoreError OtherRevision = Precondition("the revision has changed since the approval");

    public static readonly StoreError SourceRuns = Precondition("the source still responds; stop it, or use a planned promotion");

    public static readonly StoreError InvalidChange = new(
        StoreErrorKind.InvalidArgument, "raftserver: the request has no action, or an invalid revision, lease or timeout");

    /// <summary>Returns the error for clients of a cluster in this state, or null if it serves them.</summary>
    public static StoreError? ForClients(StandbyState state) => state switch
    {
        { IsStandby: true } => Following,
        { Pause: not null } => Paused,
        { IsFrozen: true } => Frozen,
        _ => null,
    };

    internal static StoreError FrozenByOther(ulong id) =>
        Precondition(string.Create(CultureInfo.InvariantCulture, $"this cluster is already frozen by the promotion {id:x}"));

    private static StoreError Precondition(string text) => new(StoreErrorKind.FailedPrecondition, $"raftserver: {text}");
}
