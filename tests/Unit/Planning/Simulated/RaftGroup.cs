// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests.Simulated;

internal sealed class GroupMember(MemberId id, int ordinal)
{
    public MemberId Id => id;
    public int Ordinal => ordinal;
    public bool Started { get; set; }
    public bool IsLearner { get; set; } = true;
}

/// <summary>Simulates the membership of a Raft cluster, its leader, and the applied index of each member.</summary>
internal sealed class RaftGroup(Random random, Kubernetes kubernetes, ClusterNames names)
{
    private const ulong CatchUpPerTick = 4000;

    private readonly Dictionary<MemberId, Disk> _disks = [];

    public ClusterId? Id { get; private set; }
    public List<GroupMember> Members { get; } = [];

    /// <summary>The members with a CORRUPT alarm.</summary>
    public HashSet<MemberId> Corrupt { get; } = [];
    public MemberId? LeaderId { get; private set; }
    public ulong Committed { get; private set; } = 20000;
    public ulong Term { get; private set; } = 1;
    public int LeadershipChanges { get; private set; }

    public IEnumerable<GroupMember> Voters => Members.Where(member => !member.IsLearner);
    public int QuorumSize => Quorum.Size(Voters.Count());
    public bool HasQuorum => Id is not null && Voters.Count(IsRunning) >= QuorumSize;

    public bool IsRunning(GroupMember member) => kubernetes.Pods.TryGetValue(member.Ordinal, out var pod)
        && pod.Running && pod.Claim!.Disk.Member == member.Id && pod.Claim.Disk.Cluster == Id;

    public void Tick()
    {
        if (Id is null)
            return;
        if (!HasQuorum || !Members.Any(member => member.Id == LeaderId && IsRunning(member)))
            LeaderId = null;
        if (LeaderId is null && HasQuorum)
            SetLeader(Voters.Where(IsRunning).OrderByDescending(AppliedIndex).ThenBy(_ => random.Next()).First().Id);
        if (LeaderId is not null)
            Committed += (ulong)random.Next(100);

        foreach (var member in Members.Where(member => LeaderId is not null && IsRunning(member)))
        {
            member.Started = true;
            var disk = kubernetes.Pods[member.Ordinal].Claim!.Disk;
            disk.Applied = member.Id == LeaderId ? Committed : Math.Min(Committed, disk.Applied + CatchUpPerTick);
        }

        foreach (var pod in kubernetes.Pods.Values)
            kubernetes.SetReady(pod, LeaderId is not null && Members.Any(member => member.Ordinal == pod.Ordinal && IsRunning(member)));
    }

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
        Id = cluster;
        disk.Applied = Committed;
        Members.Add(new GroupMember(member, pod.Ordinal) { IsLearner = false });
    }

    public void TransferLeadership(MemberId target)
    {
        if (HasQuorum && Voters.Any(member => member.Id == target && IsRunning(member)))
            SetLeader(target);
    }

    public MemberList List() => HasQuorum && LeaderId is not null
        ? new MemberList.Known([.. Members.Select(member => new ListedMember(
            member.Id, member.Started ? names.Pod(member.Ordinal) : string.Empty,
            [names.PeerUrl(names.Pod(member.Ordinal), tls: false)], member.IsLearner))])
        : new MemberList.Unknown("no leader");

    public MemberProbe Probe(Pod pod)
    {
        if (!pod.Running)
            return new MemberProbe.Unreachable("connection refused");
        var disk = pod.Claim!.Disk;
        if (disk is not { Member: { } id, Cluster: { } cluster })
            return new MemberProbe.Uninitialized();
        // A member stops as soon as it learns of its removal.
        return LeaderId is not null && Members.All(member => member.Id != id)
            ? new MemberProbe.Unreachable("connection refused")
            : new MemberProbe.Initialized(cluster, id, "1", new MemberReport(
                LeaderId, Term, Committed, disk.Applied, Errors: [.. Corrupt.Select(corrupt => $"memberID:{corrupt.Value} alarm:CORRUPT ")]));
    }

    private void SetLeader(MemberId leader)
    {
        if (LeaderId == leader)
            return;
        LeaderId = leader;
        Term++;
        LeadershipChanges++;
    }

    private ulong AppliedIndex(GroupMember member) => kubernetes.Pods[member.Ordinal].Claim!.Disk.Applied;
}
