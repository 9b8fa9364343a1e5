// SPDX-License-Identifier: Apache-2.0

using System.Text;
using k8s.Models;

namespace Raft.Operator.Planning.Observation;

/// <summary>Turns the status of a pod that does not run into a cause and a remedy.</summary>
internal static class PodTrouble
{
    public const string RejectionRemedy = "check spec.podSpec, spec.resources and spec.priorityClassName against the namespace's policies";

    public const string ClaimRemedy = "check spec.storage against the namespace's quota and policies";

    /// <summary>The server's exit code for damaged data.</summary>
    public const int DataDamaged = 74;

    public const string OutOfMemory = "OOMKilled";

    public const string FullVolume = "the volume is full; increase spec.storage.size";

    public const string CordonedNode = "it waits for its cordoned node, which has its volume; uncordon that node, or replace the member";

    private const int DetailLengthMax = 400;

    /// <summary>The kubelet keeps this many bytes of the log's end, and cuts the first line if necessary.</summary>
    private const int LogEndBytesMax = 2048;

    private const string Rejection = "Kubernetes would reject the next pod, so no healthy member restarts: ";

    public static string DescribeRejection(string cause) => $"{Rejection}{cause}; {RejectionRemedy}";

    /// <summary>Whether the error of a step comes from <see cref="DescribeRejection"/>.</summary>
    public static bool IsRejection(string? error) => error?.StartsWith(Rejection, StringComparison.Ordinal) == true;

    /// <summary>Returns null if the pod is ready or starts normally.</summary>
    public static string? Describe(V1Pod pod, V1ContainerStatus? container, string? problem)
    {
        if (ListContainers(pod).FirstOrDefault(HasFailed) is { Name: not ClusterNames.Container } added)
        {
            var detail = added.State.Waiting?.Message ?? added.State.Terminated?.Message;
            return $"{problem} of container {added.Name} ({Shorten(detail)}); correct it in spec.podSpec";
        }

        var waiting = container?.State?.Waiting;
        var unscheduled = FindSchedulingFailure(pod);
        return (problem, FindCrash(container)) switch
        {
            _ when IsPullError(problem) =>
                $"{problem} ({Shorten(waiting?.Message)}); correct spec.image, spec.version or spec.imagePullSecrets",
            (_, { Reason: OutOfMemory }) => $"{OutOfMemory}; raise spec.resources.limits.memory, or free memory on the node",
            (_, { } exit) when HasFullVolume(exit) => FullVolume,
            (_, { } exit) =>
                $"{problem ?? "restarting"} after exit code {exit.ExitCode} ({Shorten(LastError(exit.Message) ?? exit.Reason)}); see "
                + $"kubectl logs --previous -n {pod.Namespace()} {pod.Name()}",
            (null, _) => null,
            ("Succeeded" or "Completed", _) => "it has stopped",
            _ when unscheduled?.Message?.Contains("PersistentVolumeClaim", StringComparison.Ordinal) == true =>
                $"{problem} ({Shorten(unscheduled.Message)}); check spec.storage.storageClassName and its provisioner",
            _ when unscheduled?.Message?.Contains("available persistent volumes", StringComparison.Ordinal) == true =>
                $"{problem} ({Shorten(unscheduled.Message)}); create a persistent volume, or empty a released one and remove its claimRef",
            _ when unscheduled is not null =>
                $"{problem} ({Shorten(unscheduled.Message)}); add a node, or correct spec.placement or spec.resources.requests",
            _ => $"{problem} ({Shorten(waiting?.Message ?? pod.Status?.Message)})",
        };
    }

    /// <summary>Whether the scheduler has refused a cordoned node, and no other one for its resources.</summary>
    public static bool IsKeptOffByCordon(V1Pod pod) => FindSchedulingFailure(pod)?.Message is { } message
        && message.Contains("were unschedulable", StringComparison.Ordinal)
        && !message.Contains("Insufficient", StringComparison.Ordinal);

    /// <summary>Whether the server's image cannot be pulled, or crashes for another cause than its memory or its volume.</summary>
    public static bool HasFailingImage(V1ContainerStatus? server) => IsPullError(server?.State?.Waiting?.Reason)
        || (FindCrash(server) is { Reason: not OutOfMemory, ExitCode: not DataDamaged } exit && !HasFullVolume(exit));

    /// <summary>Whether an event of the StatefulSet is about a PVC that Kubernetes has rejected, rather than a pod.</summary>
    public static bool IsClaimRejection(string warning) => warning.Contains("persistentvolumeclaims \"", StringComparison.Ordinal);

    /// <summary>Returns the containers, the server first, without the init containers that have completed.</summary>
    public static IEnumerable<V1ContainerStatus> ListContainers(V1Pod pod) =>
        (pod.Status?.ContainerStatuses ?? []).OrderBy(one => one.Name != ClusterNames.Container)
            .Concat((pod.Status?.InitContainerStatuses ?? []).Where(one => one.State?.Terminated?.ExitCode != 0));

    /// <summary>ContainerCreating and PodInitializing are part of a normal startup.</summary>
    public static bool HasFailed(V1ContainerStatus container) =>
        container.State is { Terminated: not null } or { Waiting.Reason: not (null or "ContainerCreating" or "PodInitializing") };

    /// <summary>Returns the failure of a container that has not started successfully since then.</summary>
    public static V1ContainerStateTerminated? FindCrash(V1ContainerStatus? container) =>
        container is { Ready: false, Started: not true }
        && (container.State?.Terminated ?? container.LastState?.Terminated) is { ExitCode: not 0 } exit
            ? exit
            : null;

    public static string Shorten(string? detail) =>
        string.IsNullOrWhiteSpace(detail) ? "no details" : detail.Length > DetailLengthMax ? $"{detail[..DetailLengthMax]}..." : detail;

    public static bool IsPullError(string? reason) =>
        reason is "ErrImagePull" or "ImagePullBackOff" or "ErrImageNeverPull" or "InvalidImageName";

    private static V1PodCondition? FindSchedulingFailure(V1Pod pod) =>
        pod.Status?.Conditions?.FirstOrDefault(condition => condition is { Type: "PodScheduled", Status: "False" });

    private static bool HasFullVolume(V1ContainerStateTerminated exit) =>
        LastError(exit.Message)?.Contains("No space left", StringComparison.Ordinal) == true;

    /// <summary>The message holds the end of the log. Errors in the settings are printed before logging starts, without a level.</summary>
    private static string? LastError(string? log)
    {
        var lines = WithoutAuditLines(log ?? "");
        string[] levels = [" crit: ", " fail: ", "\"Critical\"", "\"Error\""];
        string[] harmless = [" info: ", " dbug: ", "\"Information\"", "\"Debug\""];
        var plain = lines.TakeLast(3).Where(line => !HasAny(line, harmless)).ToList();
        return lines.LastOrDefault(line => HasAny(line, levels)) ?? (plain.Count > 0 ? string.Join(' ', plain) : null);

        static bool HasAny(string line, string[] marks) => marks.Any(mark => line.Contains(mark, StringComparison.Ordinal));
    }

    /// <summary>Clients choose the keys in audit lines, so these must neither pass for an error nor reach the status.</summary>
    private static string[] WithoutAuditLines(string log)
    {
        var lines = log.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        var mayStartInAuditLine = lines.Any(IsAudit) && lines[0].EndsWith('}') && Encoding.UTF8.GetByteCount(log) >= LogEndBytesMax;
        return [.. lines.Skip(mayStartInAuditLine ? 1 : 0).Where(line => !IsAudit(line))];

        static bool IsAudit(string line) => line.StartsWith("{\"audit\":", StringComparison.Ordinal);
    }
}
