// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Collections.Immutable;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the causes that appear only in events: rejected pods, and volumes that cannot be created or mounted.</summary>
internal sealed class WarningReader(IKubernetes kubernetes, TimeProvider time) : IClusterState
{
    /// <summary>How long a pod may take before its events are read, and how long the result is reused.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(15);

    private readonly ConcurrentDictionary<string, Reading> _readings = new(StringComparer.Ordinal);

    public async Task<ImmutableDictionary<int, string>> ReadAsync(
        RaftCluster cluster, ClusterObservation observation, CancellationToken cancellationToken)
    {
        var suspect = Enumerable.Range(0, observation.StatefulSetReplicas).Select(ordinal => FindSuspect(observation, ordinal))
            .FirstOrDefault(suspect => suspect is not null);
        if (suspect is null)
        {
            Forget(cluster);
            return ImmutableDictionary<int, string>.Empty;
        }

        var now = time.GetUtcNow();
        if (!_readings.TryGetValue(cluster.Uid(), out var reading) || reading.Suspect != suspect)
            reading = new Reading(suspect, now, Warning: null);
        else if (now - reading.At >= Interval)
            reading = new Reading(suspect, now, await FindWarningAsync(cluster, suspect, cancellationToken).ConfigureAwait(false));
        _readings[cluster.Uid()] = reading;

        // One event explains all pods that the StatefulSet cannot create.
        return Enumerable.Range(0, observation.StatefulSetReplicas)
            .Where(ordinal => reading.Warning is not null && FindSuspect(observation, ordinal) == suspect)
            .ToImmutableDictionary(ordinal => ordinal, _ => reading.Warning!);
    }

    public void Forget(RaftCluster cluster) => _readings.TryRemove(cluster.Uid(), out _);

    private static Suspect? FindSuspect(ClusterObservation observation, int ordinal) =>
        (observation.Pods.FirstOrDefault(pod => pod.Ordinal == ordinal),
            observation.Volumes.FirstOrDefault(pvc => pvc.Ordinal == ordinal)) switch
        {
            (null, _) => new(
                observation.StatefulSet!.Uid(), PodTrouble.RejectionRemedy, TemplateHash.Of(observation.StatefulSet!.Spec.Template)),
            ({ Node: null }, { Capacity: null } volume) =>
                new(volume.Uid, $"check the storage class of PVC {volume.Name} and its provisioner"),
            ({ Node: not null, Ip: null, Problem: null, Terminating: false } pod, _) => new(pod.Uid, "check its volumes and its node"),
            _ => null,
        };

    private async Task<string?> FindWarningAsync(RaftCluster cluster, Suspect suspect, CancellationToken cancellationToken) =>
        await WarningEvents.FindLatestAsync(kubernetes, cluster.Namespace(), suspect.Uid, cancellationToken).ConfigureAwait(false)
            is { } warning ? $"{warning}; {(PodTrouble.IsClaimRejection(warning) ? PodTrouble.ClaimRemedy : suspect.Remedy)}" : null;

    /// <summary>The object whose events may explain why a pod does not run.</summary>
    /// <param name="Template">A warning about an earlier template must not stall its correction.</param>
    private sealed record Suspect(string Uid, string Remedy, string? Template = null);

    private sealed record Reading(Suspect Suspect, DateTimeOffset At, string? Warning);
}
