// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Observation;

/// <summary>The objects of a restore or a migration. The operator reads them only while the restore or migration is in progress.</summary>
internal sealed record BootstrapView
{
    public static readonly BootstrapView None = new();

    /// <summary>The agent image, or null if the operator was installed without backup support.</summary>
    public AgentImage? Image { get; init; }

    /// <summary>The RaftBackup that <c>spec.bootstrap.backup.name</c> refers to.</summary>
    public RaftBackup? Backup { get; init; }

    public RaftBackupStore? Store { get; init; }

    public AgentJobView? Job { get; init; }

    public AgentDeploymentView? Mirror { get; init; }

    /// <summary>The agent of a standby.</summary>
    public AgentDeploymentView? FollowAgent { get; init; }

    /// <summary>That agent's report about the former source, after a forced promotion.</summary>
    public AgentStatus? OldSource { get; init; }

    /// <summary>The progress of the running Job or mirror, or null if the agent did not respond.</summary>
    public AgentStatus? Progress { get; init; }

    /// <summary>Whether authentication is enabled, and the operator lacks the root role.</summary>
    public bool IsAccessDenied { get; init; }
}
