// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;

namespace Raft.Agent;

/// <summary>An expected failure of a task. The operator shows the message to the user.</summary>
internal sealed class AgentException(AgentFailureReason reason, string message, Exception? innerException = null)
    : Exception(message, innerException)
{
    public AgentFailureReason Reason => reason;

    /// <summary>The last log index that a replay can reach, if the failure concerns the archive.</summary>
    public ulong? ReachableIndex { get; init; }
}
