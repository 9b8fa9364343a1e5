// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>Finds the latest request to restart all members: <c>spec.restartAt</c> or <c>kubectl rollout restart</c>.</summary>
internal static class RestartRequest
{
    /// <summary>Returns the annotation value for the latest restart request that is due, or null if there is none.</summary>
    public static string? FindLatest(RaftCluster cluster, ClusterObservation observation, DateTimeOffset now)
    {
        var scheduled = cluster.Spec.RestartAt is { } time && now >= Utc(time)
            ? Utc(time).ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture)
            : null;
        var specified = AnnotationIn(cluster.Spec.PodAnnotations);
        var requested = AnnotationIn(observation.StatefulSet?.Spec?.Template?.Metadata?.Annotations);
        // Check the pods too: a recreated StatefulSet loses the annotation, but its pods keep it.
        return observation.Pods.Select(pod => pod.RestartedAt).Append(scheduled).Append(specified).Append(requested)
            .Where(request => request is not null).MaxBy(TimeOf);
    }

    /// <summary>Returns the time until the scheduled restart, or null if no restart is pending.</summary>
    public static TimeSpan? TimeUntil(RaftCluster cluster, DateTimeOffset now) =>
        cluster.Spec.RestartAt is { } time && Utc(time) > now ? Utc(time) - now : null;

    private static string? AnnotationIn(IDictionary<string, string>? annotations) =>
        annotations?.TryGetValue(Labels.RestartedAt, out var time) == true ? time : null;

    private static DateTimeOffset TimeOf(string? request) =>
        DateTimeOffset.TryParse(request, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time) ? time : default;

    private static DateTimeOffset Utc(DateTime time) => new(DateTime.SpecifyKind(time, DateTimeKind.Utc));
}
