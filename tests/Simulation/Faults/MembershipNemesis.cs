// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.Etcd;
using Raft.Simulation.Tests.Members;
using Raft.World;

namespace Raft.Simulation.Tests.Faults;

/// <summary>
/// Changes the membership and transfers leadership while other faults are being injected. It also starts new members and replaces members
/// whose log is corrupt.
/// </summary>
internal sealed class MembershipNemesis
{
    private const int PeriodMs = 100;
    private const int MembersMax = 7;
    private const int RequestTimeoutMs = 10_000;

    private readonly Simulator _simulator;
    private readonly SeededRandom _random;
    private readonly SortedDictionary<LogIndex, Configuration> _unconfirmed = [];
    private readonly HashSet<MemberId> _removed = [];
    private Configuration _confirmed;
    private LogIndex _latestChange = new(1);
    private ulong _lastMemberId;
    private bool _isWaiting;
    private int _pendingRequests;

    public MembershipNemesis(Simulator simulator, SeededRandom random, IReadOnlyList<Member> initialMembers)
    {
        (_simulator, _random) = (simulator, random);
        _lastMemberId = (ulong)initialMembers.Count;
        _confirmed = PreviousConfiguration = LatestConfiguration = new Configuration(
            [.. initialMembers.Select(member => new MemberId(member.ID))], []);
    }

    /// <summary>The configuration after the latest change that a member has applied.</summary>
    public Configuration LatestConfiguration { get; private set; }

    /// <summary>The configuration before the latest change.</summary>
    public Configuration PreviousConfiguration { get; private set; }

    public int Changes { get; private set; }

    public static Member CreateMember(ulong id, string name = "") => new() { ID = id, Name = name, PeerURLs = { $"http://m{id}:2380" } };

    public void Begin() => _simulator.Schedule(0, ChangeCluster);

    public ulong NewMemberId() => ++_lastMemberId;

    /// <summary>Whether the removal of a member was confirmed. Only then may the member stop permanently.</summary>
    public bool IsRemoved(MemberId member) => _removed.Contains(member);

    /// <summary>
    /// Whether the simulator may corrupt this member's log. The cluster must remain available without the member, so no other member may be
    /// corrupt and no membership change may be pending.
    /// </summary>
    public bool CanLose(MemberId member) =>
        LatestConfiguration.Voters.Count >= 3
        && _unconfirmed.Count == 0
        && _pendingRequests == 0
        && !_simulator.Members.SelectMany(static other => other.Monitor.Memory.Entries)
            .Any(entry => entry.Id.Index > _latestChange && entry.Kind == EntryKind.ConfigurationChange)
        && LatestConfiguration.Members.All(id => id == member || _simulator.Find(id) is { Disk.IsCorrupt: false });

    /// <summary>Called when a member applies a membership change.</summary>
    public void OnConfigurationApplied(LogIndex index, Configuration configuration)
    {
        if (index <= _latestChange)
            return;
        _latestChange = index;
        if (configuration == LatestConfiguration)
            return;
        Changes++;
        (PreviousConfiguration, LatestConfiguration) = (LatestConfiguration, configuration);
        _unconfirmed[index] = configuration;
        foreach (var id in configuration.Members.Where(id => _simulator.Find(id) is null))
            _simulator.Schedule(_random.Between(1, 500), () => Join(id));
    }

    /// <summary>
    /// Confirms all membership changes up to the given index, which is the applied index of the leader or of a member that has applied its
    /// own removal.
    /// </summary>
    public void OnChangeConfirmed(LogIndex applied)
    {
        while (_unconfirmed.Count > 0 && _unconfirmed.First() is var (index, configuration) && index <= applied)
        {
            _removed.UnionWith(_confirmed.Members.Except(configuration.Members));
            _confirmed = configuration;
            _unconfirmed.Remove(index);
        }
    }

    private void Join(MemberId id)
    {
        if (_simulator.Find(id) is null)
            _simulator.Add(id, initialMembers: null);
    }

    private void ChangeCluster()
    {
        foreach (var leader in _simulator.Leaders.ToList())
        {
            if (!_simulator.IsHealing && _random.Chance(_simulator.Settings.TransferChance))
                TransferLeadership(leader);
            if (_isWaiting)
                continue;
            if (LatestConfiguration.Members.FirstOrDefault(id => _simulator.Find(id)?.Disk.IsCorrupt == true) is { Value: > 0 } corrupt)
                Request(leader, ConfigurationChangeKind.RemoveMember, corrupt);
            else if (!_simulator.IsHealing && _random.Chance(_simulator.Settings.ChangeChance))
                ChangeMembers(leader);
        }

        _simulator.Schedule(PeriodMs, ChangeCluster);
    }

    private void TransferLeadership(SimulatedMember leader)
    {
        var target = _random.Pick([.. LatestConfiguration.Members]);
        _simulator.Trace.Note(leader.Id, $"request to member {leader.Id}: transfer leadership to member {target}");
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
        _simulator.Trace.Note(leader.Id, $"request to member {leader.Id}: {kind} {member}");
        _isWaiting = _random.Below(4) != 0; // A second administrator may send a request at the same time.
        _simulator.Schedule(2_000, () => _isWaiting = false);
        var node = leader.Node!;
        switch (kind)
        {
            case ConfigurationChangeKind.AddLearner or ConfigurationChangeKind.AddVoter:
                var request = new MemberAddRequest { IsLearner = kind == ConfigurationChangeKind.AddLearner };
                request.PeerURLs.Add($"http://n{_simulator.Now}:2380");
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
        _simulator.Schedule(RequestTimeoutMs, () => _pendingRequests--); // Runs whether or not a response arrives.
        _simulator.OnCompleted(request, done =>
        {
            _isWaiting = false;
            _simulator.Trace.Note(null, $"{kind}: {done.Exception?.InnerException?.Message ?? "done"}");
        });
    }

    private static void Ignore(Task task) =>
        task.ContinueWith(
            static done => done.Exception, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
}
