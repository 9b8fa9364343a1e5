// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Observation;

/// <summary>The replicated state of a standby or of its frozen source. The operator reads it from the members each time.</summary>
internal sealed record StandbyView(FollowStatus Status)
{
    /// <summary>Whether an agent has reported recently.</summary>
    public bool HasAgent { get; init; }

    /// <summary>Why the agent cannot follow, or cannot complete the promotion, or null.</summary>
    public string? Problem { get; init; }

    /// <summary>Whether the agent has not watched etcd from its freeze to its stop, and therefore does not promote.</summary>
    public bool IsUnwatched { get; init; }

    /// <summary>The source, without a name. Null if the cluster has never been a standby.</summary>
    public SourceRecord? Source { get; init; }

    /// <summary>The standby has all writes of the source up to this time.</summary>
    public DateTimeOffset CurrentAt { get; init; }
}
