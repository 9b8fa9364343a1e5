// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Planning.InPlace;

/// <summary>Proves that the storage class provides new volumes, because the old ones stay as they are.</summary>
internal static class TrialRule
{
    /// <summary>Returns null if the volumes have been tried, and while the trial runs.</summary>
    public static Step? Decide(ClusterView view, InPlaceStatus restore)
    {
        var (cluster, trial) = (view.Desired.Cluster, view.Observation.VolumeTrial);
        var volumes = InPlaceRequest.TrialFor(cluster);
        if (IsMoving(view))
            return null;
        if (trial.Approval != volumes && End(view) is { } end)
            return end;
        if (volumes is "")
            return null;
        if (trial is { HasPassed: true } && trial.Approval == volumes)
            return new InPlaceStep.RecordInPlace("replacement volumes are available", restore with { TriedVolumes = volumes });
        if (trial is not { PodUid: null, Problem: null })
            return null;

        var claim = StatefulSetBuilder.FindClaimTemplate(view.Observation.StatefulSet!)!;
        var pod = VolumeTrialBuilder.Build(cluster, view.TemplateWith(view.Upgrade.CurrentImage), claim, volumes);
        return view.Deferred.FirstDue(new Step.StartVolumeTrial("trying a new volume before the restore in place", pod));
    }

    /// <summary>Returns why it is not known yet that new volumes are available, as a clause, or null.</summary>
    public static string? DescribeWait(ClusterView view) =>
        IsMoving(view) ? "the members must first finish their move to other volumes"
        : InPlaceRequest.TrialFor(view.Desired.Cluster) is "" ? null
        : view.Observation.VolumeTrial.Problem is { } problem ? $"no replacement volume is available: {problem}"
        : "a pod is trying a replacement volume";

    public static Step.EndVolumeTrial? End(ClusterView view) => view.Observation.VolumeTrial.PodUid is { } uid && !IsMoving(view)
        ? new("deleting the pod that has tried a new volume", uid)
        : null;

    /// <summary>A move decides which volumes new pods get, and has its own trial.</summary>
    private static bool IsMoving(ClusterView view) => view.Move.IsActive || !view.Move.IsTemplateCurrent;
}
