// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Consensus;
using Raft.Simulation.Clients;
using Raft.Simulation.Faults;
using Raft.Simulation.Members;
using Raft.Simulation.Timeline;
using Raft.World;
using Raft.World.Checks;

namespace Raft.Simulation;

/// <summary>
/// Runs one seed whose faults never end. <see cref="Simulator"/> checks progress only after it has cleared all faults, and so cannot see a
/// sick member that holds up a healthy majority. Other seeds check the opposite: slowness for which no member is to blame must cause
/// neither an election nor an alarm. In every fifth seed, a member returns while the writes continue, and must catch up.
/// </summary>
internal sealed class SickMemberSimulator : ISimulator
{
    private const int WarmUpMillisecondsMax = 30_000;

    /// <summary>How long a client of the majority may wait, for each sick member that becomes the leader: five election timeouts.</summary>
    private const int WaitMillisecondsMax = 5_000;

    /// <summary>The time after which slow members must no longer lead, and members that cannot serve must report it.</summary>
    private const int SettlingMilliseconds = 15_000;

    private readonly Scheduler _scheduler = new();
    private readonly ClusterUnderTest _cluster;
    private readonly SeededRandom _random;
    private readonly Dictionary<SimulatedMember, SteadyClient> _clients;

    public SickMemberSimulator(ulong seed, Components? components = null, bool keepsTrace = false, TimelineRecorder? timeline = null)
    {
        Trace = new Trace(() => Now, keepsTrace, timeline);
        _random = new SeededRandom(seed);
        var settings = SettingsOf(seed);
        Trace.Start($"seed {seed} {settings}");
        _cluster = new ClusterUnderTest(_scheduler, Trace, settings, components ?? Components.Standard, _random.Fork().Fork());
        _cluster.StartInitialMembers();
        _clients = _cluster.Members.ToDictionary(static member => member, member => new SteadyClient(_cluster, member, _random.Fork()));
    }

    public long Now => _scheduler.Now;

    public Trace Trace { get; }

    public RunSummary Summary => new()
    {
        SimulatedMilliseconds = Now,
        Elections = _cluster.Checker.Elections,
        Lost = _cluster.Network.Lost,
        Requests = _cluster.Checker.Responses,
    };

    private SimulatedMember? Leader => _cluster.Leaders.MaxBy(static leader => leader.Node!.Status.Consensus.Term);

    /// <summary>Returns settings under which healthy members are quick, and messages are lost only because of the chosen fault.</summary>
    public static RunSettings SettingsOf(ulong seed)
    {
        var random = new SeededRandom(seed).Fork();
        var settings = RunSettings.Draw(random) with
        {
            Voters = random.Pick([3, 3, 5]),
            DurationMilliseconds = 30_000,
            DelayMilliseconds = random.Pick([2, 10, 50, 100]),
            SyncMilliseconds = random.Pick([0, 2, 10, 30]),
            CallTimeoutMilliseconds = 7_000,
            LossChance = 0,
            DuplicationChance = 0,
            Reorders = false,
            AbandonedSnapshotChance = 0,
            SnapshotEntries = 200,
            CatchUpEntries = 200,
            AppendsInFlightMax = 64,
            AppendBytesMax = 100_000,
            KeysPerIterationMax = 256,
            MixesVersions = false,
            BitFlipChance = 0,
            StallChance = 0,
            AppendBytesInFlightMax = 1_000_000,
        };

        // Far more is written during a transfer than memory holds.
        return seed % 5 != 0 ? settings : settings with
        {
            SnapshotEntries = 5,
            CatchUpEntries = 5,
            SlackBytes = long.MaxValue,
            LogRetentionMilliseconds = random.Pick([0, 60_000]),
            TransferMilliseconds = random.Between(5_000, 15_000),
        };
    }

    public void Run()
    {
        WarmUp();
        if (_cluster.Settings.TransferMilliseconds > 0)
        {
            ReturnAfterAbsence();
            return;
        }

        switch (_random.Below(8))
        {
            case 0:
                SlowDownAllDisks(thenStopLeader: false);
                break;
            case 1:
                SlowDownAllDisks(thenStopLeader: true);
                break;
            case 2:
                DelaySingleSyncs();
                break;
            default:
                SickenMinority();
                break;
        }
    }

    private void WarmUp()
    {
        new UpgradeClient(_cluster, _random.Fork()).Begin();
        _scheduler.RunUntil(() =>
        {
            Verify(Now < WarmUpMillisecondsMax, $"the cluster has not started");
            return _cluster.Members.All(static member => member.Node!.ClusterVersion == MemberSoftware.NewVersion);
        });
        foreach (var client in _clients.Values)
            client.Begin();
        RunFor(_random.Between(1_000, 3_000), static _ => { });
    }

    private void SickenMinority()
    {
        var healthy = _cluster.Members.ToList();
        var sick = new List<(SimulatedMember Member, Sickness Sickness)>();
        for (var count = _random.Between(1, Quorum.Tolerance(healthy.Count)); count > 0; count--)
        {
            var member = sick.Count == 0 && _random.Below(4) > 0 ? Leader! : _random.Pick(healthy);
            healthy.Remove(member);
            sick.Add((member, _random.Pick(Enum.GetValues<Sickness>())));
            sick[^1].Sickness.Inflict(_cluster, member, _random);
        }

        RunFor(_cluster.Settings.DurationMilliseconds, elapsed =>
        {
            healthy.ForEach(member => VerifyServed(member, sick.Count * WaitMillisecondsMax));
            if (elapsed < sick.Count * SettlingMilliseconds)
                return;

            healthy.ForEach(VerifyNoAlarm);
            foreach (var (member, sickness) in sick)
            {
                var status = member.Node!.Status.Consensus;
                Verify(
                    _clients[member].ReadWaitMilliseconds < 10_000 || status.Leader == MemberId.None || status.Ailment.PreventsServing(),
                    $"member {member.Id} has served no read for 10 s, and reports the ailment {status.Ailment}");
                Verify(
                    sickness != Sickness.SlowDisk || member != Leader || sick.Count > 1 || _cluster.Settings.DelayMilliseconds > 10,
                    $"member {member.Id} still leads with a slow disk");
            }
        });
    }

    /// <summary>A member needs no snapshot if the others retain the log, even after a leader change. Otherwise, it needs one.</summary>
    private void ReturnAfterAbsence()
    {
        var absent = _random.Pick([.. _cluster.Members]);
        var others = _cluster.Members.Where(member => member != absent).ToList();
        absent.Crash("is stopped");
        RunFor(_random.Between(8_000, 20_000), static _ => { });
        if (_random.Below(2) == 0 && Leader is { } leader)
        {
            leader.Crash("restarts");
            leader.Start();
            _clients[leader].Begin();
            RunFor(WaitMillisecondsMax, static _ => { });
        }

        var allowed = _cluster.Network.Snapshots + (_cluster.Settings.LogRetentionMilliseconds == 0 ? 1 : 0);
        absent.Start();
        _clients[absent].Begin();
        RunFor(_cluster.Settings.TransferMilliseconds + SettlingMilliseconds, _ =>
        {
            Verify(_cluster.Network.Snapshots <= allowed, $"member {absent.Id} needs more snapshots than its absence justifies");
            others.ForEach(member => VerifyServed(member, 2 * WaitMillisecondsMax));
        });
        VerifyServed(absent, WaitMillisecondsMax);
        VerifyNoAlarm(absent);
    }

    /// <summary>An election takes a sync of the candidate and then of a voter, which together outlast the election timeout.</summary>
    private void SlowDownAllDisks(bool thenStopLeader)
    {
        var milliseconds = _random.Between(100, thenStopLeader ? 2_500 : 1_500);
        Trace.Fault(null, $"each sync of every member takes {milliseconds} ms longer");
        foreach (var member in _cluster.Members)
            member.Disk.ExtraSyncMs = milliseconds;
        if (!thenStopLeader)
        {
            RunWithoutElectionOrAlarm();
            return;
        }

        Leader!.Crash("is killed");
        var deadline = Now + (2 * WaitMillisecondsMax) + (12 * milliseconds);
        _scheduler.RunUntil(() =>
        {
            Verify(Now < deadline, $"no leader has been elected with syncs of {milliseconds} ms");
            return Leader is not null;
        });
    }

    private void DelaySingleSyncs()
    {
        for (var at = 0; at < _cluster.Settings.DurationMilliseconds; at += _random.Between(3_000, 6_000))
        {
            _scheduler.Schedule(at, () =>
            {
                // Stay below the election timeout of the fastest clock.
                var member = _random.Below(2) == 0 ? Leader! : _random.Pick([.. _cluster.Members]);
                member.Disk.StalledUntil = Now + _random.Between(200, 850);
                Trace.Fault(member.Id, $"the disk of member {member.Id} stalls for {member.Disk.StalledUntil - Now} ms");
            });
        }

        RunWithoutElectionOrAlarm();
    }

    private void RunWithoutElectionOrAlarm()
    {
        var leader = Leader!;
        RunFor(_cluster.Settings.DurationMilliseconds, _ =>
        {
            Verify(leader.IsLeader, $"member {leader.Id} has lost its leadership, although it is not sick");
            foreach (var member in _cluster.Members)
                VerifyNoAlarm(member);
        });
    }

    private void VerifyServed(SimulatedMember member, int waitMax) => Verify(
        _clients[member].WaitMilliseconds <= waitMax, $"the client of the healthy member {member.Id} has not been served for {waitMax} ms");

    private static void VerifyNoAlarm(SimulatedMember member) => Verify(
        member.Node!.Status.Consensus.Ailment == Ailment.None,
        $"the healthy member {member.Id} reports the ailment {member.Node.Status.Consensus.Ailment}");

    private static void Verify(bool holds, FormattableString observation)
    {
        if (!holds)
            throw new SafetyViolationException(SafetyRule.HealthyMajority, observation.ToString(CultureInfo.InvariantCulture), null);
    }

    /// <param name="check">Runs every 100 ms, with the elapsed time.</param>
    private void RunFor(int milliseconds, Action<long> check)
    {
        for (var start = Now; Now < start + milliseconds;)
        {
            var next = Now + 100;
            _scheduler.RunUntil(() => Now >= next);
            check(Now - start);
        }
    }
}
