// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Api;

/// <summary>Values of <see cref="RaftClusterStatus.Phase"/>. The phase is informational; automation should use the conditions.</summary>
public static class Phases
{
    /// <summary>The operator is creating the Kubernetes objects and bootstrapping the cluster.</summary>
    public const string Creating = "Creating";

    /// <summary>The cluster matches its spec.</summary>
    public const string Running = "Running";

    /// <summary>The operator is adding or removing members.</summary>
    public const string Scaling = "Scaling";

    /// <summary>A rolling update is in progress.</summary>
    public const string Updating = "Updating";

    /// <summary>The operator is replacing a member.</summary>
    public const string Healing = "Healing";

    /// <summary>The cluster serves no writes, because it is being restored in place.</summary>
    public const string Restoring = "Restoring";

    /// <summary>The operator is moving the members to other volumes.</summary>
    public const string Moving = "Moving";

    /// <summary>The pods are stopped because <c>spec.hibernated</c> is true.</summary>
    public const string Hibernated = "Hibernated";

    /// <summary>The members of a parked cluster are starting.</summary>
    public const string Waking = "Waking";

    /// <summary>The cluster accepts requests, but fewer members are healthy than desired.</summary>
    public const string Degraded = "Degraded";

    /// <summary>The cluster cannot accept writes because it has lost its quorum.</summary>
    public const string QuorumLost = "QuorumLost";

    /// <summary>The operator makes no changes because <c>spec.paused</c> is true.</summary>
    public const string Paused = "Paused";

    /// <summary>The operator makes no changes because the spec is invalid.</summary>
    public const string Invalid = "Invalid";

    /// <summary>The resource is being deleted.</summary>
    public const string Deleting = "Deleting";
}
