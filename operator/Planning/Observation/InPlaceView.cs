// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Observation;

/// <summary>The objects of a restore in place. The operator reads them only while one is open.</summary>
internal sealed record InPlaceView
{
    /// <inheritdoc cref="BootstrapView.Image"/>
    public AgentImage? Image { get; init; }

    /// <summary>The RaftBackup that the request names. It may belong to another cluster.</summary>
    public RaftBackup? Backup { get; init; }

    /// <summary>The Job that previews the target, or saves the current state.</summary>
    public AgentJobView? Job { get; init; }

    /// <summary>The progress of that Job, or null if the agent did not respond.</summary>
    public AgentStatus? Progress { get; init; }

    /// <summary>The RaftClusters that follow this one, as NAMESPACE/NAME.</summary>
    public IReadOnlyList<string> Standbys { get; init; } = [];
}
