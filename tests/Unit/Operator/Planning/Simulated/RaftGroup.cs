// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Consensus;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests.Simulated;

internal sealed class GroupMember(MemberId id, int ordinal)
{
    public MemberId Id => id;
    public int Ordinal => ordinal;
    public bool Started { get; set; }
    public bool IsLearner { get; set; } = true;
}

/// <summary>Simulates the membership of a Raft cluster, its leader, the logs of its members, and one write per second.</summary>
internal sealed class RaftGroup(Random random, Kubernetes kubernetes, ClusterNames names)
{
    private const ulong CatchUpPerTick = 4000;

    private readonly Dictionary<MemberId, Disk> _disks = [];
    private readonly List<(ClusterId Id, List<GroupMember> Voters)> _formerClusters = [];
    private int _writes;
    private string _compared = "";

    /// <summary>The writes that were acknowledged to clients.</summary>
    public ImmutableList<int> Acknowledged { get; private set; } = [];

    /// <summary>The acknowledged writes that were lost during recovery.</summary>
    public List<int> LostWrites { get; } = [];

    public ClusterId? Id { get; private set; }
    public List<GroupMember> Members { get; } = [];

    /// <summary>The members with a CORRUPT alarm. <see cref="MemberId.None"/> means an unknown one.</summary>
    public HashSet<MemberId> Corrupt { get; } = [];
    /// <summary>The number of the pause for a restore in place. It is replicated state, so a survivor keeps it.</summary>
    public uint? Pause { get; set; }

    public MemberId? LeaderId { get; private set; }
    public ulong Committed { get; private set; } = 20000;
    public ulong Term { get; private set; } = 1;
    public int ClusterVersion { get; set; } = MemberReport.OldestVersion;

    public int LeadershipChanges { get; private set; }

    public IEnumerable<GroupMember> Voters => Members.Where(member => !member.IsLearner);
    public int QuorumSize => Quorum.Size(Voters.Count());
    public bool HasQuorum => Id is not null && Voters.Count(IsRunning) >= QuorumSize;

    /// <summary>Whether the last second's write was acknowledged.</summary>
    public bool HasCommitted { get; private set; }

    public Disk? LeaderDisk => Members.Find(member => member.Id == LeaderId && IsRunning(member)) is { } leader ? DiskOf(leader) : null;

    public bool IsRunning(GroupMember member) => IsRunning(member, Id);

    private bool IsRunning(GroupMember member, ClusterId? cluster) => kubernetes.Pods.TryGetValue(member.Ordinal, out var pod)
        && pod is { Running: true, IsFenced: false } && pod.Claim!.Disk.Member == member.Id && pod.Claim.Disk.Cluster == cluster;

    public void Tick()
    {
        HasCommitted = false;
        if (Id is null)
            return;
        StopDamagedMembers();
        if (!HasQuorum || !Members.Any(member => member.Id == LeaderId && IsRunning(member)))
            LeaderId = null;
        if (LeaderId is null && HasQuorum)
            SetLeader(Voters.Where(IsRunning).OrderByDescending(Position).ThenBy(_ => random.Next()).First().Id);
        if (LeaderId is not null)
        {
            ResignIfSick();
            Write();
            CompareHashes();
        }

        foreach (var member in Members.Where(member => LeaderId is not null && IsRunning(member)))
        {
            member.Started = true;
            var disk = kubernetes.Pods[member.Ordinal].Claim!.Disk;
            var speed = disk.Ailment switch
            {
                Ailment.CatchingUp => CatchUpPerTick / 10,
                _ when disk.Ailment == Ailment.TooSlow || disk.LastLogTerm == 0 => 0UL,
                _ => CatchUpPerTick,
            };
            disk.Applied = member.Id == LeaderId ? Committed : Math.Min(Committed, disk.Applied + speed);
            if (disk.Ailment == Ailment.CatchingUp && disk.Applied == Committed)
                disk.Ailment = Ailment.None;
        }

        foreach (var pod in kubernetes.Pods.Values)
        {
            kubernetes.SetReady(pod, LeaderId is not null && DrainingFor(pod) is null && !TurnsClientsAway(pod)
                && Voters.Any(member => member.Ordinal == pod.Ordinal && IsRunning(member)));
        }
    }

    /// <summary>Runs the corruption check whenever other members can be compared than before, as a stand-in for its period.</summary>
    public void CompareHashes()
    {
        var compared = Members.FindAll(
            member => IsRunning(member) && DiskOf(member) is { LastLogTerm: > 0, Ailment: not Ailment.DamagedStore });
        var groups = compared.GroupBy(member => DiskOf(member).Variant).ToList();
        var previous = _compared;
        _compared = groups.Count > 1 ? string.Join(',', compared.Select(member => member.Id)) : "";
        if (_compared == previous || groups.Count < 2 || LeaderDisk?.Ailment == Ailment.DamagedStore)
            return;
        var majority = groups.Find(group => group.Count() >= Quorum.Size(compared.Count));
        Corrupt.UnionWith(majority is null ? [MemberId.None] : compared.Except(majority).Select(member => member.Id));
    }

    private bool TurnsClientsAway(Pod pod) => pod.Claim?.Disk is { } disk && disk.Member != LeaderId && disk.Ailment.PreventsServing();

    /// <summary>A damaged member exits once intact ones have a quorum. After any stop, it never starts again.</summary>
    private void StopDamagedMembers()
    {
        foreach (var claim in kubernetes.Claims.Values.Where(claim => claim.Disk.Ailment == Ailment.DamagedStore))
        {
            var intact = Voters.Count(voter => IsRunning(voter) && !DiskOf(voter).Ailment.PreventsServing());
            var isRunning = Members.Exists(member => member.Id == claim.Disk.Member && IsRunning(member));
            if (!isRunning || (LeaderId is not null && LeaderId != claim.Disk.Member && intact >= QuorumSize))
                (claim.Disk.Ailment, claim.Disk.ExitCode) = (Ailment.None, 74);
        }
    }

    private void ResignIfSick()
    {
        var disk = LeaderDisk!;
        if (disk.Ailment is Ailment.CatchingUp or Ailment.TooSlow or Ailment.MissingEntries or Ailment.LeaderUnreachable)
            disk.Ailment = Ailment.None; // only followers have these
        if (disk.Ailment.PreventsServing() && Voters.FirstOrDefault(
            voter => IsRunning(voter) && !DiskOf(voter).Ailment.PreventsServing()) is { } successor)
            TransferLeadership(successor.Id);
    }

    private ImmutableDictionary<MemberId, AilmentReport> ListAilments(MemberId reporter) => Members
        .Where(member => IsRunning(member) && DiskOf(member).Ailment is not (Ailment.None or Ailment.CatchingUp))
        .Where(member => reporter == LeaderId || (member.Id == reporter && DiskOf(member).Ailment != Ailment.TooSlow))
        .ToImmutableDictionary(member => member.Id, member => new AilmentReport($"{DiskOf(member).Ailment}", $"{DiskOf(member).Ailment}"));

    private TimeSpan? DrainingFor(Pod pod) =>
        kubernetes.Now - pod.DrainedAt is { TotalSeconds: < 60 } elapsed && pod.Claim!.Disk.Member != LeaderId ? elapsed : null;

    /// <summary>Sets the identity of an uninitialized member.</summary>
    public void Initialize(Pod pod, ClusterId cluster, MemberId member, bool formNewCluster)
    {
        if (!pod.Running || pod.Claim!.Disk is not { Member: null } disk)
            return;
        Assert.True(_disks.TryAdd(member, disk) || _disks[member] == disk, $"member {member} was initialized on two volumes");
        disk.Cluster = cluster;
        disk.Member = member;
        if (!formNewCluster)
            return;
        Assert.True(Id is null, "a second cluster was created");
        Form(pod, cluster, member, []);
    }

    /// <summary>Makes a member the only voter of a new cluster. The members of the previous cluster are unaware of this.</summary>
    public void Form(Pod pod, ClusterId cluster, MemberId member, ImmutableList<int> writes)
    {
        Assert.True(cluster != Id, $"cluster {cluster} was formed twice");
        if (Id is { } former)
            _formerClusters.Add((former, [.. Voters]));
        LostWrites.AddRange(Acknowledged.Except(writes));
        (Id, LeaderId, Acknowledged) = (cluster, null, writes);
        ClusterVersion = pod.ClusterVersions.Oldest;

        var disk = pod.Claim!.Disk;
        (disk.Cluster, disk.Member, disk.Writes, disk.LastLogTerm, disk.Applied) = (cluster, member, writes, Term, Committed);
        Members.Clear();
        Members.Add(new GroupMember(member, pod.Ordinal) { IsLearner = false });
    }

    /// <summary>Ends the cluster, whose data no longer exists.</summary>
    public void Forget()
    {
        (Id, LeaderId, Acknowledged) = (null, null, []);
        Members.Clear();
    }

    public void TransferLeadership(MemberId target)
    {
        if (HasQuorum && Voters.FirstOrDefault(member => member.Id == target && IsRunning(member)) is { } voter)
        {
            // The leader brings the target's log up to date first.
            (DiskOf(voter).Writes, DiskOf(voter).LastLogTerm) = (Acknowledged, Term);
            SetLeader(target);
        }
    }

    public MemberList List() => HasQuorum && LeaderId is not null
        ? new MemberList.Known([.. Members.Select(member => new ListedMember(
            member.Id, member.Started ? names.Pod(member.Ordinal) : string.Empty,
            [names.PeerUrl(names.Pod(member.Ordinal), tls: false)], member.IsLearner))])
        : new MemberList.Unknown("no leader");

    public MemberProbe Probe(Pod pod, StandbyView? standby = null)
    {
        if (!pod.Running)
            return new MemberProbe.Unreachable("connection refused");
        var disk = pod.Claim!.Disk;
        if (disk is not { Member: { } id, Cluster: { } cluster })
            return new MemberProbe.Uninitialized();
        if (pod.IsFenced)
            return new MemberProbe.Initialized(cluster, id, "1", null);
        // A member stops as soon as it learns of its removal.
        var leader = cluster == Id ? LeaderId : null;
        return leader is not null && Members.All(member => member.Id != id)
            ? new MemberProbe.Unreachable("connection refused")
            : new MemberProbe.Initialized(cluster, id, "1", new MemberReport(
                leader, Term, Committed, disk.Applied, Members.Exists(member => member.Id == id && member.IsLearner),
                [.. Corrupt.Select(corrupt => $"{(corrupt == MemberId.None ? "" : $"memberID:{corrupt.Value} ")}alarm:CORRUPT ")],
                LastLogTerm: disk.LastLogTerm, LastLogIndex: disk.LastLogIndex)
            {
                ClusterVersion = Math.Clamp(ClusterVersion, pod.ClusterVersions.Oldest, pod.ClusterVersions.Latest),
                IsReady = leader is not null && !TurnsClientsAway(pod),
                Ailments = ListAilments(id),
                Standby = standby,
                Pause = Pause,
                DrainingFor = DrainingFor(pod),
                MaxClusterVersion = pod.ClusterVersions.Latest,
            });
    }

    private void SetLeader(MemberId leader)
    {
        if (LeaderId == leader)
            return;
        LeaderId = leader;
        Term++;
        LeadershipChanges++;
    }

    private void Write()
    {
        Assert.False(
            _formerClusters.Exists(former => former.Voters.Count(voter => IsRunning(voter, former.Id)) >= Quorum.Size(former.Voters.Count)),
            "two clusters accept writes at the same time");
        var log = DiskOf(Members.First(member => member.Id == LeaderId)).Writes;
        Assert.True(log == Acknowledged || !Acknowledged.Except(log).Any(), "the leader lacks an acknowledged write");

        if (Pause is not null)
            return;

        // A damaged leader sends no snapshot to a new member. A member that is behind catches up if the writes have to wait for it.
        var receivers = Members.Where(member => IsRunning(member)
            && DiskOf(member).Ailment is not (Ailment.StalledDisk or Ailment.MissingEntries)
            && (DiskOf(member).LastLogTerm > 0 || LeaderDisk!.Ailment != Ailment.DamagedStore)).ToList();
        var current = receivers.FindAll(member => DiskOf(member).Ailment is not (Ailment.CatchingUp or Ailment.TooSlow));
        receivers = current.Count(member => !member.IsLearner) >= QuorumSize ? current : receivers;
        if (!(HasCommitted = receivers.Count(member => !member.IsLearner) >= QuorumSize))
            return;

        Committed += (ulong)random.Next(100);
        Acknowledged = log.Add(++_writes);
        foreach (var disk in receivers.Select(DiskOf).Append(LeaderDisk!))
        {
            disk.Variant = disk.LastLogTerm == 0 ? LeaderDisk!.Variant : disk.Variant;
            (disk.Writes, disk.LastLogTerm) = (Acknowledged, Term);
        }
    }

    private Disk DiskOf(GroupMember member) => kubernetes.Pods[member.Ordinal].Claim!.Disk;

    private (ulong, ulong, ulong) Position(GroupMember member) =>
        (DiskOf(member).LastLogTerm, DiskOf(member).LastLogIndex, DiskOf(member).Applied);
}
