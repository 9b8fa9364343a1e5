// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Stores;
using Raft.AgentApi;
using Raft.Backup;
using Raft.Client;

namespace Raft.Agent;

/// <summary>Translates the exceptions of stores, members and restores into the failures that the operator understands.</summary>
internal static class AgentFailures
{
    private const int WarningLengthMax = 500;

    public static AgentFailure ToFailure(this Exception error) => error switch
    {
        AgentException agent => new(agent.Reason, error.Message) { ReachableIndex = (long?)agent.ReachableIndex },
        ObjectStoreException store => new(GetReason(store.Reason), error.Message),
        SnapshotException snapshot => new(GetReason(snapshot.Problem), error.Message),
        RpcException rpc when rpc.DescribeConnection() is { } cause =>
            new(GetReason(rpc.StatusCode), $"A request to a member failed with {rpc.StatusCode}: {cause}."),
        RpcException { Status.Detail: "" } rpc =>
            new(GetReason(rpc.StatusCode), $"A request to a member failed with {rpc.StatusCode}; the member may have stopped."),
        RpcException rpc => new(GetReason(rpc.StatusCode), $"A request to a member failed with {rpc.StatusCode}: {rpc.Status.Detail}"),
        _ => new(AgentFailureReason.InternalError, $"{error.GetType().Name}: {error.Message}"),
    };

    /// <summary>Whether the failure affects a single object only: the store is available, and other objects may be readable.</summary>
    public static bool IsUnreadableObject(this Exception error) =>
        error.ToFailure() is { IsDamage: true }
            or { Reason: AgentFailureReason.KeyMissing or AgentFailureReason.VersionTooNew or AgentFailureReason.ColdStorage };

    public static bool IsColdStorage(this Exception error) => error.ToFailure().Reason == AgentFailureReason.ColdStorage;

    /// <summary>Truncates a failure message for use as a warning, so that the result still fits into a termination message.</summary>
    public static string ToWarning(this AgentFailure failure) => failure.Message[..Math.Min(failure.Message.Length, WarningLengthMax)];

    public static bool IsMemberFailure(this Exception error) =>
        error.ToFailure().Reason is AgentFailureReason.MemberUnavailable or AgentFailureReason.MemberRejected;

    private static AgentFailureReason GetReason(StoreFailure failure) => failure switch
    {
        StoreFailure.AccessDenied => AgentFailureReason.AccessDenied,
        StoreFailure.BucketMissing => AgentFailureReason.BucketMissing,
        StoreFailure.ClockSkew => AgentFailureReason.ClockSkew,
        StoreFailure.Full => AgentFailureReason.StoreFull,
        StoreFailure.InvalidSettings => AgentFailureReason.InvalidTask,
        StoreFailure.ObjectMissing => AgentFailureReason.BackupMissing,
        StoreFailure.ColdStorage => AgentFailureReason.ColdStorage,
        StoreFailure.Damaged => AgentFailureReason.BackupDamaged,
        StoreFailure.KeyMissing => AgentFailureReason.KeyMissing,
        StoreFailure.VersionTooNew => AgentFailureReason.VersionTooNew,
        _ => AgentFailureReason.StoreUnreachable,
    };

    private static AgentFailureReason GetReason(SnapshotProblem problem) => problem switch
    {
        SnapshotProblem.VersionTooNew => AgentFailureReason.VersionTooNew,
        SnapshotProblem.InsufficientSpace => AgentFailureReason.InsufficientSpace,
        SnapshotProblem.TargetUnreachable => AgentFailureReason.TargetUnreachable,
        _ => AgentFailureReason.BackupDamaged,
    };

    private static AgentFailureReason GetReason(StatusCode code) =>
        code is StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument or StatusCode.FailedPrecondition
            or StatusCode.Unimplemented
            ? AgentFailureReason.MemberRejected
            : AgentFailureReason.MemberUnavailable;
}
