// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Serving;
using Raft.Simulation.Checks;
using Raft.Simulation.Disks;
using Raft.World.Checks;

namespace Raft.Simulation.Members;

/// <summary>Observes one member through its ports and its status, and checks the rules that concern a single member.</summary>
internal sealed class MemberMonitor(ClusterUnderTest cluster, SimulatedMember member)
{
    /// <summary>
    /// How long a leader may go without hearing from a quorum: two election timeouts, plus a margin for delayed responses.
    /// </summary>
    private const long SilentTicksMax = 25;

    private readonly Dictionary<MemberId, long> _lastMessageAt = [];
    private LogImage _memory = new(new RecoveredLog(default, EntryId.Zero, []));
    private EntryId _applied;
    private Configuration _configuration = Configuration.Empty;
    private LogIndex _commit;

    /// <summary>
    /// The index of a snapshot whose log writes the member still holds back. They are older than the current commit index, so they are
    /// judged by this one.
    /// </summary>
    private LogIndex? _installing;

    private Term _ledTerm;
    private long _revision;
    private long _ticks;
    private long _quorumSince;

    /// <summary>The configuration that the core uses. It is ahead of the stored one while a write of the store stalls.</summary>
    private Configuration _coreConfiguration = Configuration.Empty;

    /// <summary>The log as written by the member, including entries that are not durable yet.</summary>
    public LogImage Memory => _memory;

    public LogIndex Applied => _applied.Index;

    /// <summary>The configuration as of the applied index.</summary>
    public Configuration Configuration => _configuration;

    /// <summary>Compares a recovered log with the writes that were completed before the member stopped.</summary>
    public static void CheckRecovered(MemberId member, LogImage durable, RecoveredLog recovered)
    {
        var found = new LogImage(recovered);
        SafetyChecker.CheckHardState(member, durable.HardState, found.HardState);
        foreach (var entry in durable.Entries)
        {
            if (entry.Id.Index <= found.Base.Index)
                continue;
            var kept = found.At(entry.Id.Index);
            SafetyChecker.Verify(
                kept is not null
                    && (kept.Id.Term > entry.Id.Term || (kept.Id == entry.Id && kept.Data.Span.SequenceEqual(entry.Data.Span))),
                SafetyRule.DurableLog,
                $"member {member} had persisted entry {entry.Id.Index} of term {entry.Id.Term}, but its log now contains "
                    + (kept is null ? "no such entry" : $"one of term {kept.Id.Term}, or different data"),
                member);
            if (kept!.Id != entry.Id)
                return; // The member stopped while it was replacing this entry and all later ones.
        }
    }

    /// <summary>Called with the recovered log before the node is created.</summary>
    public void OnStarting(RecoveredLog recovered)
    {
        _memory = new LogImage(recovered);
        (_commit, _installing) = (default, null);
        _ledTerm = default;
        _revision = 0;
    }

    /// <summary>Called when the node has recovered its state.</summary>
    public void OnStarted(ConsensusStatus status)
    {
        _applied = new EntryId(default, status.Applied);
        _configuration = status.Configuration;
    }

    public void OnAppend(LogWrite write)
    {
        foreach (var entry in write.Entries)
        {
            cluster.Checker.CheckLogged(member.Id, GetPrevious(write, entry), entry);
            SafetyChecker.Verify(
                entry.Id.Index > (_installing ?? _commit) || write.Snapshot is not null || Memory.Holds(entry.Id),
                SafetyRule.CommittedEntries,
                $"member {member.Id} replaces entry {entry.Id.Index}, although its commit index is {_commit}",
                member.Id);
        }

        _memory.Write(write);
    }

    /// <summary>Called when a snapshot has replaced the state.</summary>
    public void OnInstalled(EntryId last, Configuration configuration)
    {
        SafetyChecker.Verify(
            last.Index > _applied.Index,
            SafetyRule.ApplyOrder,
            $"member {member.Id} installs a snapshot of index {last.Index} after it has applied index {_applied.Index}",
            member.Id);
        (_applied, _configuration, _installing) = (last, configuration, last.Index);
        cluster.Trace.Note(member.Id, $"member {member.Id} installs a snapshot of {last}");
        cluster.Checker.SampleState(member.Id, last, () => StateHash.Of(member.Store.Present));
    }

    /// <summary>Called after the member has applied more entries.</summary>
    public void OnApplied(EntryId last, Configuration configuration)
    {
        if (last.Index < _applied.Index || (last.Index == _applied.Index && _applied.Term != default))
        {
            SafetyChecker.Verify(
                last == _applied, SafetyRule.ApplyOrder, $"member {member.Id} applies entry {last.Index} after entry {_applied.Index}",
                member.Id);
            return; // The batch did not apply any entries, as is the case for a compaction step.
        }

        for (var index = _applied.Index.Next; index <= last.Index; index = index.Next)
        {
            var entry = _memory.At(index);
            SafetyChecker.Verify(
                entry is not null, SafetyRule.ApplyOrder, $"member {member.Id} applies entry {index}, which its log does not contain",
                member.Id);
            var isFirst = index > cluster.Checker.LastApplied;
            if (isFirst)
                SafetyChecker.CheckDurableOnQuorum(member.Id, entry.Id, cluster.IsDurableOnQuorum(entry.Id));
            cluster.Checker.CheckApplied(member.Id, _memory.HardState.Term, entry);
            if (isFirst)
                cluster.Reference.Apply(entry);
            if (entry.Kind == EntryKind.ConfigurationChange)
            {
                var change = ConfigurationChange.Decode(entry.Data);
                _configuration = _configuration.Apply(change);
                cluster.Trace.Note(member.Id, $"member {member.Id} uses the configuration {_configuration}");
                cluster.Membership.OnConfigurationApplied(index, _configuration);
            }
        }

        _applied = last;
        SafetyChecker.Verify(
            configuration == _configuration,
            SafetyRule.Membership,
            $"after entry {last.Index}, member {member.Id} stores the configuration {configuration} instead of {_configuration}",
            member.Id);
        cluster.Checker.SampleState(member.Id, last, () => StateHash.Of(member.Store.Present));
    }

    public void OnTick() => _ticks++;

    /// <summary>The size in use must not depend on the starts, snapshots and sweeps that have led to a state.</summary>
    public void CheckSizeInUse()
    {
        using var view = member.Node!.Store.OpenView();
        var reported = (member.Node.Store.Live.Bytes, member.Node.Store.Live.KeyBytes);
        var scanned = LiveSize.Measure(view, static () => { });
        SafetyChecker.Verify(
            reported.Bytes is null || reported == scanned, SafetyRule.InternalInvariant,
            $"member {member.Id} reports {reported} bytes in use, but a scan finds {scanned}", member.Id);
    }

    /// <summary>Called for each message that the member receives.</summary>
    public void OnMessage(MemberId from) => _lastMessageAt[from] = _ticks;

    /// <summary>Checks the status of the member after its event loop has run.</summary>
    public void CheckStatus(NodeStatus status)
    {
        var consensus = status.Consensus;
        var commit = consensus.Commit;
        SafetyChecker.Verify(
            commit >= _commit, SafetyRule.CommitIndex, $"the commit index of member {member.Id} decreases from {_commit} to {commit}",
            member.Id);
        if (_ledTerm == consensus.Term && commit > _commit && _memory.At(commit) is { } committed)
            SafetyChecker.CheckCommittedTerm(member.Id, committed.Id, consensus.Term);
        (_commit, _installing) = (commit, _memory.Base.Index < _installing ? _installing : null);
        var isLeader = consensus.Role == Role.Leader;
        if (isLeader && (_ledTerm != consensus.Term || _coreConfiguration != consensus.Configuration))
            _quorumSince = _ticks;
        (_ledTerm, _coreConfiguration) = (isLeader ? consensus.Term : default, consensus.Configuration);
        if (isLeader)
        {
            SafetyChecker.Verify(
                consensus.Configuration.Voters.Count(IsActive) >= consensus.Configuration.Quorum,
                SafetyRule.CheckQuorum,
                $"member {member.Id} remains leader of term {consensus.Term} after {SilentTicksMax} ticks without messages from a quorum",
                member.Id);
            cluster.Checker.CheckLeader(member.Id, consensus.Term, consensus.Last.Index, _memory.Holds);
            if (consensus.Configuration.Contains(member.Id))
                cluster.Membership.OnChangeConfirmed(consensus.Applied);
        }
        else if (status.IsRemoved)
        {
            cluster.Membership.OnChangeConfirmed(consensus.Applied);
        }

        var revision = member.Node!.Store.Revision;
        SafetyChecker.Verify(
            revision >= _revision, SafetyRule.Revision, $"the revision of member {member.Id} decreases from {_revision} to {revision}",
            member.Id);
        _revision = revision;
    }

    private bool IsActive(MemberId voter) =>
        voter == member.Id || _ticks - Math.Max(_quorumSince, _lastMessageAt.GetValueOrDefault(voter)) <= SilentTicksMax;

    private EntryId GetPrevious(LogWrite write, LogEntry entry)
    {
        var first = write.Entries[0].Id.Index;
        return entry.Id.Index > first ? write.Entries[(int)(entry.Id.Index.Value - first.Value) - 1].Id
            : write.Snapshot ?? _memory.Before(first);
    }
}
