// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.Consensus;

namespace Raft.Storage.Log;

/// <summary>Selects the entries that continue a store, from the frames of a log in which any frames may be missing.</summary>
/// <remarks>
/// Consecutive indexes are not enough: the missing frames may have replaced uncommitted entries. After a break, an entry is therefore
/// accepted only if its predecessor is committed, or comes from the same leader.
/// </remarks>
/// <param name="applied">The last entry that the store contains.</param>
internal sealed class LogContinuation(EntryId applied)
{
    private readonly List<LogEntry> _uncommitted = [];
    private EntryId _committed = applied;

    /// <summary>Whether the selected entries are those that the log had when the latest record was written.</summary>
    private bool _isCurrent;

    /// <summary>The entries after those that <see cref="TakeCommitted"/> has returned.</summary>
    public IReadOnlyList<LogEntry> Uncommitted => _uncommitted;

    /// <summary>The highest index that any frame shows to be committed, even if its entry is lost.</summary>
    public LogIndex Commit { get; private set; }

    /// <summary>Whether the log has another entry at the store's index. The entries that follow it do not continue the store.</summary>
    public bool Conflicts { get; private set; }

    /// <summary>Records that frames are missing before the next one.</summary>
    public void Break() => _isCurrent = false;

    /// <exception cref="InvalidDataException">A record is invalid.</exception>
    public void Read(ReadOnlySpan<byte> body)
    {
        while (!body.IsEmpty)
        {
            var record = body[..LogReplay.GetRecordBytes(body)];
            body = body[record.Length..];
            switch ((RecordKind)record[0])
            {
                case RecordKind.HardState:
                    NoteCommit(new(BinaryPrimitives.ReadUInt64LittleEndian(record[17..])));
                    break;
                case RecordKind.Entry when LogReplay.ReadId(record) is var id && id.Index > _committed.Index:
                    Append(new(id, (EntryKind)record[17], record[LogFormat.EntryHeaderBytes..].ToArray()));
                    break;
                case RecordKind.Entry:
                    RestartAfter(LogReplay.ReadId(record));
                    break;
                case RecordKind.Snapshot:
                    RestartAfter(LogReplay.ReadId(record));
                    NoteCommit(LogReplay.ReadId(record).Index);
                    break;
                case RecordKind.Compaction:
                    Conflicts |= IsRival(LogReplay.ReadId(record));
                    NoteCommit(LogReplay.ReadId(record).Index);
                    break;
            }
        }
    }

    /// <summary>Removes the committed entries. Call it only between frames, because a hard state precedes its entries.</summary>
    public List<LogEntry> TakeCommitted()
    {
        List<LogEntry> taken = _isCurrent ? [.. _uncommitted.TakeWhile(entry => entry.Id.Index <= Commit)] : [];
        _uncommitted.RemoveRange(0, taken.Count);
        _committed = taken is [.., var last] ? last.Id : _committed;
        return taken;
    }

    private void NoteCommit(LogIndex index) => Commit = LogIndex.Max(Commit, index);

    private bool IsRival(EntryId id) => id.Index == _committed.Index && id.Term != _committed.Term;

    private void RestartAfter(EntryId id)
    {
        _uncommitted.Clear();
        (Conflicts, _isCurrent) = (IsRival(id), id == _committed);
    }

    private void Append(LogEntry entry)
    {
        var position = entry.Id.Index.Value - _committed.Index.Value - 1;
        if (Conflicts || position > (ulong)_uncommitted.Count)
        {
            _isCurrent = false;
            return;
        }

        _uncommitted.RemoveRange((int)position, _uncommitted.Count - (int)position);
        var previous = _uncommitted is [.., var last] ? last.Id : _committed;
        _isCurrent = entry.Id.Term == previous.Term || (entry.Id.Term > previous.Term && (_isCurrent || position == 0));
        if (_isCurrent)
        {
            _uncommitted.Add(entry);
        }
    }
}
