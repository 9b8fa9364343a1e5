// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s;
using k8s.Models;
using Raft.Consensus;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>The contents of a volume.</summary>
internal sealed class Disk
{
    public ClusterId? Cluster { get; set; }
    public MemberId? Member { get; set; }
    public ulong Applied { get; set; }

    /// <summary>The unique numbers of the writes in the log, whether or not they were acknowledged.</summary>
    public ImmutableList<int> Writes { get; set; } = [];

    public ulong LastLogTerm { get; set; }

    /// <summary>The first entry of a log is its configuration.</summary>
    public ulong LastLogIndex => LastLogTerm == 0 ? 0 : (ulong)Writes.Count + 1;

    /// <summary>Whether the volume is local to a node that no longer exists.</summary>
    public bool NodeDeleted { get; set; }

    /// <summary>The code that a server exits with when it starts on this volume, or 0 if it starts successfully.</summary>
    public int ExitCode { get; set; }

    public bool IsFull { get; set; }

    /// <summary>The ailment of the member that runs on this volume.</summary>
    public Ailment Ailment { get; set; }

    /// <summary>Differs from 0 if the data is corrupt. A new member copies it from the leader.</summary>
    public int Variant { get; set; }

    /// <summary>Whether no node accepts a pod with this volume.</summary>
    public bool IsUnschedulable { get; set; }
}

internal sealed class Claim(int ordinal, string uid, ResourceQuantity size)
{
    public int Ordinal => ordinal;
    public string Uid => uid;
    public Disk Disk { get; init; } = new();
    public ResourceQuantity Size { get; set; } = size;
    public string? Class { get; init; }

    public long Bytes => ClaimSettings.BytesOf(Size);

    /// <summary>Whether an earlier RaftCluster has left the volume, which then may be larger than the spec requires.</summary>
    public bool WasRetained { get; set; }

    public string? Zone { get; set; }

    /// <summary>Whether the class exists.</summary>
    public bool CanBind => Class != "missing";

    /// <summary>The <see cref="Labels.StorageClass"/> annotation.</summary>
    public string? GivenClass { get; set; }

    /// <summary>The <see cref="Labels.StorageBytes"/> annotation.</summary>
    public long? GivenBytes { get; set; }

    public StandbyRecord? Standby { get; set; }

    public SourceRecord? Source { get; set; }

    public ReplacementRecord? ReplacedBy { get; set; }

    public DateTimeOffset? ApprovedAt { get; set; }

    /// <summary>Set only where the age matters, because a volume that is as new as its pod has rules of its own.</summary>
    public DateTimeOffset? CreatedAt { get; set; }

    public void Annotate(IDictionary<string, string?> annotations)
    {
        ApprovedAt = annotations.TryGetValue(Labels.ApproveStart, out var time) ? SourceRecord.ParseTime(time) : ApprovedAt;
        Source = annotations.TryGetValue(Labels.Source, out var source) ? SourceRecord.Parse(source) : Source;
        Standby = annotations.TryGetValue(Labels.Standby, out var record) ? StandbyRecord.Parse(record) : Standby;
        GivenClass = annotations.TryGetValue(Labels.StorageClass, out var name) ? name : GivenClass;
        GivenBytes = annotations.TryGetValue(Labels.StorageBytes, out var bytes) ? long.Parse(bytes!, null) : GivenBytes;
    }

    public bool Terminating { get; set; }
    public string? ClusterUid { get; set; } = TestResources.ClusterUid;
    public string? OwnerUid { get; set; }

    public bool Retained { get; set; }

    /// <summary>The <see cref="Labels.ClusterId"/> annotation.</summary>
    public ClusterId? ClusterId { get; set; }

    /// <summary>The <see cref="Labels.MemberId"/> annotation.</summary>
    public MemberId? MemberId { get; set; }

    /// <summary>The <see cref="Labels.Joining"/> annotation.</summary>
    public bool Joining { get; set; }

    public string? Verification { get; set; }
}

internal sealed class Pod(int ordinal, string uid, V1PodTemplateSpec template, DateTimeOffset createdAt)
{
    public int Ordinal => ordinal;
    public string Uid => uid;
    public string Hash { get; } = TemplateHash.Of(template)!;
    public string? RestartedAt { get; } = template.Metadata.Annotations.TryGetValue(Labels.RestartedAt, out var time) ? time : null;

    /// <summary>The value of the server's <c>--fenced-cluster-ids</c>, which the kubelet resolves from an annotation.</summary>
    public string? FencedClusterIds { get; } = template.Metadata.Annotations
        .Where(annotation => template.Spec.Containers[0].Env.Any(variable => variable.Name == "RAFT_FENCED_CLUSTER_IDS"
            && variable.ValueFrom.FieldRef.FieldPath == $"metadata.annotations['{annotation.Key}']"))
        .Select(annotation => annotation.Value).SingleOrDefault();

    public bool IsFenced => FencedClusterIds?.Split(',').Contains(Claim?.Disk.Cluster.ToString()) == true;
    public string Image => template.Spec.Containers[0].Image;

    public bool LacksImage { get; set; }

    /// <summary>Whether the image exists.</summary>
    public bool CanStart => !LacksImage && !Image.Contains("bad", StringComparison.Ordinal);

    /// <summary>The cluster version at which the image starts a cluster, and the highest one that it supports.</summary>
    public (int Oldest, int Latest) ClusterVersions => ImageName.VersionOf(Image)?.Split('@')[0] switch
    {
        "ancient" => (2, 8),
        "0.8.0" => (2, 9),
        "0.9.0" or "previous" => (9, 10),
        "new" => (10, 11),
        _ => (10, 10),
    };

    public DateTimeOffset CreatedAt { get; } = createdAt;
    public V1PodTemplateSpec Template => template;

    public WorkerNode? Node { get; set; }

    public Claim? Claim { get; set; }
    public int StartsInTicks { get; set; } = 2;
    public bool Ready { get; set; }
    public DateTimeOffset ReadyChangedAt { get; set; } = createdAt;
    public DateTimeOffset? DeletionTimestamp { get; set; }
    public DateTimeOffset? DrainedAt { get; set; }

    public bool NodeLost { get; set; }

    /// <summary>Set if the operator can also see the outage on the Node object.</summary>
    public DateTimeOffset? NodeDownSince { get; set; }

    public bool ReplacementRequested { get; set; }
    public string ClusterUid { get; set; } = TestResources.ClusterUid;

    /// <summary>Whether Velero's init container waits for the files of the volume.</summary>
    public bool IsRestoringFiles { get; set; }

    public int ExitCode => Claim?.Disk.ExitCode ?? 0;
    public bool Scheduled => Claim is not null;
    public bool Running =>
        Scheduled && CanStart && ExitCode == 0 && StartsInTicks <= 0 && DeletionTimestamp is null && !NodeLost && !IsRestoringFiles;
}

/// <summary>Simulates the StatefulSet controller, PVC protection and the kubelets.</summary>
internal sealed class Kubernetes(Random random, ClusterNames names)
{
    private int _uids;

    public DateTimeOffset Now { get; set; } = TestResources.Start;
    public PodScheduler Scheduler { get; } = new(random, names);

    public V1StatefulSet? StatefulSet { get; set; }
    public SortedDictionary<int, Pod> Pods { get; } = [];
    public SortedDictionary<int, Claim> Claims { get; } = [];
    public List<IKubernetesObject<V1ObjectMeta>> Objects { get; } = [];

    /// <summary>Whether pods remain unscheduled, because no volume is available for their PVCs.</summary>
    public bool LacksVolumes { get; set; }

    /// <summary>A quota on pods. The controller then creates the last pod first, which is the worst order.</summary>
    public int? PodsMax { get; set; }

    /// <summary>Removes the objects that the cluster does not own.</summary>
    public void RemoveForeignObjects() => Objects.RemoveAll(existing => existing.Metadata.OwnerReferences is null);

    public int Replicas => StatefulSet?.Spec.Replicas ?? Pods.Count;

    public string NextUid() => $"uid-{++_uids}";

    public void Tick()
    {
        foreach (var (ordinal, pod) in Pods.ToList())
        {
            if (pod.DeletionTimestamp is { } deletion && !pod.NodeLost && Now >= deletion)
                Pods.Remove(ordinal);
        }

        foreach (var (ordinal, claim) in Claims.ToList())
        {
            if (claim.Terminating && Pods.Values.All(pod => pod.Claim != claim))
                Claims.Remove(ordinal);
        }

        if (StatefulSet is { } statefulSet)
            RunController(statefulSet);
        foreach (var pod in Pods.Values.OrderBy(pod => pod.CreatedAt))
        {
            // A pod whose PVC was deleted remains pending. The controller creates a new PVC only with a new pod.
            if (pod is { Claim: null, DeletionTimestamp: null } && !LacksVolumes
                && Claims.GetValueOrDefault(pod.Ordinal)?.Disk.IsUnschedulable != true
                && Claims.TryGetValue(pod.Ordinal, out var claim) && claim is { Terminating: false, CanBind: true, Disk.NodeDeleted: false })
            {
                Scheduler.Schedule(pod, claim, Pods.Values);
            }

            if (pod.Scheduled && pod.StartsInTicks > 0)
                pod.StartsInTicks--;
        }
    }

    private void RunController(V1StatefulSet statefulSet)
    {
        foreach (var ordinal in Enumerable.Range(0, Replicas).OrderBy(ordinal => PodsMax is null ? ordinal : -ordinal))
        {
            if (Pods.ContainsKey(ordinal) || Pods.Count >= PodsMax || random.Next(4) == 0)
                continue;
            if (!Claims.ContainsKey(ordinal))
            {
                var name = StatefulSetBuilder.StorageClass(statefulSet) ?? "standard";
                Claims[ordinal] = new Claim(ordinal, NextUid(), StatefulSetBuilder.ClaimSize(statefulSet)!) { Class = name };
                Claims[ordinal].Annotate(StatefulSetBuilder.FindClaimTemplate(statefulSet)!.Metadata.Annotations);
            }

            Pods[ordinal] = new Pod(ordinal, NextUid(), statefulSet.Spec.Template, Now);
        }

        foreach (var pod in Pods.Values.Where(pod => pod.Ordinal >= Replicas))
            Delete(pod);
    }

    public void Delete(Pod pod, bool force = false)
    {
        if (force)
            Pods.Remove(pod.Ordinal);
        else
            pod.DeletionTimestamp ??= Now + TimeSpan.FromSeconds(2);
        SetReady(pod, false);
    }

    /// <summary>Deletes a pod if the disruption budget allows it. Its maximum counts from the StatefulSet's replicas.</summary>
    public bool TryEvict(Pod pod)
    {
        var budget = Objects.OfType<V1PodDisruptionBudget>().SingleOrDefault()?.Spec;
        var needed = budget is null ? 0
            : budget.MinAvailable is { } least ? int.Parse(least.Value, null)
            : Replicas - int.Parse(budget.MaxUnavailable.Value, null);
        if (pod.Ready && Pods.Values.Count(other => other.Ready) <= needed)
            return false;
        Delete(pod);
        return true;
    }

    public void SetReady(Pod pod, bool ready)
    {
        if (pod.Ready == ready)
            return;
        pod.Ready = ready;
        pod.ReadyChangedAt = Now;
    }

    public PodView View(Pod pod) => new()
    {
        Ordinal = pod.Ordinal,
        Name = names.Pod(pod.Ordinal),
        Uid = pod.Uid,
        TemplateHash = pod.Hash,
        RestartedAt = pod.RestartedAt,
        FencedClusterIds = pod.FencedClusterIds,
        Image = pod.Image,
        Secrets = Planning.Objects.PodTemplateBuilder.FindSecrets(pod.Template.Spec),
        Ip = pod.Running ? "10.0.0.1" : null,
        Node = pod.Node?.Name,
        NodeLost = pod.DeletionTimestamp is null ? null : pod.NodeLost,
        Ready = pod.Ready,
        ReadyChangedAt = pod.ReadyChangedAt,
        CreatedAt = pod.CreatedAt,
        DeletionTimestamp = pod.DeletionTimestamp,
        Problem = !pod.Scheduled ? "Unschedulable"
            : !pod.CanStart && pod.StartsInTicks <= 0 ? "ImagePullBackOff"
            : pod.ExitCode != 0 ? "CrashLoopBackOff"
            : null,
        Explanation = !pod.Scheduled ? "Unschedulable; add a node"
            : !pod.CanStart ? "ImagePullBackOff; correct spec.version"
            : pod.Claim!.Disk.IsFull ? PodTrouble.FullVolume
            : null,
        ReplacementRequested = pod.ReplacementRequested,
        HasFailingImage = pod is { Scheduled: true, CanStart: false, StartsInTicks: <= 0 },
        ExitCode = pod.ExitCode == 0 ? null : pod.ExitCode,
        Restarts = pod.ExitCode == 0 ? 0 : (int)(Now - pod.ReadyChangedAt).TotalSeconds / 10,
        ClusterUid = pod.ClusterUid,
        IsRestoringFiles = pod.IsRestoringFiles,
    };

    public VolumeView View(Claim claim) => new()
    {
        Ordinal = claim.Ordinal,
        Name = names.Claim(claim.Ordinal),
        Uid = claim.Uid,
        ClusterUid = claim.ClusterUid,
        MemberId = claim.MemberId,
        ClusterId = claim.ClusterId,
        Retained = claim.Retained,
        Loss = claim.Disk.NodeDeleted ? "its node no longer exists" : null,
        Verification = claim.Verification,
        Joining = claim.Joining,
        Standby = claim.Standby,
        Source = claim.Source,
        ReplacedBy = claim.ReplacedBy,
        ApprovedAt = claim.ApprovedAt,
        CreatedAt = claim.CreatedAt,
        Requested = claim.Size,
        Capacity = claim.CanBind ? claim.Size : null,
        StorageClass = claim.Class,
        GivenClass = claim.GivenClass,
        GivenBytes = claim.GivenBytes,
        Terminating = claim.Terminating,
        OwnerUid = claim.OwnerUid,
        Expandable = true,
    };
}
