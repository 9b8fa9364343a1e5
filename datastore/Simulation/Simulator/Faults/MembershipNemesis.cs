// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.Etcd;
using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Faults;

/// <summary>
/// Changes the membership and transfers leadership while other faults are being injected. It also starts new members and replaces members
/// whose log is corrupt.
/// </summary>
internal sealed class MembershipNemesis
{
    private const int PeriodMs = 100;
    private const int MembersMax = 7;
    private const int RequestTimeoutMs = 10_000;

    private readonly ClusterUnderTest _cluster;
    private readonly SeededRandom _random;
    private bool _isWaiting;
    private int _pendingRequests;

    public MembershipNemesis(ClusterUnderTest cluster, SeededRandom random)
    {
        (_cluster, _random) = (cluster, random);
        cluster.Membership.Changed += StartNewMembers;
    }

    private Configuration LatestConfiguration => _cluster.Membership.LatestConfiguration;

    public void Begin() => _cluster.Scheduler.Schedule(0, ChangeCluster);

    /// <summary>
    /// Whether the simulator may corrupt this member's log. The cluster must remain available without the member, so no other member may be
    /// corrupt and no membership change may be pending.
    /// </summary>
    public bool CanLose(MemberId member) =>
        LatestConfiguration.Voters.Count >= 3
        && !_cluster.Membership.HasUnconfirmedChange
        && _pendingRequests == 0
        && !_cluster.Members.SelectMany(static other => other.Monitor.Memory.Entries)
            .Any(entry => entry.Id.Index > _cluster.Membership.LatestChange && entry.Kind == EntryKind.ConfigurationChange)
        && LatestConfiguration.Members.All(id => id == member || _cluster.Find(id) is { Disk.IsCorrupt: false });

    private void StartNewMembers(Configuration configuration)
    {
        foreach (var id in configuration.Members.Where(id => _cluster.Find(id) is null))
            _cluster.Scheduler.Schedule(_random.Between(1, 500), () => Join(id));
    }

    private void Join(MemberId id)
    {
        if (_cluster.Find(id) is null)
            _cluster.Add(id, initialMembers: null);
    }

    private void ChangeCluster()
    {
        foreach (var leader in _cluster.Leaders.ToList())
        {
            if (!_cluster.IsHealing && _random.Chance(_cluster.Settings.TransferChance))
                TransferLeadership(leader);
            if (_isWaiting)
                continue;
            if (LatestConfiguration.Members.FirstOrDefault(id => _cluster.Find(id)?.Disk.IsCorrupt == true) is { Value: > 0 } corrupt)
                Request(leader, ConfigurationChangeKind.RemoveMember, corrupt);
            else if (!_cluster.IsHealing && _random.Chance(_cluster.Settings.ChangeChance))
                ChangeMembers(leader);
        }

        _cluster.Scheduler.Schedule(PeriodMs, ChangeCluster);
    }

    private void TransferLeadership(SimulatedMember leader)
    {
        var target = _random.Pick([.. LatestConfiguration.Members]);
        _cluster.Trace.Note(leader.Id, $"request to member {leader.Id}: transfer leadership to member {target}");
        Ignore(leader.Node!.TransferLeadershipAsync(target));
    }

    private void ChangeMembers(SimulatedMember leader)
    {
        var members = leader.Node!.Status.Consensus.Configuration;
        switch (_random.Below(3))
        {
            case 0 when members.Members.Count() < MembersMax:
                Request(
                    leader, _random.Below(5) == 0 ? ConfigurationChangeKind.AddVoter : ConfigurationChangeKind.AddLearner, MemberId.None);
                break;
            case 1 when members.Learners.Count > 0:
                Request(leader, ConfigurationChangeKind.PromoteLearner, _random.Pick([.. members.Learners]));
                break;
            case 2 when members.Members.Any():
                Request(leader, ConfigurationChangeKind.RemoveMember, _random.Pick([.. members.Members]));
                break;
        }
    }

    private void Request(SimulatedMember leader, ConfigurationChangeKind kind, MemberId member)
    {
        var subject = member == MemberId.None ? "" : $" {member}"; // the leader names a new member
        _cluster.Trace.Note(leader.Id, $"request to member {leader.Id}: {kind}{subject}");
        _isWaiting = _random.Below(4) != 0; // Sometimes skip the wait, so that membership requests overlap.
        _cluster.Scheduler.Schedule(2_000, () => _isWaiting = false);
        var node = leader.Node!;
        switch (kind)
        {
            case ConfigurationChangeKind.AddLearner or ConfigurationChangeKind.AddVoter:
                var request = new MemberAddRequest { IsLearner = kind == ConfigurationChangeKind.AddLearner };
                request.PeerURLs.Add($"http://n{_cluster.Scheduler.Now}:2380");
                Track(node.AddMemberAsync(request), kind);
                break;
            case ConfigurationChangeKind.PromoteLearner:
                Track(node.PromoteMemberAsync(new MemberPromoteRequest { ID = member.Value }), kind);
                break;
            default:
                Track(node.RemoveMemberAsync(new MemberRemoveRequest { ID = member.Value }), kind);
                break;
        }
    }

    private void Track<T>(Task<T> request, ConfigurationChangeKind kind)
    {
        _pendingRequests++;
        _cluster.Scheduler.Schedule(RequestTimeoutMs, () => _pendingRequests--); // Runs whether or not a response arrives.
        _cluster.Scheduler.OnCompleted(request, done =>
        {
            _isWaiting = false;
            _cluster.Trace.Note(null, $"{kind}: {done.Exception?.InnerException?.Message ?? "done"}");
        });
    }

    private static void Ignore(Task task) =>
        task.ContinueWith(
            static done => done.Exception, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
