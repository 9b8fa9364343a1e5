// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;
using Operation = Raft.Protocol.V1.Command.OperationOneofCase;
using StandbyAction = Raft.Protocol.V1.StandbyChange.ActionOneofCase;

namespace Raft.KeyValue.Requests;

/// <summary>The component that executes an operation.</summary>
public enum AppliedBy
{
    Store,

    /// <summary>The store's table of users and roles.</summary>
    Auth,

    /// <summary>The operation concerns the members themselves, so it never reaches the store.</summary>
    Node,
}

/// <summary>The states in which a cluster refuses an operation.</summary>
public enum RefusedOn
{
    None,

    /// <summary>A frozen source refuses it. A standby does not, because the agent copies users and roles with ordinary requests.</summary>
    Frozen,

    /// <summary>Both a standby and a frozen source refuse it.</summary>
    NotServing,
}

/// <summary>The effect that an operation can have on keys and leases.</summary>
public enum DataChange
{
    /// <summary>The operation administers the cluster, and is small. The limits on writes do not apply to it.</summary>
    None,

    /// <summary>The operation leads to free space, so a full store or volume accepts it.</summary>
    Deletes,
    Adds,
}

/// <summary>The work for applying an operation.</summary>
public enum OperationCost
{
    Small,

    /// <summary>The operation can visit many keys, so <see cref="WriteFootprint"/> must be able to measure it.</summary>
    Measured,

    /// <summary>The operation is not measured, and never runs in the event loop.</summary>
    Large,
}

/// <summary>The properties of an operation that do not depend on its keys. <see cref="RequestShape"/> refines them for a command.</summary>
/// <param name="ChangesAccess">Whether the operation changes users, roles or the authentication switch.</param>
/// <param name="OnLearner">Whether a learner may propose the operation.</param>
public readonly record struct OperationTraits(
    AppliedBy AppliedBy, RefusedOn RefusedOn, DataChange Data, OperationCost Cost, bool ChangesAccess, bool OnLearner)
{
#pragma warning disable CS8524 // Without a discard arm, a missing operation fails the build. Unnamed values cannot occur.
    public static OperationTraits Of(Command command) => command.OperationCase switch
    {
        Operation.Put or Operation.Txn =>
            new(AppliedBy.Store, RefusedOn.NotServing, DataChange.Adds, OperationCost.Measured, ChangesAccess: false, OnLearner: false),
        Operation.DeleteRange or Operation.LeaseRevoke =>
            new(AppliedBy.Store, RefusedOn.NotServing, DataChange.Deletes, OperationCost.Measured, ChangesAccess: false, OnLearner: false),
        Operation.LeaseGrant =>
            new(AppliedBy.Store, RefusedOn.NotServing, DataChange.Adds, OperationCost.Small, ChangesAccess: false, OnLearner: false),
        Operation.RaiseRevision or Operation.OpenSession =>
            new(AppliedBy.Store, RefusedOn.NotServing, DataChange.None, OperationCost.Small, ChangesAccess: false, OnLearner: false),
        Operation.Compact or Operation.Downgrade or Operation.KeepAliveSession or Operation.CloseSession =>
            new(AppliedBy.Store, RefusedOn.None, DataChange.None, OperationCost.Small, ChangesAccess: false, OnLearner: false),
        Operation.Alarm =>
            new(AppliedBy.Store, RefusedOn.None, DataChange.None, OperationCost.Small, ChangesAccess: false, OnLearner: true),

        // A new quota counts its keys.
        Operation.SetQuota =>
            new(AppliedBy.Store, RefusedOn.None, DataChange.None, OperationCost.Large, ChangesAccess: false, OnLearner: false),
        Operation.Standby => Of(command.Standby.ActionCase),

        Operation.AuthEnable or Operation.AuthDisable
            or Operation.AuthUserAdd or Operation.AuthUserDelete or Operation.AuthUserChangePassword
            or Operation.AuthUserGrantRole or Operation.AuthUserRevokeRole
            or Operation.AuthRoleAdd or Operation.AuthRoleDelete
            or Operation.AuthRoleGrantPermission or Operation.AuthRoleRevokePermission =>
            new(AppliedBy.Auth, RefusedOn.Frozen, DataChange.None, OperationCost.Small, ChangesAccess: true, OnLearner: false),
        Operation.GrantToken =>
            new(AppliedBy.Auth, RefusedOn.None, DataChange.None, OperationCost.Small, ChangesAccess: false, OnLearner: false),

        Operation.MemberAttributes =>
            new(AppliedBy.Node, RefusedOn.None, DataChange.None, OperationCost.Small, ChangesAccess: false, OnLearner: true),
        Operation.MemberUpdate or Operation.RaiseClusterVersion or Operation.BeginHistory =>
            new(AppliedBy.Node, RefusedOn.None, DataChange.None, OperationCost.Small, ChangesAccess: false, OnLearner: false),

        // The node stops at an operation of a newer version.
        Operation.None =>
            new(AppliedBy.Node, RefusedOn.None, DataChange.None, OperationCost.Small, ChangesAccess: false, OnLearner: false),
    };

    private static OperationTraits Of(StandbyAction action) => action switch
    {
        StandbyAction.Changes =>
            new(AppliedBy.Store, RefusedOn.None, DataChange.Adds, OperationCost.Measured, ChangesAccess: false, OnLearner: false),
        StandbyAction.Passwords =>
            new(AppliedBy.Store, RefusedOn.None, DataChange.None, OperationCost.Small, ChangesAccess: true, OnLearner: false),
        StandbyAction.Report or StandbyAction.Phase or StandbyAction.ForceAtRevision or StandbyAction.Freeze or StandbyAction.Release
            or StandbyAction.BeginStop or StandbyAction.Skip or StandbyAction.None =>
            new(AppliedBy.Store, RefusedOn.None, DataChange.None, OperationCost.Small, ChangesAccess: false, OnLearner: false),
    };
#pragma warning restore CS8524
}
