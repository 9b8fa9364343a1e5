// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.Node.Applying;
using Raft.Node.Membership;
using Raft.Node.Ports;
using Raft.Node.Requests;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Node;

/// <summary>
/// Applies log entries to a store outside a cluster, with the same code as a running member. Time does not advance on its own, so leases
/// and sessions expire only as a result of commands in the log. Not thread-safe.
/// </summary>
public sealed class OfflineStateMachine : IDisposable
{
    private const int KeysPerStepMax = 1_000;

    private readonly ConcurrentStore _store;
    private readonly Applier _applier;

    /// <exception cref="InvalidDataException">The data format is not supported.</exception>
    public OfflineStateMachine(IStateStore state)
    {
        _store = new ConcurrentStore(state);
        try
        {
            _applier = new Applier(
                _store, new MemberDirectory(), watches: null, new ProposalQueue(), KeysPerStepMax, VersionRules.Standard);
        }
        catch
        {
            _store.Dispose();
            throw;
        }
    }

    public EntryId Applied => _applier.Record.Last;

    public long Revision => _store.Revision;

    /// <summary>Whether this version supports the entry's kind and operation.</summary>
    public static bool IsSupported(LogEntry entry) =>
        Enum.IsDefined(entry.Kind) && ReadCommand(entry) is not { OperationCase: Command.OperationOneofCase.None };

    /// <summary>Returns the timestamp of an entry, or 0 if it does not affect the replicated clock.</summary>
    public static long GetTimeUnixMs(RaftEntry entry) =>
        entry is { Kind: (uint)EntryKind.Command, Data.IsEmpty: false } && CommandReader.Read(entry.Data.Memory) is var command
        && StoreTransaction.IsSupported(command)
            ? command.TimeUnixMs
            : 0;

    public StoreView OpenView() => _store.OpenView();

    /// <summary>Returns the revision that the store would have after the next entry, without changing the store.</summary>
    public long PreviewRevision(LogEntry entry) => Preview(ReadCommand(entry)).Revision;

    /// <summary>Removes the revisions after a limit from the entry of a standby. No other entry creates more than one revision.</summary>
    public static LogEntry CutAfter(LogEntry entry, long revision)
    {
        if (ReadCommand(entry) is not { Standby.Changes.Revisions: var parts } command)
            return entry;

        while (parts.Count > 0 && parts[^1].Revision > revision)
            parts.RemoveAt(parts.Count - 1);
        return entry with { Data = command.ToByteArray() };
    }

    /// <summary>Returns the next entry's command and the changes that it would make. They are valid until the next call.</summary>
    public (Command? Command, IReadOnlyList<StoreEvent> Changes) PreviewChanges(LogEntry entry)
    {
        var command = ReadCommand(entry);
        return (command, Preview(command).Events);
    }

    /// <summary>Applies the next entry. Also deletes some compacted revisions, so that a long log does not fill the disk.</summary>
    public void Apply(LogEntry entry)
    {
        var batch = _applier.Prepare([entry], shouldStop: static () => false);
        if (batch.Expensive is { } expensive)
        {
            var (result, leaseChanges, _) = _applier.Run(expensive);
            _applier.Complete(expensive, result, leaseChanges);
        }
        else
        {
            _applier.Write(batch);
            _applier.Complete(batch);
        }

        if (_store.HasCompactionWork)
            _store.CompactStep(KeysPerStepMax);
    }

    /// <summary>Changes the store without a log entry. This is safe only before the data belongs to a cluster.</summary>
    public void Change(Action<StoreTransaction> change)
    {
        var transaction = _store.Begin();
        change(transaction);
        _store.Commit(transaction);
    }

    public void Dispose() => _store.Dispose();

    private static Command? ReadCommand(LogEntry entry) =>
        entry is { Kind: EntryKind.Command, Data.IsEmpty: false } ? CommandReader.Read(entry.Data) : null;

    private StoreTransaction Preview(Command? command)
    {
        var transaction = _store.Begin();
        if (command is not null && StoreTransaction.IsSupported(command))
            transaction.Apply(command);
        return transaction;
    }
}
