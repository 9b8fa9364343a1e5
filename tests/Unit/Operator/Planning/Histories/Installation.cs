// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests.Histories;

/// <summary>The meaning of a cluster for its administrator. The operator is never told.</summary>
internal enum Standing
{
    /// <summary>A drill, a new cluster that reuses a name, or one whose start a person has approved.</summary>
    Unrelated,

    /// <summary>The cluster to which the administrator sends the clients.</summary>
    Rightful,
    Standby,
    Superseded,
}

/// <summary>
/// One name of a RaftCluster, with its PVCs and their true history. Times are the numbers of the moves in a history.
/// </summary>
internal sealed class Installation
{
    public Installation(string name, bool isRemote, int replicas, int seed)
    {
        var cluster = TestResources.Cluster(replicas, configure: static spec =>
            (spec.DisruptionBudget.Enabled, spec.Recovery.ProposeAfterSeconds) = (false, 10));
        cluster.Metadata.Name = name;
        Run = new(seed, cluster);
        IsRemote = isRemote;
    }

    public OperatorSimulation Run { get; }

    public string Name => Run.Names.Cluster;

    /// <summary>Whether it is in another Kubernetes cluster, in a namespace with the same name.</summary>
    public bool IsRemote { get; }

    public Standing Standing { get; set; }

    /// <summary>Whether the RaftCluster exists.</summary>
    public bool Exists { get; private set; }

    public bool HasManifest { get; private set; }

    /// <summary>The cluster at the endpoints in its manifest.</summary>
    public Installation? Source { get; set; }

    /// <summary>Whether its agent cannot reach the source, as in a drill.</summary>
    public bool IsCutOff { get; set; }

    /// <summary>The clusters in its namespace in whose place its volumes were promoted, also indirectly, each with the time.</summary>
    public Dictionary<Installation, int> Replaced { get; } = [];

    /// <summary>Whether its volumes were replaced by a cluster that has the name of one in <see cref="Replaced"/>.</summary>
    public bool HasLostFailback { get; set; }

    /// <summary>Whether the operator has seen a freeze under this name, and no cluster with this name has served rightly since.</summary>
    public bool WasFrozen { get; set; }

    /// <summary>The last promotion or freeze that may concern this name, as far as the namespace shows.</summary>
    public int DoubtedAt { get; set; }

    public int PromotedAt { get; set; }

    public int ApprovedAt { get; set; }

    /// <summary>Why the operator cannot know that it is superseded, should no record remain.</summary>
    public BlindSpot BlindSpot { get; set; }

    /// <summary>Whether the administrator has stopped its writes in the current move.</summary>
    public bool WasStopped { get; set; }

    /// <summary>Whether the operator has given it pods in the current move.</summary>
    public bool WasStarted { get; set; }

    public int CoveredUntil => Math.Max(PromotedAt, ApprovedAt);

    public bool HasVolumes => Run.Kubernetes.Claims.Count > 0;

    public bool IsFree => !Exists && !HasVolumes;

    public bool IsParked => Exists && Run.Cluster.Spec.Hibernated == true;

    public bool IsLost => Run.Kubernetes.Pods.Values.Any(pod => pod.NodeLost);

    public bool Runs => Run.Raft.LeaderId is not null;

    public string? Phase => Run.Standby.View?.Status.Phase;

    public bool AcceptsWrites => Runs && Phase is null or StandbyPhases.Promoted;

    public bool HasApprovalAnnotation => Run.Cluster.GetAnnotation(Labels.ApproveStart) is not null;

    public void Apply(BootstrapSpec? bootstrap)
    {
        Run.ChangeSpec(spec => (spec.Bootstrap, spec.Hibernated) = (bootstrap, null));
        (Exists, HasManifest) = (true, true);
        if (bootstrap?.Follow is not null && !HasVolumes)
            (Standing, IsCutOff) = (Standing.Standby, false);
        else if (Standing == Standing.Standby && !HasVolumes)
            Standing = Standing.Unrelated;
    }

    public void Delete(bool withVolumes)
    {
        Run.Reapply();
        (Exists, WasStopped) = (false, true);
        if (!withVolumes)
            return;
        CommandRunner.DeleteVolumes(Run);
        ForgetVolumes();
    }

    public void ForgetVolumes()
    {
        Replaced.Clear();
        HasLostFailback = false;
        PromotedAt = 0;
        ApprovedAt = HasApprovalAnnotation ? ApprovedAt : 0;
    }

    public void SetLost(bool isLost)
    {
        foreach (var pod in Run.Kubernetes.Pods.Values)
            pod.NodeLost = isLost;
        WasStopped |= isLost;
    }

    /// <summary>Deletes the nodes of all members. Only a backup remains, which is older than any freeze.</summary>
    public void LoseVolumesBesideBackup()
    {
        Run.Agent.Backups.Clear();
        Run.Agent.AddBackup($"backup-{Run.Steps.Count}", Run.Cluster.Status.ClusterId!, [-1]);
        SetLost(false);
        Run.Inject(VolumeFault.NodeDeleted, [.. Run.Kubernetes.Pods.Keys]);
        if (Phase == StandbyPhases.Frozen)
            Run.Standby.SetFrozen(false);
        WasStopped = true;
    }

    /// <summary>Creates all objects again as Velero does: with new UIDs and creation times, without a status, and with the pods.</summary>
    public void RestoreObjects(bool waitsForFiles)
    {
        var kubernetes = Run.Kubernetes;
        Run.Cluster.Status = new();
        Run.ChangeSpec(static _ => { });
        Run.Agent.Delete(Run.Agent.Job?.Uid ?? "");
        Run.Standby.DeleteWithOwner();
        Run.Standby.Freeze = Run.Standby.Freeze is { } freeze ? freeze with { CreatedAt = kubernetes.Now } : null;
        foreach (var claim in kubernetes.Claims.Values)
            (claim.ClusterUid, claim.WasRetained, claim.CreatedAt) = ("earlier", true, kubernetes.Now);
        foreach (var pod in kubernetes.Pods.Values.ToList())
        {
            kubernetes.Pods[pod.Ordinal] = new(pod.Ordinal, kubernetes.NextUid(), pod.Template, kubernetes.Now)
            {
                ClusterUid = "earlier",
                IsRestoringFiles = waitsForFiles,
            };
        }
    }

    public override string ToString() => IsRemote ? $"remote {Name}" : Name;
}
