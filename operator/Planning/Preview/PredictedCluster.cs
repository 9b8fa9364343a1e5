// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Globalization;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Preview;

/// <summary>Predicts the effects of steps. New pods start and catch up at once, and unhealthy ones stay unhealthy.</summary>
internal sealed class PredictedCluster(RaftCluster cluster, ClusterObservation objects, DateTimeOffset now, long storeBytes)
{
    private readonly ClusterNames _names = ClusterNames.Of(cluster);
    private readonly Dictionary<string, PodView> _pods = objects.Pods.ToDictionary(pod => pod.Name);
    private readonly Dictionary<string, VolumeView> _volumes = objects.Volumes.ToDictionary(volume => volume.Name);

    private readonly Dictionary<string, (MemberId Id, bool IsLearner)> _members = (cluster.Status.Members ?? [])
        .Where(member => member.Id is not null)
        .ToDictionary(member => member.Name, member => (MemberId.Parse(member.Id)!.Value, member.Learner == true));

    private readonly HashSet<string> _drainedPodUids = [];

    private ClusterObservation _objects = objects;
    private string? _leader = cluster.Status.Leader;
    private ulong _lastId;

    public int GetTolerance()
    {
        var voters = _members.Where(member => !member.Value.IsLearner).Select(member => member.Key).ToList();
        return voters.Count(name => _pods.GetValueOrDefault(name) is { Ready: true, Terminating: false }) - Quorum.Size(voters.Count);
    }

    public ClusterObservation Observe()
    {
        if (_objects.StatefulSet is { } statefulSet)
            RunStatefulSet(statefulSet.Spec);
        if (_objects.Pods.IsEmpty && GetTolerance() >= 0) // a cluster that wakes elects a leader
            _leader ??= _members.First(member => !member.Value.IsLearner && _pods.GetValueOrDefault(member.Key)?.Ready == true).Key;
        var members = _members.Select(member => new ListedMember(
            member.Value.Id, _volumes.Values.Any(volume => volume.MemberId == member.Value.Id) ? member.Key : "",
            [_names.PeerUrl(member.Key, cluster.Spec.Tls.Enabled)], member.Value.IsLearner));
        return _objects with
        {
            Pods = [.. _pods.Values],
            Volumes = [.. _volumes.Values],
            Probes = _pods.Values.ToImmutableDictionary(pod => pod.Name, Probe),
            Members = _leader is null ? new MemberList.Unknown("the cluster has no leader") : new MemberList.Known([.. members]),
        };
    }

    /// <summary>Returns false if the effect of the step cannot be predicted.</summary>
    public bool TryApply(Step step)
    {
        switch (step)
        {
            case Step.CreateObject create: Store(create.Target); break;
            case Step.UpdateObject update: Store(update.Target); break;
            case Step.RecreateStatefulSet: _objects = _objects with { StatefulSet = null }; break;
            case Step.ScaleStatefulSet scale: _objects.StatefulSet!.Spec.Replicas = scale.Replicas; break;
            case Step.Hibernate: (_objects.StatefulSet!.Spec.Replicas, _leader) = (0, null); break;
            case Step.PromoteLearner promote: _members[promote.Name] = (promote.MemberId, false); break;
            case Step.DrainMember drain: _drainedPodUids.Add(drain.Pod.Uid); break;
            case Step.RemoveMember remove: _members.Remove(remove.Name); break;
            case Step.MoveLeader move: _leader = move.ToName; break;
            case Step.DeletePod pod: _pods.Remove(pod.Name); break;
            case Step.DeleteVolumeClaim claim: Change(claim.Name, volume => volume with { Terminating = true }); break;
            case Step.RetainVolume retain: Change(retain.Claim, volume => volume with { Retained = true }); break;
            case Step.ResizeVolume resize:
                Change(resize.Name, volume => volume with { Requested = resize.Size, GivenBytes = ClaimSettings.BytesOf(resize.Size) });
                break;
            case Step.DeleteDisruptionBudget:
                _objects = _objects with { Objects = _objects.Objects.RemoveAll(one => one is V1PodDisruptionBudget) };
                break;
            case Step.AddLearner add:
                _members[add.Pod] = (new MemberId(++_lastId), true);
                Change(add.Claim, volume => volume with { Joining = true });
                break;
            case Step.InitializeMember { FormNewCluster: false } start:
                Change(start.Claim, volume => volume with { MemberId = start.MemberId, ClusterId = start.ClusterId, Joining = false });
                _pods[start.Pod] = _pods[start.Pod] with { Ready = true };
                break;
            case Step.AdoptVolumeClaim adopt:
                Change(adopt.Name, volume => volume with { ClusterUid = cluster.Uid(), OwnerUid = adopt.Owned ? cluster.Uid() : null });
                break;
            case Step.UpdateClaimMetadata update when update.Change.Annotations.TryGetValue(Labels.Standby, out var record):
                Change(update.Name, volume => volume with { Standby = StandbyRecord.Parse(record) });
                break;
            case Step.UpdateClaimMetadata update when update.Change.Annotations.TryGetValue(Labels.StorageBytes, out var bytes):
                var (name, size) = (update.Change.Annotations[Labels.StorageClass], long.Parse(bytes!, CultureInfo.InvariantCulture));
                Change(update.Name, volume => volume with { GivenClass = name, GivenBytes = size });
                break;
            case Step.UpdateClaimMetadata update: Change(update.Name, volume => volume with { Metadata = null }); break;
            case Step.RecordHistory history: cluster.SetAnnotation(Labels.History, history.Value); break;
            case Step.StartVolumeTrial:
                _objects = _objects with { VolumeTrial = new("trial", VolumeMove.ApprovalFor(cluster), HasPassed: true) };
                break;
            case Step.EndVolumeTrial: _objects = _objects with { VolumeTrial = new() }; break;
            case Step.ClearMoveApproval: cluster.SetAnnotation(Labels.ApproveMove, null); break;
            case UpgradeStep.VerifyCanary verify:
                var verdict = $"{verify.Canary.Uid} {CanaryVerdict.Agrees}";
                Change(_names.Claim(verify.Canary.Ordinal), volume => volume with { Verification = verdict });
                break;
            case UpgradeStep.CreateUpgradeBackup create:
                create.Backup.Status = new() { CompletedAt = now.UtcDateTime };
                _objects = _objects with { Backups = new([create.Backup], []) };
                break;
            default: return false;
        }

        return true;
    }

    private void Change(string claim, Func<VolumeView, VolumeView> change) => _volumes[claim] = change(_volumes[claim]);

    private void Store(IKubernetesObject<V1ObjectMeta> target)
    {
        var others = _objects.Objects.RemoveAll(one => one.GetType() == target.GetType() && one.Name() == target.Name());
        _objects = target is V1StatefulSet set ? _objects with { StatefulSet = set } : _objects with { Objects = others.Add(target) };
    }

    private void RunStatefulSet(V1StatefulSetSpec spec)
    {
        foreach (var pod in _pods.Values.Where(pod => pod.Terminating || pod.Ordinal >= spec.Replicas).ToList())
            _pods.Remove(pod.Name);
        foreach (var volume in _volumes.Values.Where(one => one.Terminating && !_pods.ContainsKey(_names.Pod(one.Ordinal))).ToList())
            _volumes.Remove(volume.Name);
        for (var ordinal = 0; ordinal < spec.Replicas; ordinal++)
        {
            var (name, claim, template) = (_names.Pod(ordinal), _names.Claim(ordinal), spec.Template.Metadata);
            if (_pods.ContainsKey(name))
                continue;
            _volumes.TryAdd(claim, new() { Ordinal = ordinal, Name = claim, Uid = $"{++_lastId}", ClusterUid = cluster.Uid() });
            var metadata = new V1ObjectMeta { Name = name, Uid = $"{++_lastId}", Annotations = template.Annotations };
            var pod = PodView.From(new() { Metadata = metadata, Spec = spec.Template.Spec }, _names)!;
            _pods[name] = pod with { Ready = _volumes[claim].MemberId is not null, CreatedAt = now, Node = $"node-of-{name}" };
        }
    }

    private MemberProbe Probe(PodView pod)
    {
        var volume = _volumes.GetValueOrDefault(_names.Claim(pod.Ordinal));
        if (volume is not { MemberId: { } id, ClusterId: { } clusterId })
            return pod.Problem is null ? new MemberProbe.Uninitialized() : new MemberProbe.Unreachable(pod.Problem);
        if (!pod.Ready || _leader is null)
            return new MemberProbe.Unreachable("the pod is not ready");

        var version = cluster.Status.ClusterVersion ?? MemberReport.OldestVersion;
        var report = new MemberReport(_members[_leader].Id, Term: 1, CommitIndex: 1, AppliedIndex: 1, StoreBytes: storeBytes);
        report = report with { Standby = cluster.Status.Standby is { } standby ? new(standby) { HasAgent = true } : null };

        // No time passes in a prediction, so a drain is over as soon as it has begun.
        report = report with { DrainingFor = _drainedPodUids.Contains(pod.Uid) ? TimeSpan.MaxValue : null };
        return new MemberProbe.Initialized(clusterId, id, Status: report with { ClusterVersion = version, MaxClusterVersion = version });
    }
}
