// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Backup;
using Raft.Storage;

namespace Raft.Server.Api.Restoring;

/// <summary>The errors of raft.v1.Bootstrap. Callers distinguish them by the status codes that <c>bootstrap.proto</c> lists.</summary>
internal static class BootstrapErrors
{
    public static RpcException Invalid(string problem) => new(new Status(StatusCode.InvalidArgument, problem));

    public static RpcException Precondition(string problem) =>
        new(new Status(StatusCode.FailedPrecondition, $"{problem}; nothing was changed"));

    public static RpcException OtherIdentity(MemberIdentity? identity) => Precondition(
        identity is null
            ? "this member is uninitialized"
            : $"this is already member {identity.MemberId:x} of cluster {identity.ClusterId:x}");

    /// <summary>Returns the status for data that cannot be restored, or null for other errors.</summary>
    public static RpcException? FromRestore(Exception error) =>
        (error as SnapshotException ?? RestoreErrors.FromStorage(error)) is { } failure
            ? new(new Status(GetCode(failure.Problem), failure.Message))
            : null;

    public static void CheckIds(ulong clusterId, ulong memberId)
    {
        if (clusterId == 0 || memberId == 0)
        {
            throw Invalid("cluster_id and member_id must not be 0");
        }
    }

    public static void CheckRevisionBump(long bump)
    {
        if (bump is < 0 or > RestoredState.RevisionBumpMax)
        {
            throw Invalid($"revision_bump must be between 0 and {RestoredState.RevisionBumpMax}, got {bump}");
        }
    }

    private static StatusCode GetCode(SnapshotProblem problem) => problem switch
    {
        SnapshotProblem.VersionTooNew => StatusCode.Unimplemented,
        SnapshotProblem.InsufficientSpace => StatusCode.ResourceExhausted,
        SnapshotProblem.TargetUnreachable => StatusCode.OutOfRange,
        _ => StatusCode.DataLoss,
    };
}
