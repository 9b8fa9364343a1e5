// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Simulation.Checks;
using Raft.Simulation.Network;
using Raft.World;
using Raft.World.Checks;

namespace Raft.Simulation.Members;

/// <summary>The system under test: the members, their network, and the checkers that observe them.</summary>
internal sealed class ClusterUnderTest
{
    public const ulong ClusterId = 7;

    private readonly SortedDictionary<MemberId, SimulatedMember> _members = [];
    private readonly SeededRandom _random;

    public ClusterUnderTest(Scheduler scheduler, Trace trace, RunSettings settings, Components components, SeededRandom random)
    {
        (Scheduler, Trace, Settings, Components, _random) = (scheduler, trace, settings, components, random);
        Leases = new LeaseChecker(() => scheduler.Now, () => Members.Min(static member => member.TickMilliseconds));
        Reference = new ReferenceStore(Leases.OnEnded);
        Network = new SimulatedNetwork(scheduler, trace, Members, random.Fork(), settings);
        Membership = new MembershipHistory(settings.Voters);
    }

    public Scheduler Scheduler { get; }

    public Trace Trace { get; }

    public RunSettings Settings { get; }

    public Components Components { get; }

    public SafetyChecker Checker { get; } = new(WrittenValue.Of);

    public SimulatedNetwork Network { get; }

    public MembershipHistory Membership { get; }

    public ReferenceStore Reference { get; }

    public LeaseChecker Leases { get; }

    /// <summary>Whether the fault phase is over and recovery has begun.</summary>
    public bool IsHealing { get; set; }

    public IReadOnlyCollection<SimulatedMember> Members => _members.Values;

    public IEnumerable<SimulatedMember> Leaders => _members.Values.Where(member => member.IsLeader);

    public int SyncMilliseconds => IsHealing ? 2 : Settings.SyncMilliseconds;

    public void StartInitialMembers()
    {
        var initialMembers = Enumerable.Range(1, Settings.Voters)
            .Select(static id => new Member { ID = (ulong)id, Name = $"m{id}", PeerURLs = { $"http://m{id}:2380" } })
            .ToArray();
        foreach (var member in initialMembers)
            Add(new MemberId(member.ID), initialMembers);
    }

    /// <summary>Returns the member, or null if it is not running.</summary>
    public SimulatedMember? FindRunning(MemberId id) => _members.GetValueOrDefault(id) is { IsUp: true } member ? member : null;

    public SimulatedMember? Find(MemberId id) => _members.GetValueOrDefault(id);

    public void Add(MemberId id, IReadOnlyList<Member>? initialMembers)
    {
        var member = new SimulatedMember(this, id, initialMembers, _random.Fork());
        _members[id] = member;
        member.Start();
    }

    public NodeOptions CreateNodeOptions(SimulatedMember member) => new()
    {
        Consensus = new ConsensusOptions
        {
            Id = member.Id,
            Random = member.Random.Below,
            AppendsInFlightMax = Settings.AppendsInFlightMax,
            AppendBytesInFlightMax = Settings.AppendBytesInFlightMax,
            AppendBytesMax = Settings.AppendBytesMax,
            CommittedBytesMax = Settings.CommittedBytesMax,
            Rules = Components.Rules,
        },
        NewMemberId = Membership.NewMemberId,
        UnixTimeMs = member.UnixTimeMs,
        RunsContinuationsInline = true,
        TransfersLeadershipBeforeRemoval = false,
        SnapshotEntries = Settings.SnapshotEntries,
        SnapshotBytes = Settings.SnapshotBytes,
        CatchUpEntries = Settings.CatchUpEntries,
        LogRetentionMs = Settings.LogRetentionMilliseconds,
        LeasesRevokedPerSecond = Settings.LeasesRevokedPerSecond,
        LeaseReconnectMs = 0, // The simulated leases are short, and would otherwise always get their full TTL.
        Watching = Settings.Watching,
        StoreSizes = Settings.StoreSizes,
        VersionRules = member.Software,
        HoldsClusterVersion = member.Software.Holds,
        LearnersMax = 2,
        CompactionBatchSize = 3,
        KeysPerIterationMax = Settings.KeysPerIterationMax,
    };

    /// <summary>
    /// Whether an entry is durable on a quorum. During a membership change, the entry may have been committed by a quorum of either
    /// configuration, because the leader uses the new configuration only after it has applied the change.
    /// </summary>
    public bool IsDurableOnQuorum(EntryId entry) =>
        IsDurableOnQuorum(entry, Membership.LatestConfiguration) || IsDurableOnQuorum(entry, Membership.PreviousConfiguration);

    private bool IsDurableOnQuorum(EntryId entry, Configuration configuration) =>
        configuration.Voters.Count(voter => Find(voter)?.HoldsDurably(entry) == true) >= configuration.Quorum;
}
