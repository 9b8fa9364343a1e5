// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.Consensus;
using Raft.World.Checks;

namespace Raft.World;

/// <summary>
/// A member with the production consensus core, a disk that loses unsynced writes in a power failure, and a state machine that stores the
/// latest command.
/// </summary>
internal sealed class ClusterMember(IMemberHost cluster, MemberId id, SeededRandom random, Configuration founders)
{
    private const int OutputsMax = 1000;

    /// <summary>
    /// How long a leader may go without hearing from a quorum: two election timeouts, plus a margin for delayed responses.
    /// </summary>
    private const int SilenceMsMax = ((2 * Cluster.ElectionTicks) + 5) * Cluster.TickMs;

    private readonly Queue<(long CompletesAt, Output Output)> _writes = new();
    private readonly Dictionary<ulong, long> _reads = [];
    private readonly Dictionary<MemberId, long> _heardAt = [];
    private LogIndex _checkedCommit;
    private Term _ledTerm;
    private long _quorumSince;
    private StalledLeaderCheck _stall = new(0);
    private string _lastCommand = "";

    public MemberId Id => id;

    /// <summary>The consensus core, or null while the member is stopped.</summary>
    public ConsensusModule? Core { get; private set; }

    /// <summary>The log as the member sees it, including entries that are not durable yet.</summary>
    public MemberLog Log { get; } = new();

    public CoreDisk Disk { get; } = new();

    public long NextTick { get; private set; } = long.MaxValue;

    /// <summary>The time at which the election timer was started.</summary>
    public long TimerStart => Core is null ? 0 : NextTick - ((Core.State.ElectionElapsed + 1) * Cluster.TickMs);

    public long NextSync => _writes.TryPeek(out var write) ? Math.Max(write.CompletesAt, StalledUntil) : long.MaxValue;

    /// <summary>The time at which a stalled disk resumes completing writes.</summary>
    public long StalledUntil { get; private set; }

    /// <summary>A counter that is incremented on every visible state change.</summary>
    public int Version { get; private set; }

    /// <summary>Whether the state machine completes its entries only in <see cref="CompleteApplying"/>.</summary>
    public bool IsLagging { get; set; }

    /// <summary>The objects that determine the member's response to any input other than a tick.</summary>
    public object?[] State => [Core?.State, Disk, _writes.Select(static write => write.Output), _reads];

    public bool HoldsDurably(EntryId entry) => Disk.Log.Holds(entry);

    public void Start()
    {
        if (Disk.HardState.Term == Term.Zero && founders != Configuration.Empty)
            Initialize();
        Log.Reset(Disk.Log.Base, Disk.Log.Entries);
        (_checkedCommit, _ledTerm, _lastCommand) = (default, default, "");
        StartClock();
        Run(() =>
        {
            Core = new ConsensusModule(
                new ConsensusOptions
                {
                    Id = id,
                    Random = random.Below,
                    HeartbeatTicks = Cluster.HeartbeatTicks,
                    ElectionTicks = Cluster.ElectionTicks,
                    AppendBytesMax = 1, // One entry per message, so that entries can be shown and dropped individually.
                    Rules = cluster.Rule.Rules,
                },
                Disk.Recover());
            ProcessOutput();
        });
    }

    /// <summary>Stops the process. The operating system completes the pending writes, unless the power fails as well.</summary>
    public void Stop(bool losesPower)
    {
        while (!losesPower && _writes.TryDequeue(out var write))
            Write(write.Output);
        _writes.Clear();
        _reads.Clear();
        Core = null;
        NextTick = long.MaxValue;
        Version++;
    }

    /// <summary>Loses power after the pending entries have reached the disk, but before their commit index has.</summary>
    public void Tear()
    {
        var commit = Disk.HardState.Commit;
        Stop(losesPower: false);
        Disk.HardState = Disk.HardState with { Commit = commit };
    }

    /// <summary>Starts the member or ends its faults. The time for which it was frozen does not count against it.</summary>
    public void Recover()
    {
        (IsLagging, StalledUntil, _quorumSince, _stall) = (false, 0, cluster.Now, new(cluster.Now));
        StartClock();
        if (Core is null)
            Start();
        else
            CompleteApplying();
    }

    public void CompleteApplying() => Do(static core => core.Applied(core.State.LastApplying));

    /// <summary>Makes a follower give up on its leader, so that it no longer ignores vote requests.</summary>
    public void SuspectLeader() => Do(static core => core.ConnectionRefused(core.Leader));

    /// <summary>Advances a leader's clock by one heartbeat interval.</summary>
    public void Beat() => Do(static core =>
    {
        for (var tick = 0; tick < Cluster.HeartbeatTicks && core.Role == Role.Leader; tick++)
            core.Tick();
    });

    /// <summary>Restarts the member with entries of the given terms on its disk, as in the figures of the Raft paper.</summary>
    public void Stage(IReadOnlyList<ulong> entryTerms, ulong term)
    {
        Stop(losesPower: true);
        Initialize();
        foreach (var entryTerm in entryTerms)
        {
            var word = ((char)('a' + ((entryTerm - 1) % 26))).ToString();
            Disk.Log.Write(new LogEntry(
                new EntryId(new Term(entryTerm), Disk.Log.Last.Index.Next), EntryKind.Command, Encoding.UTF8.GetBytes(word)));
        }

        Disk.HardState = new HardState(new Term(Math.Max(term, Disk.Log.Last.Term.Value)), MemberId.None, Cluster.Origin.Index);
        Start();
    }

    public void StallDisk(long until) => StalledUntil = until;

    /// <summary>Replaces the applied entries with a snapshot.</summary>
    public void Compact() => Do(core =>
    {
        var applied = core.State.LastApplied;
        if (applied != core.State.LastApplying)
            return; // The configuration of a lagging member can be ahead of its state.
        core.Compact(applied);
        Disk.BaseConfiguration = core.State.Configuration;
        Disk.Log.CompactTo(applied);
        Log.CompactTo(applied);
    });

    /// <summary>Requests a linearizable read for a client that has already observed all entries up to the given index.</summary>
    public bool Read(ulong request, LogIndex known, ReadConfirmation? confirmation = null)
    {
        // Register the read first, because it may complete synchronously.
        _reads[request] = (long)known.Value;
        var isAccepted = false;
        Do(core => isAccepted = core.RequestRead(request, confirmation));
        if (!isAccepted)
            _reads.Remove(request);
        return isAccepted;
    }

    /// <summary>Sends a request for a read index, for a client that has already observed all entries up to the given index.</summary>
    public void Ask(LogIndex known) => Do(core => cluster.Send(new FollowerRead(core.ConfirmLeader(), known)));

    /// <summary>Receives a follower's request for a read index.</summary>
    /// <param name="knownNow">The index that a client has observed by now, whose read is too late for this request.</param>
    public bool Answer(ulong request, FollowerRead read, LogIndex knownNow)
    {
        var known = cluster.Rule.LateReadsJoin ? knownNow : read.Known;
        return Read(request, known, read.Confirmation);
    }

    public void Tick()
    {
        NextTick += Cluster.TickMs;
        var core = Core!;
        var before = (core.Role, core.State.ElectionTimeout);
        Run(() =>
        {
            core.Tick();
            if (core.HasOutput || before != (core.Role, core.State.ElectionTimeout))
                ProcessOutput();
            if (core.Role == Role.Leader)
                CheckLeadership(core);
        });
    }

    public void Receive(Message message)
    {
        _heardAt[message.From] = cluster.Now;
        Do(core => core.Receive(message));
    }

    /// <summary>Completes the oldest write.</summary>
    public void Sync()
    {
        if (!_writes.TryDequeue(out var write))
            return;
        Write(write.Output);
        Do(core => core.Persisted(write.Output.PersistSequence));
    }

    /// <summary>Passes an input to the consensus core and processes its output.</summary>
    public void Do(Action<ConsensusModule> input) => Run(() =>
    {
        if (Core is not { } core)
            return;
        input(core);
        ProcessOutput();
    });

    /// <summary>Returns the display text of an entry: its command or its membership change.</summary>
    public static string WordOf(LogEntry entry)
    {
        if (entry.Kind == EntryKind.Command)
            return Encoding.UTF8.GetString(entry.Data.Span);
        var change = ConfigurationChange.Decode(entry.Data);
        return $"{(change.IsRemoval ? '-' : '+')}{change.Member}";
    }

    /// <summary>
    /// Writes the state of an initial member, as if entry 1 had created the cluster. See <c>datastore/Node/InitialState.cs</c>.
    /// </summary>
    private void Initialize()
    {
        Disk.HardState = new HardState(Cluster.Origin.Term, MemberId.None, Cluster.Origin.Index);
        Disk.BaseConfiguration = founders;
        Disk.Log.Reset(Cluster.Origin, []);
    }

    private void StartClock() => NextTick = cluster.Now + 10 + (long)(id.Value * 17 % Cluster.TickMs);

    /// <summary>Runs an action and stops the member if it detects an inconsistency in its own state, as in production.</summary>
    private void Run(Action action)
    {
        try
        {
            action();
        }
        catch (InvariantViolationException violation)
        {
            cluster.Report(SafetyRule.InternalInvariant, $"member {id} stops: {violation.Message}", id);
            Stop(losesPower: true);
        }
    }

    private void ProcessOutput()
    {
        Version++;
        var core = Core!;
        for (var outputs = 0; core.HasOutput; outputs++)
        {
            Invariant.Holds(outputs < OutputsMax, "a single input must not cause unlimited output");
            var output = core.TakeOutput();
            Append(output);
            if (output.PersistSequence != 0)
                _writes.Enqueue((cluster.Now + Cluster.SyncMs, output));
            foreach (var message in output.Messages)
                Send(core, message);
            foreach (var entry in output.Committed)
                Apply(core, entry);
            foreach (var read in output.ReleasedReads)
                Respond(read);
            foreach (var request in output.DroppedReads)
                _reads.Remove(request);
        }

        CheckState(core);
    }

    private void Append(Output output)
    {
        if (output.InstallSnapshot is { } snapshot)
            Log.Reset(snapshot.Last, []);
        foreach (var entry in output.Entries)
        {
            cluster.Check(checker => checker.CheckLogged(id, Log.IdAt(entry.Id.Index.Previous), entry));
            Log.Write(entry);
        }
    }

    private void Write(Output output)
    {
        Disk.Write(output);
        if (output.HardState is { } state)
            Disk.HardState = cluster.Rule.Persist(state);
    }

    private void Send(ConsensusModule core, Message message)
    {
        if (message.Kind is MessageKind.VoteResponse or MessageKind.AppendResponse)
            cluster.Check(checker => checker.CheckSent(message, core.Term, Disk.HardState, HoldsDurably));
        if (message.Kind == MessageKind.SnapshotRequest)
            message = message with { Snapshot = new(Log.IdAt(core.State.LastApplied), core.State.Configuration) };
        cluster.Send(core, message);
    }

    private void Apply(ConsensusModule core, LogEntry entry)
    {
        cluster.Check(_ => SafetyChecker.Verify(
            HoldsDurably(entry.Id), SafetyRule.DurableApply, $"member {id} applies entry {entry.Id.Index}, which is not on its disk", id));
        cluster.Apply(id, core.Term, entry);
        if (entry.Kind == EntryKind.ConfigurationChange)
            _quorumSince = cluster.Now;
        else if (!entry.Data.IsEmpty)
            _lastCommand = WordOf(entry);
        if (!IsLagging)
            core.Applied(entry.Id.Index);
    }

    private void Respond(ReleasedRead read)
    {
        if (!_reads.Remove(read.Context, out var known))
            return;
        cluster.Note($"Member {id} responds to the read{(_lastCommand.Length > 0 ? $" with \"{_lastCommand}\"" : "")}.");
        cluster.Check(checker => checker.CheckResponse($"a read at member {id}", known, (long)read.Index.Value, id));
    }

    private void CheckState(ConsensusModule core)
    {
        var (commit, term) = (core.Commit, core.Term);
        cluster.Check(_ => SafetyChecker.Verify(
            commit >= _checkedCommit, SafetyRule.CommitIndex,
            $"the commit index of member {id} decreases from {_checkedCommit} to {commit}", id));
        if (_ledTerm == term && commit > _checkedCommit)
            cluster.Check(_ => SafetyChecker.CheckCommittedTerm(id, Log.IdAt(commit), term));
        _checkedCommit = commit;
        if (core.Role != Role.Leader)
        {
            _ledTerm = default;
            return;
        }

        if (_ledTerm != term)
            (_ledTerm, _quorumSince, _stall) = (term, cluster.Now, new(cluster.Now));
        cluster.Check(checker => checker.CheckLeader(id, term, Log.Last.Index, Log.Holds));
    }

    /// <summary>Checks whether a leader should have stepped down.</summary>
    private void CheckLeadership(ConsensusModule core)
    {
        var configuration = core.State.Configuration;
        cluster.Check(_ => SafetyChecker.Verify(
            configuration.Voters.Contains(id), SafetyRule.RemovedLeader,
            $"member {id} still leads term {core.Term}, although it was removed", id));
        var active = configuration.Voters.Count(voter =>
            voter == id || cluster.Now - Math.Max(_quorumSince, _heardAt.GetValueOrDefault(voter)) <= SilenceMsMax);
        cluster.Check(_ => SafetyChecker.Verify(
            active >= configuration.Quorum,
            SafetyRule.CheckQuorum,
            $"member {id} still leads term {core.Term}, although no quorum has responded for {SilenceMsMax} ms",
            id));

        var heardAllAt = configuration.Voters.Select(voter => voter == id ? cluster.Now : _heardAt.GetValueOrDefault(voter));
        var holds = _stall.Holds(core, cluster.Now, heardAllAt.DefaultIfEmpty().Min());
        cluster.Check(_ => SafetyChecker.Verify(
            holds, SafetyRule.HealthyMajority,
            $"member {id} still leads term {core.Term}, although its disk has been stalled for {StalledLeaderCheck.StalledMsMax} ms",
            id));
    }
}
