// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Effects.Members;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Adds what only some situations need, such as the reason why a pod does not start.</summary>
internal sealed class DetailReader(
    NodeReader nodes, WarningReader warnings, PodTrial trial, VolumeTrialReader volumeTrial, CanaryHashes hashes)
{
    public async Task<ClusterObservation> CompleteAsync(
        RaftCluster cluster, ClusterObservation observation, IObjectReader objects, CancellationToken cancellationToken) => observation with
        {
            Nodes = await nodes.ReadAsync(cluster, observation.Pods, cancellationToken).ConfigureAwait(false),
            Warnings = await warnings.ReadAsync(cluster, observation, cancellationToken).ConfigureAwait(false),
            PodRejection = await trial.FindRejectionAsync(cluster, observation, cancellationToken).ConfigureAwait(false),
            VolumeTrial = await volumeTrial.ReadAsync(cluster, cancellationToken).ConfigureAwait(false),
            Comparison = hashes.Read(cluster, observation.Pods),
            ForeignClaims = await ForeignClaimReader.ReadAsync(cluster, observation, objects, cancellationToken).ConfigureAwait(false),
        };
}
