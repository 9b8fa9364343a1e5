// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue.Requests;
using Raft.Node.Requests;

namespace Raft.Node;

/// <summary>
/// Finds out whether the entries that a member has not applied change users, roles or the authentication switch. If so, its store does not
/// show who has access: these entries may have been committed long ago, because the stored commit index lags. Not thread-safe.
/// </summary>
public sealed class AccessChangeScan(Node node)
{
    /// <summary>The last entry that has been read. The log of a damaged member keeps growing, so each call continues from here.</summary>
    private EntryId _scanned;

    /// <summary>The index of the last change up to <see cref="_scanned"/>, or zero.</summary>
    private LogIndex _lastChange;

    /// <exception cref="RequestRejectedException">The node has stopped.</exception>
    public async Task<bool> HasUnappliedChangeAsync()
    {
        var applied = node.Status.Consensus.Applied;
        var rest = await ReadAfterAsync(_scanned.Index).ConfigureAwait(false);
        if (rest?.Previous != _scanned)
        {
            // A leader has replaced the entry, or it has been compacted.
            _lastChange = LogIndex.Zero;
            rest = await ReadAfterAsync(applied).ConfigureAwait(false);
        }

        if (rest is not var (previous, entries))
        {
            // A snapshot has just replaced the log. The next call reads the new one.
            _scanned = EntryId.Zero;
            return true;
        }

        _scanned = previous;
        foreach (var entry in entries)
        {
            _scanned = entry.Id;
            if (ChangesAccess(entry))
                _lastChange = entry.Id.Index;
        }

        return _lastChange > applied;
    }

    private static bool ChangesAccess(LogEntry entry) =>
        entry.Kind == EntryKind.Command && OperationTraits.Of(CommandReader.Read(entry.Data)).ChangesAccess;

    private Task<(EntryId Previous, IReadOnlyList<LogEntry> Entries)?> ReadAfterAsync(LogIndex index) =>
        node.ReadLogAsync(index.Next, to: new(ulong.MaxValue), bytesMax: long.MaxValue);
}
