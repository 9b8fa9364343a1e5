// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>
/// Applies the revisions of a source to its standby, and carries out the promotions that users request there. The agent retries after all
/// failures and runs until it is stopped. All its state is in the standby, and it never changes a cluster that is not one.
/// </summary>
/// <param name="Source">Client ports of the source.</param>
/// <param name="Standby">Client ports of the standby.</param>
public sealed record FollowTask(MemberAccess Source, MemberAccess Standby) : AgentTask
{
    /// <summary>The beginning of the problem that the agent reports before its certificate expires.</summary>
    public const string ExpiryWarning = "the agent's certificate for the source expires at ";

    /// <inheritdoc cref="MirrorTask.SourceUserDirectory"/>
    public string? SourceUserDirectory { get; init; }
}

/// <summary>Initializes the first member of a standby from its source. Succeeds without a change if it already has this identity.</summary>
/// <param name="Follow">The task that takes over afterwards.</param>
/// <param name="Member">The peer port of the uninitialized member.</param>
/// <param name="ScratchDirectory">Holds the revisions that the source writes during the import.</param>
public sealed record ImportTask(FollowTask Follow, MemberAccess Member, ulong ClusterId, ulong MemberId, string ScratchDirectory)
    : AgentTask
{
    /// <summary>The user that gets the root role if the source enables authentication.</summary>
    public string? RootUser { get; init; }
}

/// <summary>
/// Asks the former source of a promoted cluster whether it has taken over in turn; see <see cref="AgentResult.IsReplaced"/>. Fails if
/// something listens at its endpoints, but cannot be read.
/// </summary>
/// <param name="ClusterId">ID of the promoted cluster.</param>
public sealed record SuccessorTask(FollowTask Follow, ulong ClusterId) : AgentTask;

/// <summary>Watches the endpoints of the source after a forced promotion, and sets <see cref="AgentStatus.IsOldSourceWritable"/>.</summary>
/// <param name="ClusterId">The promoted cluster. The endpoints may lead to it by now.</param>
public sealed record OldSourceTask(FollowTask Follow, ulong ClusterId) : AgentTask;
