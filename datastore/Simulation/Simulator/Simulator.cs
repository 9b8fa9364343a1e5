// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Simulation.Checks;
using Raft.Simulation.Clients;
using Raft.Simulation.Faults;
using Raft.Simulation.Members;
using Raft.Simulation.Timeline;
using Raft.World;
using Raft.World.Checks;

namespace Raft.Simulation;

/// <summary>
/// Runs one seed: real members with a simulated clock, network and disks, in a single thread. Faults are injected during the first phase,
/// in which no invariant may be violated. Then all faults are cleared, and within a time limit the cluster must serve all clients and all
/// members must reach the same state.
/// </summary>
internal sealed class Simulator : ISimulator
{
    private const int RecoveryMillisecondsMax = 60_000;

    private readonly Scheduler _scheduler = new();
    private readonly ClusterUnderTest _cluster;
    private readonly ClientHistory _history;
    private readonly List<SimulatedClient> _clients = [];
    private readonly List<SimulatedWatcher> _watchers = [];
    private readonly List<SimulatedLeaseHolder> _holders = [];
    private readonly BatchWriter? _batches;
    private readonly UpgradeClient _upgrade;
    private readonly QuotaClient? _quotas;
    private readonly SimulatedLister? _lister;
    private readonly SeededRandom _random;
    private readonly Nemesis _nemesis;
    private readonly MembershipNemesis _membershipNemesis;

    public Simulator(ulong seed, Components? components = null, bool keepsTrace = false, TimelineRecorder? timeline = null)
    {
        Trace = new Trace(() => Now, keepsTrace, timeline);
        _random = new SeededRandom(seed);
        components ??= Components.Standard;
        var settings = components.Settings(DrawSettings(seed, _random));
        Trace.Start($"seed {seed} {settings}");
        _cluster = new ClusterUnderTest(_scheduler, Trace, settings, components, _random);
        _history = new ClientHistory(_cluster.Reference);
        _membershipNemesis = new MembershipNemesis(_cluster, _random.Fork());
        _nemesis = new Nemesis(_cluster, _membershipNemesis, _random.Fork());
        _cluster.StartInitialMembers();
        for (var client = 1; client <= settings.Clients; client++)
            _clients.Add(new SimulatedClient(_cluster, _history, client, hasSession: client % 2 == 0, _random.Fork()));
        for (var watcher = 1; watcher <= settings.Watchers; watcher++)
            _watchers.Add(new SimulatedWatcher(_cluster, watcher, _random.Fork()));
        for (var holder = 1; holder <= settings.LeaseHolders; holder++)
            _holders.Add(new SimulatedLeaseHolder(_cluster, holder, _random.Fork()));
        if (settings.Watchers > 0)
            _batches = new BatchWriter(_cluster, _random.Fork());
        _upgrade = new UpgradeClient(_cluster, _random.Fork());
        if (_batches is not null && seed % 2 == 0)
            _quotas = new QuotaClient(_cluster, _random.Fork());
        if (_batches is not null)
            _lister = new SimulatedLister(_cluster, _random.Fork());
    }

    /// <summary>Returns the settings derived from a seed.</summary>
    public static RunSettings SettingsOf(ulong seed) => DrawSettings(seed, new SeededRandom(seed));

    public long Now => _scheduler.Now;

    public Trace Trace { get; }

    public RunSummary Summary => new()
    {
        SimulatedMilliseconds = Now,
        Elections = _cluster.Checker.Elections,
        Crashes = _nemesis.Crashes,
        DiskFaults = _nemesis.DiskFaults,
        Pauses = _nemesis.Pauses,
        Lost = _cluster.Network.Lost,
        Reordered = _cluster.Network.Reordered,
        Repeated = _cluster.Network.Repeated,
        Changes = _cluster.Membership.Changes,
        Requests = _cluster.Checker.Responses,
        Events = _watchers.Sum(static watcher => watcher.DeliveredEvents),
        Lists = _lister?.Lists ?? 0,
        Leases = _cluster.Leases.EndedCount,
    };

    private Configuration LatestConfiguration => _cluster.Membership.LatestConfiguration;

    private static RunSettings DrawSettings(ulong seed, SeededRandom random)
    {
        var forked = random.Fork();
        var settings = RunSettings.Draw(forked).WithSmallSizes(forked);
        return (seed % 16) switch
        {
            13 => settings.WithStaleLeaders(forked),
            15 => settings.WithFrequentTransfers(),
            _ => settings,
        };
    }

    /// <summary>Runs the seed until the cluster has recovered.</summary>
    /// <exception cref="SafetyViolationException">An invariant was violated, or the cluster did not recover.</exception>
    public void Run()
    {
        _nemesis.Begin();
        _membershipNemesis.Begin();
        if (_cluster.Settings.HasStaleLeaders)
            new StaleLeaderNemesis(_cluster, _random.Fork()).Begin();
        _clients.ForEach(static client => client.Begin());
        _watchers.ForEach(static watcher => watcher.Begin());
        _holders.ForEach(static holder => holder.Begin());
        _batches?.Begin();
        _upgrade.Begin();
        _quotas?.Begin();
        _lister?.Begin();
        _scheduler.RunUntil(() => Now >= _cluster.Settings.DurationMilliseconds);
        Heal();
        _history.Check();
    }

    /// <summary>
    /// Clears all faults and runs the cluster until it has recovered: each client has received responses to all kinds of requests, each
    /// watcher has received all events, abandoned leases have expired, and all members of the latest configuration have applied all
    /// committed entries. Their states must be identical.
    /// </summary>
    private void Heal()
    {
        Trace.Fault(null, $"all faults end");
        _cluster.IsHealing = true;
        _cluster.Network.Heal();
        foreach (var member in _cluster.Members.ToList())
        {
            member.Heal();
            if (_cluster.Membership.IsRemoved(member.Id) && _random.Below(2) == 0)
                member.Decommission();
        }

        StartStoppedMembers();
        var deadline = Now + RecoveryMillisecondsMax;
        _scheduler.RunUntil(() =>
        {
            SafetyChecker.Verify(
                Now < deadline,
                SafetyRule.Progress,
                $"the cluster has not recovered {RecoveryMillisecondsMax} ms after the last fault: the members of "
                + $"{LatestConfiguration} have applied the indexes "
                + $"{string.Join(", ", LatestConfiguration.Members.Select(id => _cluster.Find(id)?.Monitor.Applied.ToString() ?? "-"))} "
                + $"of {_cluster.Checker.LastApplied}; "
                + $"served: {_clients.Count(client => client.IsDone)} of {_clients.Count} clients, "
                + $"{_watchers.Count(static watcher => watcher.IsDone)} of {_watchers.Count} watchers, "
                + $"{_holders.Count(static holder => holder.IsDone)} of {_holders.Count} lease holders"
                + $"{(_lister?.IsDone == false ? ", not the lister" : "")}; "
                + $"{_cluster.Reference.Leases.Count(IsAbandoned)} abandoned leases have not expired");
            return _clients.TrueForAll(static client => client.IsDone)
                && _batches?.IsDone != false
                && _lister?.IsDone != false
                && _upgrade.IsDone
                && _watchers.TrueForAll(static watcher => watcher.IsDone)
                && _holders.TrueForAll(static holder => holder.IsDone)
                && !_cluster.Reference.Leases.Any(IsAbandoned)
                && LatestConfiguration.Members.All(id => _cluster.FindRunning(id)?.Monitor.Applied == _cluster.Checker.LastApplied);
        });
        foreach (var id in LatestConfiguration.Members)
        {
            _cluster.Checker.CheckState(
                id, new EntryId(default, _cluster.Checker.LastApplied), StateHash.Of(_cluster.Find(id)!.Store.Present));
            _cluster.Find(id)!.Monitor.CheckSizeInUse();
        }
    }

    private bool IsAbandoned(long lease) => !_holders.Exists(holder => holder.Keeps(lease));

    /// <summary>
    /// Starts all stopped members. This repeats every second, because a member may detect a disk failure and stop only later.
    /// </summary>
    private void StartStoppedMembers()
    {
        foreach (var member in _cluster.Members
            .Where(static member => member is { IsUp: false, Disk.IsCorrupt: false, IsDecommissioned: false }).ToList())
            member.Start();
        _scheduler.Schedule(1_000, StartStoppedMembers);
    }
}
