// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

/// <summary>
/// Builds observations. It starts with a healthy cluster, in which ordinal N has member ID N + 1 and ordinal 0 is the leader.
/// </summary>
internal sealed class ObservationBuilder
{
    public static readonly ClusterId ClusterId = new(0xc1);

    private readonly Dictionary<int, PodView?> _pods = [];
    private readonly Dictionary<int, VolumeView?> _volumes = [];
    private readonly Dictionary<int, MemberProbe> _probes = [];
    private readonly List<ListedMember> _members = [];
    private bool _membersKnown = true;
    private int _leader;

    /// <param name="cluster">The resource.</param>
    /// <param name="members">Number of existing members, if it differs from the spec.</param>
    public ObservationBuilder(RaftCluster cluster, int? members = null)
    {
        Cluster = cluster;
        Desired = new DesiredState(cluster);
        Names = ClusterNames.Of(cluster);
        var count = members ?? cluster.Spec.Replicas;
        StatefulSet = Desired.StatefulSet(count, Desired.Template, Desired.StorageSize);
        StatefulSet.Metadata.Uid = "set-uid";
        cluster.Status = new RaftClusterStatus
        {
            ClusterId = "c1",
            FirstMemberId = "1",
            Bootstrapped = true,
            Conditions =
            [
                new ClusterCondition { Type = ConditionTypes.Available, Status = "True", Reason = "QuorumHealthy" },
                new ClusterCondition { Type = ConditionTypes.Degraded, Status = "False", Reason = "AllHealthy" },
            ],
        };
        for (var ordinal = 0; ordinal < count; ordinal++)
        {
            WithPod(ordinal, pod => pod);
            WithVolume(ordinal, volume => volume with { ClusterId = ClusterId, MemberId = Id(ordinal) });
            WithMember(ordinal);
            WithStatus(ordinal);
        }
    }

    public RaftCluster Cluster { get; }

    public DesiredState Desired { get; }

    public ClusterNames Names { get; }

    public V1StatefulSet? StatefulSet { get; set; }

    public DateTimeOffset Now { get; set; } = TestResources.Start + TimeSpan.FromHours(1);

    public ImmutableArray<SecretView> Secrets { get; set; } = [];

    public bool CanStartRollout { get; set; } = true;

    public BootstrapView Bootstrap { get; set; } = BootstrapView.None;

    /// <summary>The Services, ServiceAccount and PodDisruptionBudget. Defaults to the desired Services and ServiceAccount.</summary>
    public List<IKubernetesObject<V1ObjectMeta>>? Objects { get; set; }

    public string CurrentHash => TemplateHash.Of(Desired.Template)!;

    public static MemberId Id(int ordinal) => new((ulong)ordinal + 1);

    public ObservationBuilder WithPod(int ordinal, Func<PodView, PodView?> change)
    {
        _pods[ordinal] = change(_pods.GetValueOrDefault(ordinal) ?? new PodView
        {
            Ordinal = ordinal,
            Name = Names.Pod(ordinal),
            Uid = $"pod-{ordinal}",
            TemplateHash = CurrentHash,
            Image = "raft-datastore:1",
            Ip = "10.0.0.1",
            Node = $"node-{ordinal}",
            Ready = true,
            CreatedAt = TestResources.Start,
            ReadyChangedAt = TestResources.Start,
            ClusterUid = TestResources.ClusterUid,
        });
        return this;
    }

    public ObservationBuilder WithOutdatedPods(params int[] ordinals)
    {
        foreach (var ordinal in ordinals)
            WithPod(ordinal, pod => pod with { TemplateHash = "previous" });
        return this;
    }

    public ObservationBuilder WithVolume(int ordinal, Func<VolumeView, VolumeView?> change)
    {
        _volumes[ordinal] = change(_volumes.GetValueOrDefault(ordinal) ?? new VolumeView
        {
            Ordinal = ordinal,
            Name = Names.Claim(ordinal),
            Uid = $"volume-{ordinal}",
            ClusterUid = TestResources.ClusterUid,
            Requested = Desired.StorageSize,
            Capacity = Desired.StorageSize,
        });
        return this;
    }

    /// <summary>Adds an ordinal to the member list, or replaces its entry.</summary>
    public ObservationBuilder WithMember(int ordinal, bool learner = false, bool started = true)
    {
        WithoutMember(ordinal);
        _members.Add(new ListedMember(Id(ordinal), started ? Names.Pod(ordinal) : string.Empty, [PeerUrl(ordinal)], learner));
        return this;
    }

    public ObservationBuilder WithoutMember(int ordinal)
    {
        _members.RemoveAll(member => member.PeerUrls[0] == PeerUrl(ordinal));
        return this;
    }

    public ObservationBuilder WithUnknownMemberList()
    {
        _membersKnown = false;
        return this;
    }

    public ObservationBuilder WithProbe(int ordinal, MemberProbe probe)
    {
        _probes[ordinal] = probe;
        return this;
    }

    public ObservationBuilder WithStatus(int ordinal, ulong applied = 100_000, bool knowsLeader = true) => WithProbe(
        ordinal,
        new MemberProbe.Initialized(
            ClusterId, Id(ordinal), "0.1.0",
            new MemberReport(knowsLeader ? Id(_leader) : null, Term: 7, CommitIndex: applied, AppliedIndex: applied)));

    /// <summary>Simulates a pod that is running with an empty volume.</summary>
    public ObservationBuilder WithUninitializedMember(int ordinal)
    {
        WithPod(ordinal, pod => pod with { Ready = false });
        WithVolume(ordinal, volume => volume with { ClusterId = null, MemberId = null });
        return WithProbe(ordinal, new MemberProbe.Uninitialized("0.1.0"));
    }

    public ObservationBuilder WithUnreachableMember(int ordinal, string? problem = null)
    {
        WithPod(ordinal, pod => pod with { Ready = false, Problem = problem });
        return WithProbe(ordinal, new MemberProbe.Unreachable("connection refused"));
    }

    /// <summary>Simulates a server that crash-loops with the given exit code.</summary>
    public ObservationBuilder WithFailedStarts(int ordinal, int exitCode, int restarts = 3)
    {
        WithUnreachableMember(ordinal, "CrashLoopBackOff");
        (Cluster.Status.Members ??= []).Add(new MemberStatus
        {
            Name = Names.Pod(ordinal),
            Id = Id(ordinal).ToString(),
            PodUid = _pods[ordinal]!.Uid,
            Failure = new MemberFailure { ExitCode = exitCode },
        });
        return WithPod(ordinal, pod => pod with { ExitCode = exitCode, Restarts = restarts });
    }

    public ObservationBuilder WithLeader(int ordinal)
    {
        _leader = ordinal;
        foreach (var other in _probes.Keys.ToList())
        {
            if (_probes[other] is MemberProbe.Initialized)
                WithStatus(other);
        }

        return this;
    }

    /// <summary>Makes all members report that they have had enough time to leave the client Service.</summary>
    public ObservationBuilder WithFinishedDrains() => WithReports(report => report with { DrainingFor = TimeSpan.FromSeconds(30) });

    /// <summary>Makes all members report a NOSPACE alarm raised by the first member.</summary>
    public ObservationBuilder WithNoSpaceAlarm(int usedPercent) => WithReports(
        status => status with { Errors = ["memberID:1 alarm:NOSPACE "], StoreBytes = usedPercent, QuotaBytes = 100 });

    /// <summary>Makes all members report the given CORRUPT alarms.</summary>
    public ObservationBuilder WithCorruptAlarms(params string[] alarms) =>
        WithReports(status => status with { Errors = [.. alarms] });

    /// <summary>Makes the members report the state of a standby, which their volumes already record.</summary>
    public ObservationBuilder WithStandby(StandbyView standby)
    {
        var source = Agents.AgentNames.Hash(Cluster.Spec.Bootstrap!.Follow!.Endpoints.Single());
        foreach (var ordinal in _volumes.Keys.ToList())
            WithVolume(ordinal, volume => volume with { Standby = new(StandbyPhases.Following, source) });
        return WithReports(report => report with { Standby = standby });
    }

    public ObservationBuilder WithReports(Func<MemberReport, MemberReport> change)
    {
        foreach (var ordinal in _probes.Keys.ToList())
        {
            if (_probes[ordinal] is MemberProbe.Initialized { Status: { } status } probe)
            {
                WithProbe(ordinal, probe with { Status = change(status) });
            }
        }

        return this;
    }

    public ClusterObservation Build() => new()
    {
        StatefulSet = StatefulSet,
        Pods = [.. _pods.Values.OfType<PodView>()],
        Volumes = [.. _volumes.Values.OfType<VolumeView>()],
        Probes = _probes.ToImmutableDictionary(pair => Names.Pod(pair.Key), pair => pair.Value),
        Members = _membersKnown ? new MemberList.Known([.. _members]) : new MemberList.Unknown("no leader"),
        Objects = [.. Objects ?? [Desired.ServiceAccount, Desired.PeerService, Desired.ClientService]],
        Secrets = Secrets,
        Bootstrap = Bootstrap,
        CanStartRollout = CanStartRollout,
        FreshIdentity = new FreshIdentity(new ClusterId(0xf00d), new MemberId(0xbeef)),
    };

    public Plan Plan() => Plan(observation => observation);

    public Plan Plan(Func<ClusterObservation, ClusterObservation> change) => Planner.Plan(Desired, change(Build()), Now);

    /// <summary>Plans the next step and verifies its type.</summary>
    public T PlanStep<T>()
        where T : Step => Assert.IsType<T>(Plan().Step);

    private string PeerUrl(int ordinal) => Names.PeerUrl(Names.Pod(ordinal), tls: false);
}
