// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Net;
using System.Text.Json;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Finds out with a dry run whether Kubernetes would accept a member's next pod.</summary>
internal sealed class PodTrial(IKubernetes kubernetes, TimeProvider time) : IClusterState
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(8);

    /// <summary>
    /// Refusals that say nothing about the real pod: the operator lacks the permission, a webhook does not support dry runs, or a quota
    /// still counts the pod that would be deleted.
    /// </summary>
    private static readonly string[] Inconclusive = ["cannot create resource", "does not support dry run", "exceeded quota"];

    private readonly ConcurrentDictionary<string, Result> _results = new(StringComparer.Ordinal);

    /// <summary>Returns the cause of the rejection. Returns null if none is known, or if no restart is due.</summary>
    public async Task<string?> FindRejectionAsync(RaftCluster cluster, ClusterObservation observation, CancellationToken cancellationToken)
    {
        var (set, now) = (observation.StatefulSet, time.GetUtcNow());
        var hash = TemplateHash.Of(set?.Spec?.Template);
        var mayRestart = RecordedProgress.Of(cluster) is { HasMoveBegun: true } or { AwaitsFreeNode: true };
        if (set is null || observation.Pods.LastOrDefault(pod => mayRestart || pod.TemplateHash != hash || pod.ReplacementRequested)
            is not { } next)
        {
            Forget(cluster);
            return null;
        }

        if (!_results.TryGetValue(cluster.Uid(), out var result) || result.Template != hash || now - result.At >= Lifetime)
        {
            var rejection = await TryAsync(cluster, set, next.Ordinal, cancellationToken).ConfigureAwait(false);
            _results[cluster.Uid()] = result = new(hash, now, rejection);
        }

        return result.Rejection;
    }

    /// <summary>Keeps a rejected template from replacing an accepted one, because an evicted pod could not return.</summary>
    /// <exception cref="StepRejectedException">The StatefulSet must keep its template.</exception>
    public async Task CheckUpdateAsync(RaftCluster cluster, V1StatefulSet target, CancellationToken cancellationToken)
    {
        var existing = await kubernetes.AppsV1.ReadNamespacedStatefulSetAsync(
            target.Name(), target.Namespace(), cancellationToken: cancellationToken).ConfigureAwait(false);
        if (TemplateHash.Of(target.Spec.Template) != TemplateHash.Of(existing.Spec.Template)
            && await TryAsync(cluster, existing with { Spec = target.Spec }, 0, cancellationToken).ConfigureAwait(false) is { } cause
            && await TryAsync(cluster, existing, 0, cancellationToken).ConfigureAwait(false) is null)
            throw new StepRejectedException(PodTrouble.DescribeRejection(cause));
    }

    /// <summary>Returns why Kubernetes would reject a pod of this StatefulSet, or null.</summary>
    public Task<string?> TryAsync(RaftCluster cluster, V1StatefulSet set, int ordinal, CancellationToken cancellationToken) =>
        TryAsync(Build(cluster, set, ordinal), cancellationToken);

    public void Forget(RaftCluster cluster) => _results.TryRemove(cluster.Uid(), out _);

    /// <summary>Builds the pod as the StatefulSet controller does.</summary>
    private static V1Pod Build(RaftCluster cluster, V1StatefulSet set, int ordinal)
    {
        var (template, name, claim) = (set.Spec.Template, ClusterNames.Of(cluster).Pod(ordinal), ClusterNames.Of(cluster).Claim(ordinal));
        var data = new V1Volume { Name = ClusterNames.ClaimTemplate, PersistentVolumeClaim = new() { ClaimName = claim } };
        return new()
        {
            Metadata = template.Metadata with
            {
                Name = name,
                NamespaceProperty = set.Namespace(),
                Labels = new Dictionary<string, string>(template.Metadata.Labels) { [PodPlacement.PodNameLabel] = name },
                OwnerReferences = [ObjectBuilder.Owner(cluster, controller: true) with
                {
                    ApiVersion = "apps/v1", Kind = V1StatefulSet.KubeKind, Name = set.Name(), Uid = set.Uid(),
                }],
            },
            Spec = template.Spec with
            {
                Hostname = name,
                Subdomain = set.Spec.ServiceName,
                Volumes = [data, .. template.Spec.Volumes ?? []],
            },
        };
    }

    /// <summary>The name is still taken. The API server checks that last, so a conflict means that the pod is accepted.</summary>
    private async Task<string?> TryAsync(V1Pod pod, CancellationToken cancellationToken)
    {
        try
        {
            await kubernetes.CoreV1.CreateNamespacedPodAsync(pod, pod.Namespace(), dryRun: "All", cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            return null;
        }
        catch (HttpOperationException error)
        {
            return error.Response.StatusCode is HttpStatusCode.BadRequest or HttpStatusCode.Forbidden or HttpStatusCode.UnprocessableEntity
                && ReadMessage(error) is { } message && !Inconclusive.Any(text => message.Contains(text, StringComparison.Ordinal))
                    ? PodTrouble.Shorten(message)
                    : null;
        }
    }

    /// <summary>Returns null if the response comes from a proxy instead of the API server.</summary>
    private static string? ReadMessage(HttpOperationException error)
    {
        try
        {
            return KubernetesJson.Deserialize<V1Status>(error.Response.Content ?? "").Message;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private sealed record Result(string? Template, DateTimeOffset At, string? Rejection);
}
