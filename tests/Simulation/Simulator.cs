// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Simulation.Tests.Checks;
using Raft.Simulation.Tests.Clients;
using Raft.Simulation.Tests.Faults;
using Raft.Simulation.Tests.Members;
using Raft.Simulation.Tests.Mutations;
using Raft.Simulation.Tests.Network;
using Raft.Simulation.Tests.Timeline;
using Raft.World;
using Raft.World.Checks;

namespace Raft.Simulation.Tests;

/// <summary>
/// Runs one seed: real members with a simulated clock, network and disks, in a single thread. Faults are injected during the first phase,
/// in which no invariant may be violated. Then all faults are cleared, and within a time limit the cluster must serve all clients and all
/// members must reach the same state.
/// </summary>
internal sealed class Simulator
{
    public const ulong ClusterId = 7;

    private const int RecoveryMillisecondsMax = 60_000;

    private readonly PriorityQueue<Action, (long Time, long Order)> _events = new();
    private readonly SortedDictionary<MemberId, SimulatedMember> _members = [];
    private readonly List<SimulatedClient> _clients = [];
    private readonly List<SimulatedWatcher> _watchers = [];
    private readonly List<LeaseHolder> _holders = [];
    private readonly BatchWriter? _batches;
    private readonly SeededRandom _random;
    private readonly Nemesis _nemesis;
    private long _order;

    public Simulator(ulong seed, Components? components = null, bool keepsTrace = false, TimelineRecorder? timeline = null)
    {
        Trace = new Trace(() => Now, keepsTrace, timeline);
        Leases = new LeaseChecker(() => Now);
        Reference = new ReferenceStore(Leases.OnEnded);
        History = new ClientHistory(Reference);
        Components = components ?? Components.Standard;
        _random = new SeededRandom(seed);
        Settings = RunSettings.Draw(_random.Fork());
        Network = new SimulatedNetwork(this, _random.Fork(), Settings);
        Trace.Start($"seed {seed} {Settings}");
        var initialMembers = Enumerable.Range(1, Settings.Voters)
            .Select(static id => MembershipNemesis.CreateMember((ulong)id, $"m{id}"))
            .ToArray();
        Membership = new MembershipNemesis(this, _random.Fork(), initialMembers);
        _nemesis = new Nemesis(this, _random.Fork());
        foreach (var member in initialMembers)
            Add(new MemberId(member.ID), initialMembers);
        for (var client = 1; client <= Settings.Clients; client++)
            _clients.Add(new SimulatedClient(this, client, hasSession: client % 2 == 0, _random.Fork()));
        for (var watcher = 1; watcher <= Settings.Watchers; watcher++)
            _watchers.Add(new SimulatedWatcher(this, watcher, _random.Fork()));
        for (var holder = 1; holder <= Settings.LeaseHolders; holder++)
            _holders.Add(new LeaseHolder(this, holder, _random.Fork()));
        if (Settings.Watchers > 0)
            _batches = new BatchWriter(this, _random.Fork());
    }

    /// <summary>Returns the settings derived from a seed.</summary>
    public static RunSettings SettingsOf(ulong seed) => RunSettings.Draw(new SeededRandom(seed).Fork());

    public long Now { get; private set; }

    public Trace Trace { get; }

    public RunSettings Settings { get; }

    public Components Components { get; }

    public SafetyChecker Checker { get; } = new(WrittenValue.Of);

    public SimulatedNetwork Network { get; }

    public MembershipNemesis Membership { get; }

    public ClientHistory History { get; }

    public ReferenceStore Reference { get; }

    public LeaseChecker Leases { get; }

    /// <summary>Whether the fault phase is over and recovery has begun.</summary>
    public bool IsHealing { get; private set; }

    public IReadOnlyCollection<SimulatedMember> Members => _members.Values;

    public IEnumerable<SimulatedMember> Leaders => _members.Values.Where(member => member.IsLeader);

    public int SyncMilliseconds => IsHealing ? 2 : Settings.SyncMilliseconds;

    public RunSummary Summary => new()
    {
        SimulatedMilliseconds = Now,
        Elections = Checker.Elections,
        Crashes = _nemesis.Crashes,
        DiskFaults = _nemesis.DiskFaults,
        Pauses = _nemesis.Pauses,
        Lost = Network.Lost,
        Reordered = Network.Reordered,
        Repeated = Network.Repeated,
        Changes = Membership.Changes,
        Requests = Checker.Responses,
        Events = _watchers.Sum(static watcher => watcher.DeliveredEvents),
        Leases = Leases.EndedCount,
    };

    /// <summary>Runs the seed until the cluster has recovered.</summary>
    /// <exception cref="SafetyViolationException">An invariant was violated, or the cluster did not recover.</exception>
    public void Run()
    {
        _nemesis.Begin();
        Membership.Begin();
        _clients.ForEach(static client => client.Begin());
        _watchers.ForEach(static watcher => watcher.Begin());
        _holders.ForEach(static holder => holder.Begin());
        _batches?.Begin();
        RunUntil(() => Now >= Settings.DurationMilliseconds);
        Heal();
        History.Check();
    }

    /// <summary>Schedules an event. Events with the same time run in the order in which they were scheduled.</summary>
    public void Schedule(long milliseconds, Action action) => _events.Enqueue(action, (Now + milliseconds, _order++));

    /// <summary>Schedules an action to run when a task completes.</summary>
    public void OnCompleted<T>(Task<T> task, Action<Task<T>> action)
    {
        // Handle completed tasks directly, because their continuations would run on another thread.
        if (task.IsCompleted)
            Schedule(0, () => action(task));
        else
            task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => Schedule(0, () => action(task)));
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
            AppendBytesMax = Settings.AppendBytesMax,
            CommittedBytesMax = Settings.CommittedBytesMax,
            Rules = Components.Rules,
        },
        NewMemberId = Membership.NewMemberId,
        UnixTimeMs = member.UnixTimeMs,
        RunsContinuationsInline = true,
        SnapshotEntries = Settings.SnapshotEntries,
        CatchUpEntries = Settings.CatchUpEntries,
        LeasesRevokedPerTick = Settings.LeasesRevokedPerTick,
        Watching = Settings.Watching,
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

    private void RunUntil(Func<bool> isFinished)
    {
        while (!isFinished() && _events.TryDequeue(out var action, out var due))
        {
            Now = due.Time;
            action();
        }
    }

    /// <summary>
    /// Clears all faults and runs the cluster until it has recovered: each client has received responses to all kinds of requests, each
    /// watcher has received all events, abandoned leases have expired, and all members of the latest configuration have applied all
    /// committed entries. Their states must be identical.
    /// </summary>
    private void Heal()
    {
        Trace.Fault(null, $"all faults end");
        IsHealing = true;
        Network.Heal();
        foreach (var member in _members.Values.ToList())
        {
            member.Heal();
            if (Membership.IsRemoved(member.Id) && _random.Below(2) == 0)
                member.Decommission();
        }

        StartStoppedMembers();
        var deadline = Now + RecoveryMillisecondsMax;
        RunUntil(() =>
        {
            SafetyChecker.Verify(
                Now < deadline,
                SafetyRule.Progress,
                $"the cluster has not recovered {RecoveryMillisecondsMax} ms after the last fault: the members of "
                + $"{Membership.LatestConfiguration} have applied the indexes "
                + $"{string.Join(", ", Membership.LatestConfiguration.Members.Select(id => Find(id)?.Monitor.Applied.ToString() ?? "-"))} "
                + $"of {Checker.LastApplied}; "
                + $"served: {_clients.Count(client => client.IsDone)} of {_clients.Count} clients, "
                + $"{_watchers.Count(static watcher => watcher.IsDone)} of {_watchers.Count} watchers, "
                + $"{_holders.Count(static holder => holder.IsDone)} of {_holders.Count} lease holders; "
                + $"{Reference.Leases.Count(IsAbandoned)} abandoned leases have not expired");
            return _clients.TrueForAll(static client => client.IsDone)
                && _batches?.IsDone != false
                && _watchers.TrueForAll(static watcher => watcher.IsDone)
                && _holders.TrueForAll(static holder => holder.IsDone)
                && !Reference.Leases.Any(IsAbandoned)
                && Membership.LatestConfiguration.Members.All(id => FindRunning(id)?.Monitor.Applied == Checker.LastApplied);
        });
        foreach (var id in Membership.LatestConfiguration.Members)
            Checker.CheckState(id, new EntryId(default, Checker.LastApplied), StateHash.Of(Find(id)!.Store.Present));
    }

    private bool IsAbandoned(long lease) => !_holders.Exists(holder => holder.Keeps(lease));

    /// <summary>
    /// Starts all stopped members. This repeats every second, because a member may notice an earlier disk failure and stop later.
    /// </summary>
    private void StartStoppedMembers()
    {
        foreach (var member in _members.Values
            .Where(static member => member is { IsUp: false, Disk.IsCorrupt: false, IsDecommissioned: false }).ToList())
            member.Start();
        Schedule(1_000, StartStoppedMembers);
    }
}
