// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Migration;
using Raft.Node.Membership;
using Raft.Node.Requests;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving;
using Raft.Serving.Watching;

namespace Raft.Node.Applying;

/// <summary>
/// Applies committed entries to the store. The effects of the entries, the applied record and the member directory are written in one
/// atomic batch. Proposals are completed afterwards, so that their callers can read the result.
/// </summary>
internal sealed class Applier
{
    private readonly ConcurrentStore _store;
    private readonly MemberDirectory _directory;
    private readonly WatchHub? _watches;
    private readonly ProposalQueue _proposals;
    private readonly int _keysMax;
    private readonly VersionRules _versions;

    // The results of the prepared batch. The list is reused to avoid an allocation for each batch.
    private readonly List<(PendingProposal Proposal, CommandResult Result)> _results = [];

    public Applier(
        ConcurrentStore store, MemberDirectory directory, WatchHub? watches, ProposalQueue proposals, int keysPerIterationMax,
        VersionRules versions)
    {
        (_store, _directory, _watches, _proposals, _keysMax) = (store, directory, watches, proposals, keysPerIterationMax);
        _versions = versions;
        Record = ReadRecord();
        directory.Load(store);
        History.Load(store);
    }

    public HistoryKeeper History { get; } = new();

    /// <summary>The last applied entry and the configuration as of that entry.</summary>
    public AppliedRecord Record
    {
        get;
        private set => (field, _store.WritesRanges) = (value, value.ClusterVersion >= FormerVersions.RangeDeletions);
    }

    /// <summary>Reloads the state after a snapshot has replaced the store's contents.</summary>
    public void Reload()
    {
        _store.Reload();
        _directory.Load(_store);
        History.Load(_store);
        Record = ReadRecord();
        _watches?.HandleReload();
    }

    /// <summary>Executes entries in one transaction, up to the first expensive command. The store does not change yet.</summary>
    /// <param name="entries">The committed entries.</param>
    /// <param name="shouldStop">Called between entries. If it returns true, the batch ends early.</param>
    public PreparedBatch Prepare(IReadOnlyList<LogEntry> entries, Func<bool> shouldStop)
    {
        ExpensiveCommand? expensive = null;
        var transaction = _store.Begin();
        var record = Record;
        var membersChanged = false;
        var applied = 0;
        foreach (var entry in entries)
        {
            if (applied > 0 && (transaction.PendingBytes >= _store.Sizes.BatchBytes || shouldStop()))
                break;
            var proposal = _proposals.Take(entry.Id);
            if (entry.Kind == EntryKind.ConfigurationChange)
            {
                var change = ConfigurationChange.Decode(entry.Data);
                record = record with { Configuration = record.Configuration.Apply(change) };
                ApplyToDirectory(change);
                membersChanged = true;
                AddResult(proposal, new CommandResult(CreateResponse(change), null));
            }
            else if (!entry.Data.IsEmpty)
            {
                var command = proposal?.Command ?? CommandReader.Read(entry.Data);
                proposal ??= _proposals.Forwarded.Find(command.Origin);
                NewerDataException.ThrowIfAbove(_versions.Supported, _versions.RequiredBy(command), "The log needs cluster version");
                if (transaction.IsExpensive(command, _keysMax))
                {
                    expensive = new ExpensiveCommand(entry, command, proposal);
                    break;
                }

                if (command.RaiseClusterVersion is { } raise)
                    record = record with { ClusterVersion = Math.Max(record.ClusterVersion, raise.Version) };
                if (command.BeginHistory is { } start)
                    History.Begin(transaction, start.Id, command.TimeUnixMs);

                var isMemberCommand = !StoreTransaction.IsSupported(command);
                membersChanged |= isMemberCommand;
                AddResult(proposal, isMemberCommand ? new(ApplyMemberCommand(command), null) : Apply(transaction, command, record));
            }

            record = record.Advance(entry.Id);
            applied++;
        }

        if (membersChanged)
            _directory.Write(transaction);
        return new PreparedBatch(
            applied == entries.Count ? entries : [.. entries.Take(applied)], transaction, record, membersChanged, expensive);
    }

    /// <summary>Writes a batch that has entries. It can run on a background thread, under the same rules as <see cref="Run"/>.</summary>
    public void Write(PreparedBatch batch) => Commit(batch.Transaction, batch.Record);

    /// <summary>Records a written batch and completes its proposals. Runs in the event loop.</summary>
    public AppliedBatch Complete(PreparedBatch batch)
    {
        Record = batch.Record;
        return new AppliedBatch(batch.Entries, batch.MembersChanged, CompleteProposals(), batch.Transaction.LeaseChanges);
    }

    /// <summary>
    /// Applies an expensive command on a background thread. In the meantime, the event loop must not start another transaction, and it must
    /// not use <see cref="Record"/> until the command has been completed, because the store is ahead of the record.
    /// </summary>
    /// <returns>The outcome, and the size of the changes in bytes.</returns>
    public (CommandResult Result, IReadOnlyList<LeaseChange> LeaseChanges, long Bytes) Run(ExpensiveCommand expensive)
    {
        var transaction = _store.Begin();
        var result = Apply(transaction, expensive.Command, Record);
        var bytes = transaction.PendingBytes;
        Commit(transaction, Record.Advance(expensive.Entry.Id));
        return (result, transaction.LeaseChanges, bytes);
    }

    /// <summary>Records the result of an expensive command and completes its proposal. Runs in the event loop.</summary>
    public AppliedBatch Complete(ExpensiveCommand expensive, CommandResult result, IReadOnlyList<LeaseChange> leaseChanges)
    {
        Record = Record.Advance(expensive.Entry.Id);
        expensive.Proposal?.HandleApplied(result);
        return new AppliedBatch([expensive.Entry], false, expensive.Proposal is { IsFromPeer: true }, leaseChanges);
    }

    /// <summary>Applies only the membership changes among the entries, and only in memory. Returns whether there were any.</summary>
    public bool TrackMembers(IEnumerable<LogEntry> entries)
    {
        var changes = entries.Where(static entry => entry.Kind == EntryKind.ConfigurationChange).ToList();
        changes.ForEach(entry => ApplyToDirectory(ConfigurationChange.Decode(entry.Data)));
        return changes.Count > 0;
    }

    private static CommandResult Apply(StoreTransaction transaction, Command command, AppliedRecord before)
    {
        transaction.RecordsTimes = before.ClusterVersion >= FormerVersions.RevisionTimes;
        return transaction.Apply(command);
    }

    private void ApplyToDirectory(ConfigurationChange change) =>
        _directory.Apply(change, MemberChange.Parser.ParseFrom(change.Context.Span).Member ?? new Member());

    private AppliedRecord ReadRecord()
    {
        var record = AppliedRecord.Read(_store);
        NewerDataException.ThrowIfAbove(_versions.Supported, record.ClusterVersion, "The store has cluster version");
        return record;
    }

    private void Commit(StoreTransaction transaction, AppliedRecord record)
    {
        record.Write(transaction);
        _store.Commit(transaction);
        _watches?.Publish(transaction.Events, _store.Revision);
    }

    private void AddResult(PendingProposal? proposal, CommandResult result)
    {
        if (proposal is not null)
            _results.Add((proposal, result));
    }

    /// <returns>Whether a follower has forwarded one of the proposals.</returns>
    private bool CompleteProposals()
    {
        var hasForwarded = false;
        foreach (var (proposal, result) in _results)
        {
            hasForwarded |= proposal.IsFromPeer;
            proposal.HandleApplied(result);
        }

        _results.Clear();
        return hasForwarded;
    }

    /// <summary>
    /// Applies a command that concerns the members themselves. The key-value state machine does not handle these commands.
    /// </summary>
    private IMessage ApplyMemberCommand(Command command)
    {
        switch (command.OperationCase)
        {
            case Command.OperationOneofCase.MemberAttributes:
                var attributes = command.MemberAttributes;
                _directory.Update(attributes.MemberId, member =>
                {
                    member.Name = attributes.Name;
                    member.ClientURLs.Clear();
                    member.ClientURLs.AddRange(attributes.ClientUrls);
                });
                return new MemberListResponse { Members = { _directory.List } };
            case Command.OperationOneofCase.MemberUpdate:
                var update = command.MemberUpdate;
                _directory.Update(update.ID, member =>
                {
                    member.PeerURLs.Clear();
                    member.PeerURLs.AddRange(update.PeerURLs);
                });
                return new MemberUpdateResponse { Members = { _directory.List } };
            case Command.OperationOneofCase.RaiseClusterVersion or Command.OperationOneofCase.BeginHistory:
                return new MemberListResponse();
            default:
                throw new NewerDataException("The log contains a command that this version does not support.");
        }
    }

    private IMessage CreateResponse(ConfigurationChange change) => change.Kind switch
    {
        ConfigurationChangeKind.AddLearner or ConfigurationChangeKind.AddVoter => new MemberAddResponse
        {
            Member = _directory.Members[change.Member.Value],
            Members = { _directory.List },
        },
        ConfigurationChangeKind.PromoteLearner => new MemberPromoteResponse { Members = { _directory.List } },
        _ => new MemberRemoveResponse { Members = { _directory.List } },
    };
}

/// <summary>Entries that have been executed, but not written.</summary>
/// <param name="Record">The applied record after the entries.</param>
/// <param name="Expensive">The expensive command that ended the batch, or null. It was not executed.</param>
internal readonly record struct PreparedBatch(
    IReadOnlyList<LogEntry> Entries, StoreTransaction Transaction, AppliedRecord Record, bool MembersChanged, ExpensiveCommand? Expensive);

/// <summary>A command that accesses too many keys to be applied in the event loop.</summary>
/// <param name="Proposal">The pending proposal for this command, or null if this member has none.</param>
internal sealed record ExpensiveCommand(LogEntry Entry, Command Command, PendingProposal? Proposal);
