// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>Base type of tasks, results and status reports.</summary>
public abstract record AgentMessage
{
    /// <summary>The protocol version of this release. A receiver rejects all other versions.</summary>
    public const int CurrentVersion = 1;

    public int Version { get; init; } = CurrentVersion;
}
