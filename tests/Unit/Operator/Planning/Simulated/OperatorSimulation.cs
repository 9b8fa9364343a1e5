// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>
/// Simulates Kubernetes, a Raft cluster, and an operator that plans and executes steps. Steps are subject to the same preconditions as in
/// the real operator.
/// </summary>
internal sealed class OperatorSimulation
{
    private readonly SafetyRules _safety;
    private readonly CacheHistory<PodView> _podCache;
    private readonly CacheHistory<VolumeView> _volumeCache;
    private readonly RecoveryEffects _recovery;
    private PlanBasis? _basis;
    private CanaryComparison? _comparison;
    private VolumeTrialView _trial = new();
    private StepHistory _history = StepHistory.Empty;

    public OperatorSimulation(int seed, RaftCluster cluster)
    {
        Random = new Random(seed);
        Cluster = cluster;
        Desired = new DesiredState(cluster);
        Names = ClusterNames.Of(cluster);
        Kubernetes = new Kubernetes(Random, Names);
        Raft = new RaftGroup(Random, Kubernetes, Names);
        _safety = new SafetyRules(this);
        _recovery = new RecoveryEffects(this);
        Standby = new StandbyAgent(this);
        Agent = new RestoreAgent(Kubernetes, Raft, Standby);
        InPlace = new InPlaceAgent(this);
        _podCache = new CacheHistory<PodView>(Random, () => [.. Kubernetes.Pods.Values.Select(Kubernetes.View)]);
        _volumeCache = new CacheHistory<VolumeView>(Random, () => [.. Kubernetes.Claims.Values.Select(Kubernetes.View)]);
    }

    public Random Random { get; }
    public RaftCluster Cluster { get; private set; }
    public DesiredState Desired { get; private set; }
    public ClusterNames Names { get; }
    public Kubernetes Kubernetes { get; }
    public RaftGroup Raft { get; }

    public RestoreAgent Agent { get; }

    public StandbyAgent Standby { get; }

    public InPlaceAgent InPlace { get; }

    public ImmutableArray<Rule> Rules { get; set; } = Planner.Rules;
    public List<string> Timeline { get; } = [];
    public List<Step> Steps { get; } = [];
    public List<ClusterEvent> Events { get; } = [];
    public List<SecretView> Secrets { get; } = [];

    /// <summary>The other clusters in the namespace.</summary>
    public List<OperatorSimulation> Neighbors { get; } = [];

    /// <summary>Changes the status that the planner has derived. Tests use this to confirm that they detect wrong advice.</summary>
    public Action<RaftClusterStatus>? Distort { get; set; }

    /// <summary>Hides facts from the planner, for the same purpose.</summary>
    public Func<ClusterObservation, ClusterObservation> Hide { get; set; } = static observation => observation;

    /// <summary>The result of the next verification of a canary.</summary>
    public CanaryVerdict Verdict { get; set; }

    public TimeSpan HashDuration { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>Selects the steps that have no effect.</summary>
    public Func<Step, bool> IsBroken { get; set; } = _ => false;

    /// <summary>The error that a broken step returns, or null if it appears to succeed.</summary>
    public string? StepError { get; set; }

    public bool HasTrialPod => _trial.PodUid is not null;

    public int Plans { get; private set; }

    /// <summary>Percentage of requests to running members that fail.</summary>
    public int LostResponses { get; set; }

    /// <summary>
    /// Whether the operator observes pods and volumes through caches, each with its own lag. It always observes members directly.
    /// </summary>
    public bool HasOutdatedCaches { get; set; }

    /// <summary>Changes the spec as a user would.</summary>
    public void ChangeSpec(Action<RaftClusterSpec> change)
    {
        change(Cluster.Spec);
        Cluster.Metadata.Generation++;
        _history = StepHistory.Empty;
        Desired = new DesiredState(Cluster);
        ReuseEqualObjects();
        var spec = Cluster.Spec;
        Log($"spec: replicas={spec.Replicas} version={spec.Version} hold={spec.Updates.Hold} whenScaled={spec.Storage.Retention.WhenScaled}");
        Log($"spec: class={spec.Storage.StorageClassName} size={spec.Storage.Size} hibernated={spec.Hibernated}");
    }

    /// <summary>Replaces existing objects with equal desired objects, so that the planner can skip the slow deep comparison.</summary>
    private void ReuseEqualObjects()
    {
        if (Kubernetes.StatefulSet is { } set && TemplateHash.Of(set.Spec.Template) == TemplateHash.Of(Desired.Template)
            && !set.Spec.Template.Metadata.Annotations.Keys.Any(key => key is Labels.FencedClusterIds or Labels.TemporaryMember))
        {
            set.Spec.Template = Desired.Template;
        }

        foreach (var desired in (IKubernetesObject<V1ObjectMeta>[])[Desired.ServiceAccount, Desired.PeerService, Desired.ClientService])
        {
            var index = Kubernetes.Objects.FindIndex(
                existing => IsSame(existing, desired) && existing.Metadata.OwnerReferences is not null);
            if (index < 0)
                continue;
            desired.Metadata.Uid = Kubernetes.Objects[index].Metadata.Uid;
            Kubernetes.Objects[index] = desired;
        }
    }

    public ClusterObservation Observe(bool live = true)
    {
        var members = IsLost() || Raft.Id?.ToString() != Cluster.Status.ClusterId ? new MemberList.Unknown("timeout") : Raft.List();
        var pods = live ? _podCache.Current : _podCache.Read();
        var volumes = live ? _volumeCache.Current : _volumeCache.Read();
        var asked = pods.Where(pod => !FencingRule.IsDoomed(Cluster.Status, pod, volumes.FirstOrDefault(
            volume => volume.Ordinal == pod.Ordinal)));
        return Hide(new ClusterObservation
        {
            StatefulSet = Kubernetes.StatefulSet,
            Pods = pods,
            Volumes = volumes,
            Probes = asked.ToImmutableDictionary(pod => pod.Name, Probe),
            Members = members,
            Bootstrap = Agent.Observe() with { FollowAgent = Standby.Deployment, OldSource = Standby.OldSource },
            Neighbors =
            [
                .. Neighbors.Select(other => new Neighbor(other.Names.Cluster, other._volumeCache.Current)
                {
                    Carried = SourceRecord.Parse(other.Cluster.Status.Recovery?.Source),
                }),
            ],
            Freeze = Standby.Freeze,
            Outages = Kubernetes.Pods.Values.Where(pod => pod.NodeDownSince is not null)
                .ToImmutableDictionary(pod => pod.Ordinal, pod => new OutageView("node", pod.NodeDownSince)),
            Backups = new([.. Agent.Backups], []) { Stores = [RestoreAgent.Store] },
            InPlace = InPlace.Observe(),
            Objects = [.. Kubernetes.Objects],
            Secrets = [.. Secrets],
            Comparison = Kubernetes.Now - _comparison?.StartedAt >= HashDuration ? _comparison! with { Verdict = Verdict } : _comparison,
            VolumeTrial = RecordedProgress.Of(Cluster).HasMoveBegun || Cluster.Status.RestoreInPlace.IsOpen() ? _trial : new(),
            Warnings = pods.Where(pod => Kubernetes.Claims.GetValueOrDefault(pod.Ordinal)?.CanBind == false)
                .ToImmutableDictionary(pod => pod.Ordinal, _ => "check the storage class")
                .SetItems(Enumerable.Range(0, Kubernetes.Pods.Count >= Kubernetes.PodsMax ? Kubernetes.Replicas : 0)
                    .Except(Kubernetes.Pods.Keys).Select(ordinal => KeyValuePair.Create(ordinal, "exceeded quota"))),
            Nodes = [.. Kubernetes.Scheduler.Nodes.Select(node => node.View())],
            FreshIdentity = new FreshIdentity(new ClusterId((ulong)Random.NextInt64(1, long.MaxValue)), NextMemberId()),
        });

        MemberProbe Probe(PodView view) =>
            !IsLost() && view.Ip is not null && Kubernetes.Pods.TryGetValue(view.Ordinal, out var pod) && pod.Uid == view.Uid
                ? Raft.Probe(pod, Standby.View)
                : new MemberProbe.Unreachable("timeout");

        bool IsLost() => LostResponses > 0 && Random.Next(100) < LostResponses;
    }

    private MemberId NextMemberId() => new((ulong)Random.NextInt64(1, long.MaxValue));

    /// <summary>Advances the simulated time by one second.</summary>
    public void Tick()
    {
        Kubernetes.Now += TimeSpan.FromSeconds(1);
        Kubernetes.Tick();
        Raft.Tick();
        Agent.Tick();
        Standby.Tick();
        InPlace.Tick();
        if (!HasOutdatedCaches)
            return;
        _podCache.Record();
        _volumeCache.Record();
    }

    /// <summary>Observes the cluster and plans the next step.</summary>
    /// <param name="staleStatus">An earlier status that simulates a stale cache. If it is set, the new status is not written.</param>
    public Plan Plan(RaftClusterStatus? staleStatus = null)
    {
        Plans++;
        _safety.Capture();
        var desired = Desired;
        if (staleStatus is not null)
            desired = new DesiredState(new RaftCluster { Metadata = Cluster.Metadata, Spec = Cluster.Spec, Status = staleStatus });
        _basis = PlanBasis.Of(desired.Cluster);
        var plan = Planner.Plan(desired, Observe(live: !HasOutdatedCaches), Kubernetes.Now, Rules, _history);
        // Like the real controller, replan a destructive step against the live state.
        if (HasOutdatedCaches && plan.Step.IsDestructive)
            plan = Planner.Plan(desired, Observe(), Kubernetes.Now, Rules, _history);
        if (staleStatus is null)
            WriteStatus(plan.Status);
        _safety.Verify(plan);
        _history = plan.History;
        return plan;
    }

    public static RaftClusterStatus Copy(RaftClusterStatus status) => new()
    {
        ClusterId = status.ClusterId,
        FirstMemberId = status.FirstMemberId,
        Bootstrapped = status.Bootstrapped,
        FormerClusterIds = status.FormerClusterIds,
        Bootstrap = status.Bootstrap,
        Recovery = status.Recovery,
        RestoreInPlace = status.RestoreInPlace,
        FencedVolumes = status.FencedVolumes,
        Members = status.Members,
        Conditions = status.Conditions,
        QuorumMissingSince = status.QuorumMissingSince,
        Phase = status.Phase,
        CurrentVersion = status.CurrentVersion,
        CurrentImage = status.CurrentImage,
        ClusterVersion = status.ClusterVersion,
        Upgrade = status.Upgrade,
        HeldTemplate = status.HeldTemplate,
        Withdrawal = status.Withdrawal,
        Secrets = status.Secrets,
        Standby = status.Standby,
    };

    private void WriteStatus(RaftClusterStatus derived)
    {
        // Preserve the write-once fields, as the real StatusWriter does.
        var previous = Cluster.Status;
        derived.ClusterId = previous.ClusterId;
        derived.FirstMemberId = previous.FirstMemberId;
        derived.Bootstrapped = previous.Bootstrapped;
        Distort?.Invoke(derived);
        foreach (var @event in EventReport.Compare(previous, derived))
        {
            Log($"event {@event}");
            Events.Add(@event);
        }

        Cluster.Status = derived;
        if (previous.Secrets != derived.Secrets)
            Desired = new DesiredState(Cluster); // it caches the pod template
    }

    /// <summary>Executes a step with the same live reads and preconditions as the real executor.</summary>
    /// <param name="isInterrupted">Whether the operator crashes before the last request of a restore or recovery step.</param>
    public void Execute(Step step, bool isInterrupted = false)
    {
        if (step.Changes)
            Log($"{step.GetType().Name}: {step.Reason}");
        Steps.Add(step);
        if (step.Changes)
        {
            _history = _history.Add(step, IsBroken(step) ? StepError : null, Kubernetes.Now);
            if (IsBroken(step))
                return;
        }

        switch (step)
        {
            case Step.CreateObject { Target: V1StatefulSet set } when Kubernetes.StatefulSet is null:
                set.Metadata.Uid = Kubernetes.NextUid();
                Kubernetes.StatefulSet = set;
                break;
            case Step.UpdateObject { Target: V1StatefulSet set } update when Kubernetes.StatefulSet?.Metadata.Uid == update.Uid:
                set.Metadata.Uid = update.Uid;
                Log($"template: {set.Spec.Template.Spec.Containers[0].Image} {TemplateHash.Of(set.Spec.Template)}");
                Kubernetes.StatefulSet = set;
                break;
            case Step.CreateObject create when !Kubernetes.Objects.Exists(other => IsSame(other, create.Target)):
                create.Target.Metadata.Uid = Kubernetes.NextUid();
                Kubernetes.Objects.Add(create.Target);
                break;
            case Step.UpdateObject update when Kubernetes.Objects.RemoveAll(other => other.Metadata.Uid == update.Uid) > 0:
                update.Target.Metadata.Uid = update.Uid;
                Kubernetes.Objects.Add(update.Target);
                break;
            case Step.DeleteDisruptionBudget budget:
                Kubernetes.Objects.RemoveAll(other => other is V1PodDisruptionBudget && other.Metadata.Uid == budget.Uid);
                break;
            case Step.RecreateStatefulSet recreate when Kubernetes.StatefulSet?.Metadata.Uid == recreate.Uid:
                Kubernetes.StatefulSet = null;
                break;
            case Step.ScaleStatefulSet scale when Kubernetes.StatefulSet is { } set && set.Metadata.Uid == scale.Uid:
                if (Cluster.Status.Bootstrapped == true && scale.Replicas < set.Spec.Replicas
                    && (!Raft.HasQuorum || Raft.Members.Any(member => member.Ordinal >= scale.Replicas))) break;
                set.Spec.Replicas = scale.Replicas;
                break;
            case Step.Hibernate park when Kubernetes.StatefulSet is { } set && set.Metadata.Uid == park.Uid:
                set.Spec.Replicas = 0;
                break;
            case Step.UpdateClaimMetadata update:
                Claim(update.Uid)?.Annotate(update.Change.Annotations);
                _volumeCache.Update();
                break;
            case Step.RecordClusterIdentity record when Cluster.Status.ClusterId is null:
                Cluster.Status.ClusterId = record.ClusterId.ToString();
                Cluster.Status.FirstMemberId = record.FirstMemberId.ToString();
                break;
            case Step.RecordBootstrapped record when (Cluster.Status.ClusterId ?? record.ClusterId.ToString()) == record.ClusterId.ToString():
                Cluster.Status.ClusterId = record.ClusterId.ToString();
                Cluster.Status.FirstMemberId = record.FirstMemberId.ToString();
                Cluster.Status.Bootstrapped = true;
                break;
            case RecoveryStep or BootstrapStep when _basis == PlanBasis.Of(Cluster):
                _recovery.Execute(step, isInterrupted);
                break;
            case StandbyStep standby when _basis == PlanBasis.Of(Cluster):
                Standby.Execute(standby);
                break;
            case InPlaceStep restore when _basis == PlanBasis.Of(Cluster) && !isInterrupted:
                InPlace.Execute(restore);
                break;
            case Step.InitializeMember initialize:
                Initialize(initialize);
                break;
            case Step.AddLearner add when Raft.HasQuorum && Claim(add.ClaimUid) is { } joining:
                joining.Joining = true;
                var ordinal = Names.PodOrdinal(add.Pod)!.Value;
                if (Raft.Members.All(member => member.Ordinal != ordinal) && Raft.Members.All(member => !member.IsLearner))
                    Raft.Members.Add(new GroupMember(NextMemberId(), ordinal));
                break;
            case Step.PromoteLearner promote when Raft.HasQuorum:
                if (Raft.Members.FirstOrDefault(member => member.Id == promote.MemberId) is { } learner)
                    learner.IsLearner = false;
                break;
            case Step.RemoveMember remove when Raft.HasQuorum:
                Raft.Members.RemoveAll(member => member.Id == remove.MemberId);
                break;
            case Step.DrainMember drain:
                Kubernetes.Pods.Values.FirstOrDefault(pod => pod.Uid == drain.Pod.Uid)?.DrainedAt = Kubernetes.Now;
                break;
            case Step.StartVolumeTrial { Pod: var trial }:
                var tried = trial.Spec.Volumes[0].Ephemeral.VolumeClaimTemplate.Spec;
                var binds = tried.StorageClassName != "missing" && !Kubernetes.LacksVolumes;
                _trial = new("trial", trial.GetAnnotation(Labels.ApproveMove), binds, binds ? null : "check the storage class");
                break;
            case Step.EndVolumeTrial:
                _trial = new();
                break;
            case Step.ClearMoveApproval:
                Cluster.SetAnnotation(Labels.ApproveMove, null);
                break;
            case UpgradeStep.VerifyCanary verify:
                _comparison = new([verify.Canary, .. verify.Others], Kubernetes.Now);
                break;
            case UpgradeStep.RecordVerdict verify when Claim(verify.Volume.Uid) is { } verified:
                verified.Verification = $"{verify.Canary.Uid} {verify.Verdict}";
                _volumeCache.Update();
                break;
            case UpgradeStep.RaiseClusterVersion raise:
                Raft.ClusterVersion = raise.Version;
                break;
            case UpgradeStep.CreateUpgradeBackup create:
                Agent.Backups.Add(create.Backup);
                break;
            case Step.RecordHistory history:
                Cluster.SetAnnotation(Labels.History, history.Value);
                break;
            case Step.MoveLeader move:
                Raft.TransferLeadership(move.To);
                break;
            case Step.DisarmCorruptAlarm when Raft.HasQuorum:
                Raft.Corrupt.RemoveWhere(corrupt => corrupt != MemberId.None && Raft.Members.All(member => member.Id != corrupt));
                break;
            case Step.RetainVolume retain when Claim(retain.ClaimUid) is { } retained:
                retained.Retained = true;
                break;
            case Step.DeletePod delete:
                if (Kubernetes.Pods.Values.FirstOrDefault(pod => pod.Uid == delete.Uid) is { } pod)
                    Kubernetes.Delete(pod, delete.Force);
                break;
            case Step.ResizeVolume resize:
                if (Claim(resize.Uid) is { } growing)
                    (growing.Size, growing.GivenBytes) = (resize.Size, ClaimSettings.BytesOf(resize.Size));
                break;
            case Step.DeleteVolumeClaim delete:
                if (Claim(delete.Uid) is not { } claim)
                    break;
                if (claim.MemberId is { } id && (!Raft.HasQuorum || Raft.Members.Any(member => member.Id == id)))
                    break;
                claim.Terminating = true;
                break;
            case Step.AdoptVolumeClaim adopt:
                if (Claim(adopt.Uid) is not { } adopted)
                    break;
                adopted.ClusterUid = TestResources.ClusterUid;
                adopted.OwnerUid = adopt.Owned ? TestResources.ClusterUid : null;
                break;
        }

        // Refresh the affected cache, because the real operator waits until its caches reflect its own writes.
        if (step is Step.DeletePod)
            _podCache.Update();
        if (step is Step.InitializeMember or Step.AddLearner or Step.ResizeVolume or Step.DeleteVolumeClaim or Step.AdoptVolumeClaim)
            _volumeCache.Update();
    }

    private void Initialize(Step.InitializeMember step)
    {
        var status = Cluster.Status;
        if (status.ClusterId != step.ClusterId.ToString())
            return;
        if (step.FormNewCluster && (status.Bootstrapped == true || status.FirstMemberId != step.MemberId.ToString()))
            return;
        if (!step.FormNewCluster && (!Raft.HasQuorum || Raft.Members.All(member => member.Id != step.MemberId)))
            return;
        if (Kubernetes.Pods.Values.FirstOrDefault(pod => pod.Uid == step.PodUid) is not { } pod || Claim(step.ClaimUid) is not { } claim)
            return;
        claim.ClusterId = step.ClusterId;
        claim.MemberId = step.MemberId;
        Raft.Initialize(pod, step.ClusterId, step.MemberId, step.FormNewCluster);
    }

    private static bool IsSame(IKubernetesObject<V1ObjectMeta> one, IKubernetesObject<V1ObjectMeta> other) =>
        one.GetType() == other.GetType() && one.Metadata.Name == other.Metadata.Name;

    private Claim? Claim(string uid) => Kubernetes.Claims.Values.FirstOrDefault(claim => claim.Uid == uid);

    /// <summary>
    /// Plans and executes steps until the planner reports a settled cluster, and verifies that the cluster matches its spec.
    /// </summary>
    public void Settle(int ticksMax = 1500)
    {
        for (var tick = 0; tick < ticksMax; tick++)
        {
            var plan = Plan();
            if (plan.Step is Step.Nothing)
            {
                AssertMatchesSpec();
                return;
            }
            // Damage to a canary is indistinguishable from a faulty image, so the operator asks the user to roll back.
            if (plan.Status.Upgrade is { State: UpgradeStates.Stopped } stopped)
                ChangeSpec(spec => spec.Version = ImageName.VersionOf(stopped.From)!);

            Execute(plan.Step);
            Tick();
        }
        Assert.Fail($"the cluster did not settle within {ticksMax} s: {Plan().Step}");
    }

    /// <summary>Executes one step per second until the condition holds.</summary>
    public void RunUntil(Func<bool> condition, int secondsMax = 600)
    {
        for (var second = 0; !condition(); second++)
        {
            if (second == secondsMax)
                Assert.Fail($"still waiting after {secondsMax} s: {Plan().Step}\n{string.Join('\n', Timeline.TakeLast(30))}");
            Run(1);
        }
    }

    public void Run(int seconds)
    {
        for (var second = 0; second < seconds; second++)
        {
            Execute(Plan().Step);
            Tick();
        }
    }

    /// <summary>Deletes the RaftCluster with everything that it owns, and creates it again with the same spec. The PVCs remain.</summary>
    public void Reapply()
    {
        Kubernetes.StatefulSet = null;
        Kubernetes.Pods.Clear();
        Agent.Delete(Agent.Job?.Uid ?? "");
        Tick();
        Kubernetes.Objects.Clear();
        Standby.DeleteWithOwner();
        InPlace.DeleteWithOwner();
        _trial = new();
        foreach (var claim in Kubernetes.Claims.Values)
            (claim.ClusterUid, claim.WasRetained) = ("earlier", true);
        (Cluster.Status, Cluster.Metadata.Annotations) = (new(), null);
        ChangeSpec(static _ => { });
    }

    /// <summary>Empties all volumes. The PVCs keep their records.</summary>
    public void WipeVolumes()
    {
        foreach (var disk in Kubernetes.Claims.Values.Select(claim => claim.Disk))
            (disk.Cluster, disk.Member, disk.Writes, disk.LastLogTerm, disk.Applied) = (null, null, [], 0, 0);
        Raft.Forget();
        Standby.Forget();
    }

    /// <summary>Discards the state that the operator has only in memory.</summary>
    public void RestartOperator() => (_history, _comparison) = (StepHistory.Empty, null);

    public void Approve(string proposal)
    {
        Log($"a user approves {proposal}");
        Cluster.SetAnnotation(Labels.ApproveRecovery, proposal);
    }

    private void AssertMatchesSpec()
    {
        Assert.Equal(Cluster.Spec.Replicas, Raft.Voters.Count(Raft.IsRunning));
        Assert.Equal(Cluster.Spec.Replicas, Raft.Members.Count);
        Assert.Equal(Cluster.Spec.Replicas, Kubernetes.Pods.Count);
        Assert.All(Kubernetes.Pods.Values.Select(pod => pod.Claim!), claim =>
        {
            Assert.False(claim.Terminating);
            Assert.Equal(Cluster.Spec.Storage.StorageClassName ?? claim.Class, claim.Class);
            Assert.Equal(claim.WasRetained ? Math.Max(Desired.Claims.Bytes, claim.Bytes) : Desired.Claims.Bytes, claim.Bytes);
        });
        if (!Cluster.Spec.Updates.Hold)
            Assert.All(Kubernetes.Pods.Values, pod => Assert.Equal(TemplateHash.Of(Kubernetes.StatefulSet!.Spec.Template), pod.Hash));
        Assert.Equal("True", Cluster.Status.Conditions!.Single(condition => condition.Type == ConditionTypes.Available).Status);
    }

    public void Log(string message) => Timeline.Add($"{(Kubernetes.Now - TestResources.Start).TotalSeconds,5:0} s {message}");
}
