// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.KubernetesClient;

namespace Raft.Operator.Effects.Observation;

/// <summary>Determines whether a persistent volume is permanently lost.</summary>
internal sealed class VolumeLossReader(IKubernetesClient kubernetes)
{
    /// <summary>
    /// Suffixes of the node labels that tie a volume to one machine. Zone labels are excluded, because nodes can be added to a zone.
    /// </summary>
    private static readonly string[] MachineLabels = ["/hostname", "/node", "/nodename", "/nodeid"];

    /// <summary>Returns the evidence that the volume is lost, or null if there is none.</summary>
    public async Task<string?> ReadAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            var volume = await kubernetes.ApiClient.CoreV1.ReadPersistentVolumeAsync(name, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            if (FindMachine(volume) is not { Values: [var machine] } requirement)
                return null;
            // Select by label, because the host name of a node can differ from the name of its Node object.
            var nodes = await kubernetes.ApiClient.CoreV1.ListNodeAsync(
                labelSelector: $"{requirement.Key}={machine}", cancellationToken: cancellationToken).ConfigureAwait(false);
            return nodes.Items.Count == 0 ? $"its volume is local to node {machine}, which no longer exists" : null;
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.NotFound)
        {
            return $"its persistent volume {name} no longer exists";
        }
        catch (HttpOperationException error) when (error.Response.StatusCode == HttpStatusCode.Forbidden)
        {
            return null;
        }
    }

    /// <summary>Returns the requirement that ties a volume to one machine, or null if there is none.</summary>
    public static V1NodeSelectorRequirement? FindMachine(V1PersistentVolume volume) =>
        volume.Spec.NodeAffinity?.Required?.NodeSelectorTerms is [{ MatchExpressions: { } requirements }]
            ? requirements.FirstOrDefault(requirement => requirement.OperatorProperty == "In"
                && MachineLabels.Any(ending => requirement.Key.EndsWith(ending, StringComparison.Ordinal)))
            : null;
}
