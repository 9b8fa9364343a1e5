// SPDX-License-Identifier: Apache-2.0

using k8s.Models;

namespace Raft.Operator.Planning.Observation;

/// <summary>The pod properties that the planner uses.</summary>
internal sealed record PodView
{
    public required int Ordinal { get; init; }

    public required string Name { get; init; }

    public required string Uid { get; init; }

    /// <summary>Hash of the template from which the pod was created.</summary>
    public string? TemplateHash { get; init; }

    /// <inheritdoc cref="Labels.RestartedAt"/>
    public string? RestartedAt { get; init; }

    /// <inheritdoc cref="Labels.FencedClusterIds"/>
    public string? FencedClusterIds { get; init; }

    public string? Image { get; init; }

    /// <summary>The certificate Secrets that the pod mounts, or null without TLS.</summary>
    public (string Server, string Peer)? Secrets { get; init; }

    public string? Ip { get; init; }

    /// <summary>The node that the pod is scheduled on, or null if the pod is unscheduled.</summary>
    public string? Node { get; init; }

    /// <summary>Whether the node does not exist or is not ready; null if unknown.</summary>
    public bool? NodeLost { get; init; }

    /// <summary>How long the pod stays on a lost node before Kubernetes evicts it, or null if it stays indefinitely.</summary>
    public TimeSpan? OutageToleration { get; init; }

    public bool Ready { get; init; }

    public DateTimeOffset? ReadyChangedAt { get; init; }

    public DateTimeOffset CreatedAt { get; init; }

    /// <summary>The time at which the pod's termination grace period ends, or null if the pod is not being deleted.</summary>
    public DateTimeOffset? DeletionTimestamp { get; init; }

    /// <summary>Why the pod is not running, for example <c>ImagePullBackOff</c>, or null if Kubernetes reports no problem.</summary>
    public string? Problem { get; init; }

    /// <summary>The cause and the remedy of a problem; see <see cref="PodTrouble"/>.</summary>
    public string? Explanation { get; init; }

    /// <inheritdoc cref="PodTrouble.IsKeptOffByCordon"/>
    public bool IsKeptOffByCordon { get; init; }

    /// <summary>Whether the container was killed for its memory, and has not started successfully since then.</summary>
    public bool IsOutOfMemory { get; init; }

    /// <inheritdoc cref="PodTrouble.HasFailingImage"/>
    public bool HasFailingImage { get; init; }

    /// <summary>The container's most recent exit code, or null if it has never terminated.</summary>
    public int? ExitCode { get; init; }

    /// <summary>The container's restart count.</summary>
    public int Restarts { get; init; }

    /// <inheritdoc cref="Labels.Replace"/>
    public bool ReplacementRequested { get; init; }

    /// <summary>Whether the pod has the annotation <see cref="Labels.DoNotDisrupt"/>, with any value.</summary>
    public bool HasDisruptionChoice { get; init; }

    /// <summary>UID of the RaftCluster for which the pod was created.</summary>
    public string? ClusterUid { get; init; }

    /// <summary>Whether Velero is still to copy the files of the volume. It can do so only into this pod.</summary>
    public bool IsRestoringFiles { get; init; }

    public bool Terminating => DeletionTimestamp is not null;

    /// <summary>Creates the view of a pod. Returns null if the pod does not belong to this cluster.</summary>
    public static PodView? From(V1Pod pod, ClusterNames names)
    {
        if (names.PodOrdinal(pod.Metadata.Name) is not { } ordinal)
            return null;
        var container = pod.Status?.ContainerStatuses?.FirstOrDefault(container => container.Name == ClusterNames.Container);
        var ready = pod.Status?.Conditions?.FirstOrDefault(condition => condition.Type == "Ready");
        return new PodView
        {
            Ordinal = ordinal,
            Name = pod.Metadata.Name,
            Uid = pod.Metadata.Uid,
            TemplateHash = pod.GetAnnotation(Labels.TemplateHash),
            RestartedAt = pod.GetAnnotation(Labels.RestartedAt),
            FencedClusterIds = pod.GetAnnotation(Labels.FencedClusterIds),
            Image = pod.Spec?.Containers?.FirstOrDefault(container => container.Name == ClusterNames.Container)?.Image,
            Secrets = Objects.PodTemplateBuilder.FindSecrets(pod.Spec),
            Ip = pod.Status?.PodIP,
            Node = pod.Spec?.NodeName,
            OutageToleration = pod.Spec?.Tolerations?.FirstOrDefault(ToleratesOutage) is not { } toleration ? TimeSpan.Zero
                : toleration.TolerationSeconds is { } seconds ? TimeSpan.FromSeconds(Math.Min(seconds, int.MaxValue))
                : null,
            Ready = ready?.Status == "True",
            ReadyChangedAt = Utc(ready?.LastTransitionTime),
            CreatedAt = Utc(pod.Metadata.CreationTimestamp) ?? default,
            DeletionTimestamp = Utc(pod.Metadata.DeletionTimestamp),
            Problem = ProblemOf(pod),
            Explanation = PodTrouble.Describe(pod, container, ProblemOf(pod)),
            IsKeptOffByCordon = PodTrouble.IsKeptOffByCordon(pod),
            IsOutOfMemory = PodTrouble.FindCrash(container)?.Reason == PodTrouble.OutOfMemory,
            HasFailingImage = PodTrouble.HasFailingImage(container),
            ExitCode = (container?.State?.Terminated ?? container?.LastState?.Terminated)?.ExitCode,
            Restarts = container?.RestartCount ?? 0,
            ReplacementRequested = pod.GetAnnotation(Labels.Replace) == "true",
            HasDisruptionChoice = pod.GetAnnotation(Labels.DoNotDisrupt) is not null,
            ClusterUid = pod.GetLabel(Labels.ClusterUid),
            IsRestoringFiles = pod.Spec?.InitContainers?.Any(init => IsFileRestore(init) && !HasCompleted(pod, init)) == true,
        };
    }

    /// <summary>Whether Velero has added an init container. Its name was restic-wait before Velero 1.10.</summary>
    public static bool IsFileRestore(V1Container init) => init.Name is "restore-wait" or "restic-wait";

    public static bool ToleratesOutage(V1Toleration toleration) =>
        toleration is { Key: null or "" or "node.kubernetes.io/unreachable", Effect: null or "" or "NoExecute" };

    public static DateTimeOffset? Utc(DateTime? time) =>
        time is { } known ? new DateTimeOffset(DateTime.SpecifyKind(known, DateTimeKind.Utc)) : null;

    private static bool HasCompleted(V1Pod pod, V1Container init) =>
        pod.Status?.InitContainerStatuses?.Any(status => status.Name == init.Name && status.State?.Terminated?.ExitCode == 0) == true;

    private static string? ProblemOf(V1Pod pod)
    {
        if (pod.Status?.Phase is "Failed" or "Succeeded")
            return pod.Status.Reason ?? pod.Status.Phase;
        if (PodTrouble.ListContainers(pod).FirstOrDefault(PodTrouble.HasFailed)?.State is { } failed)
            return failed.Waiting?.Reason ?? failed.Terminated.Reason ?? "Terminated";

        return pod.Status?.Conditions?.FirstOrDefault(condition => condition is { Type: "PodScheduled", Status: "False" })?.Reason;
    }
}
