// SPDX-License-Identifier: Apache-2.0

namespace Raft.AgentApi;

public enum MirrorState
{
    Copying,
    Following,
    Completed,
}

/// <remarks>An agent that starts after the cutover does not report revisions, and warns only about authentication.</remarks>
public sealed record MirrorProgress(MirrorState State)
{
    public const int UsersMax = 20;

    public long SourceRevision { get; init; }

    /// <summary>The source revision up to which all changes have been applied, or 0 during the copy.</summary>
    public long AppliedRevision { get; init; }

    /// <summary>The number of source revisions that were too large for one transaction.</summary>
    public long SplitRevisions { get; init; }

    /// <summary>The first <see cref="UsersMax"/> users that the cutover has copied. Their passwords must be set again.</summary>
    public IReadOnlyList<string> UsersWithoutPassword { get; init; } = [];

    /// <summary>The reason why the cutover waits. Afterwards, data that it did not copy, and the need to enable authentication.</summary>
    public string? Warning { get; init; }
}
