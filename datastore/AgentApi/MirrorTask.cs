// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

/// <summary>
/// Copies a running etcd cluster into an empty cluster and follows its changes. The agent retries after all failures and runs until it is
/// stopped. Its position is stored in the target, so it can be restarted at any time; after the cutover, it never writes again.
/// </summary>
/// <param name="Source">Client ports of the etcd cluster.</param>
/// <param name="Target">Client ports of the new cluster.</param>
public sealed record MirrorTask(MemberAccess Source, MemberAccess Target) : AgentTask
{
    /// <summary>
    /// A mounted Secret with the keys <c>username</c> and <c>password</c>, or null if the source does not require a password.
    /// </summary>
    public string? SourceUserDirectory { get; init; }

    /// <summary>The prefix of the keys to copy. If null or empty, all keys are copied.</summary>
    public string? Prefix { get; init; }

    /// <summary>
    /// Whether to stop at the source's current revision and complete the migration. The operator requests the cutover by restarting the
    /// agent with this value, so the agent does not need an endpoint for commands.
    /// </summary>
    public bool Cutover { get; init; }

    /// <summary>Whether the source stays in use, so that the cutover does not wait for its writers to stop.</summary>
    public bool IsCopy { get; init; }

    /// <summary>Whether the user has yet to say if the target requires a login. A new mirror of a protected source then waits.</summary>
    public bool? IsAuthenticationUndecided { get; init; }
}
