// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Simulation.Disks;
using Raft.Simulation.Network;
using Raft.Storage.Log;
using Raft.World;
using Raft.World.Checks;
using Message = Raft.Consensus.Message;

namespace Raft.Simulation.Members;

/// <summary>
/// A simulated member: the production node and log with a simulated disk, clock and network. It can crash at any step and restarts from the
/// durable contents of its disks.
/// </summary>
internal sealed class SimulatedMember : INetworkHost
{
    /// <summary>Maximum duration of an expensive command that runs in the background.</summary>
    private const int ExpensiveCommandMsMax = 300;

    private const int EpochSeconds = 1_700_000_000;

    private readonly ClusterUnderTest _cluster;
    private LogImage _durableAtCrash = new(new RecoveredLog(default, EntryId.Zero, []));
    private PendingAction _iteration = null!;
    private PendingAction _poll = null!;
    private PendingAction _catchUp = null!;
    private Exception? _failure;
    private long _pausedUntil;
    private bool _isPublishingName;
    private int _stepsUntilCrash = int.MaxValue;

    /// <summary>
    /// Creates a member and initializes its disk. <paramref name="initialMembers"/> are the members of a new cluster, or null if the member
    /// joins an existing one.
    /// </summary>
    public SimulatedMember(ClusterUnderTest cluster, MemberId id, IReadOnlyList<Member>? initialMembers, SeededRandom random)
    {
        _cluster = cluster;
        Random = random;
        Id = id;
        Disk = new MemberDisk(cluster, this);
        Ports = new MemberPorts(cluster, this);
        Monitor = new MemberMonitor(cluster, this);
        Software = cluster.Components.CreateSoftware();
        if (!cluster.Settings.MixesVersions || initialMembers is null)
            Software.Upgrade();
        TickMilliseconds = random.Between(90, 110);
        cluster.Trace.AddMember(id);
        SegmentedLog.Create(Disk.Content, LogOptions, Identity);
        if (initialMembers is not null)
            InitialState.WriteAsync(Store, initialMembers).GetAwaiter().GetResult();
        Store.OnStep = CrashIfDue;
        Store.Stalls = () => !cluster.IsHealing && cluster.Settings.StallChance > 0 && Random.Chance(cluster.Settings.StallChance);
        Store.OnApplied = Monitor.OnApplied;
        Store.OnInstalled = Monitor.OnInstalled;
        Store.Later = done => After(Random.Below(Disk.DrawSyncMs() + 1), done);
    }

    public MemberId Id { get; }

    public SeededRandom Random { get; }

    public MemberMonitor Monitor { get; }

    public MemberPorts Ports { get; }

    public MemberSoftware Software { get; }

    public MemberDisk Disk { get; }

    public SimulatedStore Store { get; } = new();

    /// <summary>The write-ahead log, or null while the member is stopped.</summary>
    public SimulatedLog? Log { get; private set; }

    public Node.Node? Node { get; private set; }

    public bool IsUp => Node is not null;

    /// <summary>Whether the member was removed from the cluster and will not start again.</summary>
    public bool IsDecommissioned { get; private set; }

    public int Incarnation { get; private set; }

    /// <summary>The tick interval. It varies between members to simulate clock drift.</summary>
    public int TickMilliseconds { get; }

    /// <summary>Difference between the member's wall clock and the simulated time.</summary>
    public long ClockOffsetMs { get; set; }

    public bool IsLeader => Node?.Status.IsLeader == true;

    private LogOptions LogOptions => new()
    {
        SegmentBytes = _cluster.Settings.SegmentBytes,
        FrameBytesMax = 4096,
        ZeroAhead = _cluster.Settings.ZeroAhead,
        KeepsSpare = _cluster.Settings.SlackBytes is not null,
        UnixTimeMs = UnixTimeMs,
    };

    private LogImage DurableLog => Log?.Durable ?? _durableAtCrash;

    private LogIdentity Identity => new(ClusterUnderTest.ClusterId, Id);

    /// <summary>Whether the log contains the entry durably, or the durable state contains its effect.</summary>
    public bool HoldsDurably(EntryId entry) => DurableLog.Holds(entry) || entry.Index <= Store.DurablyApplied;

    public void Start()
    {
        Incarnation++;
        Software.Restart(Random);
        (_isPublishingName, _pausedUntil, _failure) = (false, 0, null);
        _iteration = new PendingAction(this, () => Random.Below(4), RunIterations);
        _poll = new PendingAction(this, () => Random.Between(1, 5), () => Node!.SendDeferredCommit());
        // Use shorter delays during recovery, so that watchers catch up in time even if each step reads only one change.
        _catchUp = new PendingAction(this, () => Random.Below(_cluster.IsHealing ? 4 : 20), CatchUp);
        var dispatch = new PendingAction(this, () => Random.Below(20), () => Node!.Watches.Dispatch());
        Disk.Access(() =>
        {
            var (log, recovered) = SegmentedLog.Open(_cluster.Components.Disk(Disk.Content), LogOptions, Identity);
            recovered = _cluster.Components.Recovered(recovered);
            MemberMonitor.CheckRecovered(Id, _durableAtCrash, recovered);
            Log = new SimulatedLog(this, log, new LogImage(recovered), _cluster.Trace);
            Monitor.OnStarting(recovered);
            var node = CreateNode(Log, recovered);
            var status = node.Status.Consensus;
            Monitor.OnStarted(status);
            _cluster.Trace.MemberStarted(
                Id, $"member {Id} starts in term {status.Term}, log {recovered.Base}..{status.Last}, applied {status.Applied}");
            Node = node;
            node.Watches.WakeDispatch = dispatch.Schedule;
            node.Watches.WakeCatchUp = _catchUp.Schedule;
        });
        if (Node is null)
            return;
        _iteration.Schedule();
        After(Random.Between(1, TickMilliseconds), Tick);
    }

    /// <summary>Stops the member immediately, simulating a power failure or a killed process.</summary>
    public void Crash(string reason)
    {
        _cluster.Trace.MemberStopped(Id, $"member {Id} {reason}; {Log?.PendingWrites ?? 0} writes are pending");
        _cluster.Network.OnStopped(Id, Incarnation);
        _durableAtCrash = DurableLog;
        (Node, Log) = (null, null);
        Incarnation++;
        _stepsUntilCrash = int.MaxValue;
        Disk.Crash();
        Store.Crash(Random);
        if (!_cluster.IsHealing && Random.Chance(_cluster.Settings.BitFlipChance))
            Disk.FlipSpareBit();
    }

    /// <summary>Stops the member permanently.</summary>
    public void Decommission()
    {
        IsDecommissioned = true;
        if (IsUp)
            Crash("is decommissioned");
    }

    /// <summary>Suspends the member, as SIGSTOP does. Its events and messages are delayed until it resumes.</summary>
    public void Pause(int milliseconds)
    {
        _cluster.Trace.Fault(Id, $"member {Id} is suspended for {milliseconds} ms");
        _pausedUntil = Math.Max(_pausedUntil, _cluster.Scheduler.Now + milliseconds);
    }

    /// <summary>Makes the member lose power after a number of steps. Each disk write or sent message counts as a step.</summary>
    public void CrashAfter(int steps) => _stepsUntilCrash = steps;

    /// <summary>Clears all faults on this member except log corruption.</summary>
    public void Heal()
    {
        (_stepsUntilCrash, _pausedUntil) = (int.MaxValue, 0);
        Disk.Heal();
    }

    /// <summary>Counts a step and triggers the scheduled power failure if it is due.</summary>
    /// <exception cref="PowerLossException">The member loses power before this step.</exception>
    public void CrashIfDue()
    {
        if (_stepsUntilCrash-- <= 0)
            throw new PowerLossException();
    }

    public void After(int milliseconds, Action action)
    {
        var incarnation = Incarnation;
        _cluster.Scheduler.Schedule(milliseconds, () => Run(incarnation, action));
    }

    public void Receive(Message message)
    {
        Monitor.OnMessage(message.From);
        Node!.Receive(message);
    }

    public long UnixTimeMs() => (EpochSeconds * 1000L) + _cluster.Scheduler.Now + ClockOffsetMs;

    private Node.Node CreateNode(SimulatedLog log, RecoveredLog recovered)
    {
        var ports = new NodePorts(
            _cluster.Components.Log(log), _cluster.Components.Store(Store), Ports, _cluster.Components.Forwarder(this),
            _ => _iteration.Schedule(),
            command => After(Random.Between(1, ExpensiveCommandMsMax), command), error => _failure = error)
        {
            RunScan = scan => After(Random.Between(1, ExpensiveCommandMsMax), () => scan(static () => { })),
            SpareLog = LogOptions.KeepsSpare ? _cluster.Components.SpareLog(log) : null,
            SpareLogLost = error => SafetyChecker.Verify(
                Disk.HasDamagedSpare, SafetyRule.DurableLog, $"member {Id} cannot read its intact spare log: {error.Message}", Id),
        };
        try
        {
            return new Node.Node(_cluster.Components.Options(_cluster.CreateNodeOptions(this)), ports, recovered);
        }
        catch (InvariantViolationException error)
        {
            throw new SafetyViolationException(SafetyRule.InternalInvariant, $"member {Id} stops: {error.Message}", Id, error);
        }
    }

    private void Run(int incarnation, Action action)
    {
        if (incarnation != Incarnation)
            return;
        if (_cluster.Scheduler.Now < _pausedUntil)
            _cluster.Scheduler.Schedule(_pausedUntil - _cluster.Scheduler.Now, () => Run(incarnation, action));
        else
            action();
    }

    private void Tick()
    {
        _cluster.Trace.Tick(Id);
        Node!.Tick();
        if (_cluster.Settings.SlackBytes is { } slack)
            Node.ReportSpace(_cluster.Components.Space(new(RoomBytes: long.MaxValue, SpareLogBytes: slack / 2, HeldLogBytes: slack)));
        if (Node.Store.Summaries.NeedsRefinement)
            Node.Store.Summaries.Refine(static () => { });
        if (Node.Store.Live.Bytes is null)
            Node.Store.Live.Scan(static () => { });
        Monitor.OnTick();
        PublishName();
        After(TickMilliseconds, Tick);
    }

    /// <summary>Publishes the name of a member that was added without one, as the server does on startup.</summary>
    private void PublishName()
    {
        if (_isPublishingName || Node!.Members.FirstOrDefault(member => member.ID == Id.Value) is not { Name.Length: 0 })
            return;
        _isPublishingName = true;
        var attributes = new MemberAttributes { MemberId = Id.Value, Name = $"m{Id}" };
        _cluster.Scheduler.OnCompleted(Node.ProposeAsync(new Command { MemberAttributes = attributes }), _ => _isPublishingName = false);
    }

    private void CatchUp()
    {
        if (Node!.Watches.CatchUp())
            _catchUp.Schedule();
    }

    /// <summary>Runs the event loop until it is idle, then checks the member's state.</summary>
    private void RunIterations()
    {
        _cluster.Trace.BeginStep(Id);
        while (Node!.RunIteration())
        {
        }

        switch (_failure)
        {
            case null:
                if (Node.DefersCommitUpdates)
                    _poll.Schedule();
                Monitor.CheckStatus(Node.Status);
                _cluster.Trace.MemberState(Node.Status.Consensus);
                break;
            case PowerLossException:
                Crash("loses power");
                break;
            case IOException error when error.InnerException is not null:
                Crash($"stops: {error.Message}");
                break;
            case SafetyViolationException violation:
                throw new SafetyViolationException(violation.Rule, violation.Observation, violation.Member ?? Id, violation);
            default:
                throw new SafetyViolationException(SafetyRule.InternalInvariant, $"member {Id} stops: {_failure.Message}", Id, _failure);
        }

        _cluster.Trace.EndStep();
    }
}
