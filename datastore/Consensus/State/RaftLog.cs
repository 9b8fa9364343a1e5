// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;

namespace Raft.Consensus.State;

/// <summary>
/// The in-memory log, excluding compacted entries. Its indexes are consecutive and its terms never decrease. <see cref="PendingWrites"/>
/// tracks which entries are durable.
/// </summary>
[SuppressMessage("Naming", "CA1711", Justification = "The Raft paper calls it the log.")]
internal sealed class RaftLog
{
    /// <summary>Per-entry overhead in a message, in bytes. Counting it ensures that size limits also apply to empty entries.</summary>
    private const int EntryOverheadBytes = 24;

    // The entries are _slots[_first .. _first + _count - 1]. Compaction only increases _first. The array is shifted when more
    // than half of it is unused, so that the amortized cost of appending and compacting an entry is constant.
    private LogEntry[] _slots;
    private int _first;
    private int _count;

    public RaftLog(EntryId @base, IReadOnlyList<LogEntry> entries)
    {
        Base = @base;
        _slots = new LogEntry[Math.Max(64, entries.Count)];
        foreach (var entry in entries)
            Append(entry);
    }

    /// <summary>The last compacted entry (lastIncludedIndex and lastIncludedTerm in the Raft paper, §7), or zero.</summary>
    public EntryId Base { get; private set; }

    /// <summary>The last entry, which is <see cref="Base"/> if all entries are compacted.</summary>
    public EntryId Last => _count == 0 ? Base : _slots[_first + _count - 1].Id;

    public LogEntry this[LogIndex index]
    {
        get
        {
            Invariant.Holds(index > Base.Index && index <= Last.Index, $"the log from {Base} to {Last} has no entry {index}");
            return _slots[SlotOf(index)];
        }
    }

    /// <summary>Whether the log contains an entry with this index and term, and thus all entries before it (Log Matching).</summary>
    public bool Contains(EntryId id) => FindTerm(id.Index) == id.Term;

    /// <summary>Returns the term at an index, or null if the index is before the base or after the last entry.</summary>
    public Term? FindTerm(LogIndex index) => index >= Base.Index && index <= Last.Index ? TermAt(index) : null;

    /// <summary>Returns the term at an index, which must refer to the base or to an existing entry.</summary>
    public Term TermAt(LogIndex index) => index == Base.Index ? Base.Term : this[index].Id.Term;

    public void Append(LogEntry entry)
    {
        Invariant.Holds(entry.Id.Index == Last.Index.Next, $"entry {entry.Id} must not follow {Last}: the indexes are not consecutive");
        Invariant.Holds(entry.Id.Term >= Last.Term, $"entry {entry.Id} must not follow {Last}: its term is older");
        if (_first + _count == _slots.Length)
            Grow();
        _slots[_first + _count++] = entry;
    }

    /// <summary>Removes the entry at an index and all later ones.</summary>
    public void TruncateFrom(LogIndex index)
    {
        Invariant.Holds(index > Base.Index, $"entry {index} cannot be removed: the log is compacted up to {Base}");
        if (index > Last.Index)
            return;
        var kept = (int)(index.Value - Base.Index.Value - 1);
        Array.Clear(_slots, _first + kept, _count - kept);
        _count = kept;
    }

    /// <summary>Removes the entries up to and including an index.</summary>
    public void CompactTo(LogIndex index)
    {
        if (index <= Base.Index)
            return;
        var id = this[index].Id;
        var removed = (int)(index.Value - Base.Index.Value);
        Array.Clear(_slots, _first, removed);
        _first += removed;
        _count -= removed;
        Base = id;
    }

    /// <summary>Discards all entries and restarts the log after a snapshot's last entry.</summary>
    public void ResetTo(EntryId @base)
    {
        Array.Clear(_slots);
        _first = 0;
        _count = 0;
        Base = @base;
    }

    /// <summary>Copies the entries between two indexes, both inclusive.</summary>
    public LogEntry[] Slice(LogIndex from, LogIndex to)
    {
        if (to < from)
            return [];
        Invariant.Holds(from > Base.Index && to <= Last.Index, $"the log from {Base} to {Last} does not contain {from} to {to}");
        return _slots.AsSpan(SlotOf(from), (int)(to.Value - from.Value) + 1).ToArray();
    }

    /// <summary>
    /// Returns the highest index, at most <paramref name="to"/>, up to which the entries fit within a size limit. The first entry is always
    /// included.
    /// </summary>
    public LogIndex LimitBytes(LogIndex from, LogIndex to, long bytesMax)
    {
        var bytes = 0L;
        for (var index = from; index <= to; index = index.Next)
        {
            bytes += this[index].Data.Length + EntryOverheadBytes;
            if (bytes > bytesMax && index > from)
                return index.Previous;
        }

        return to;
    }

    /// <summary>
    /// Returns the last entry at which this log may match another log that has <paramref name="term"/> at <paramref name="index"/>. This is
    /// the last entry at or before that index whose term is not higher (<c>findConflictByTerm</c> in etcd raft). Terms never decrease along
    /// a log, which permits a binary search.
    /// </summary>
    public EntryId LastWithTermAtMost(Term term, LogIndex index)
    {
        if (index < Base.Index)
            return new EntryId(Term.Zero, index);
        var low = Base.Index.Value;
        var high = Math.Min(index.Value, Last.Index.Value);
        while (low < high)
        {
            var middle = low + ((high - low + 1) / 2);
            if (TermAt(new LogIndex(middle)) <= term)
                low = middle;
            else
                high = middle - 1;
        }

        return new EntryId(TermAt(new LogIndex(low)), new LogIndex(low));
    }

    private int SlotOf(LogIndex index) => _first + (int)(index.Value - Base.Index.Value - 1);

    private void Grow()
    {
        var target = _first > _slots.Length / 2 ? _slots : new LogEntry[_slots.Length * 2];
        Array.Copy(_slots, _first, target, 0, _count);
        if (ReferenceEquals(target, _slots))
            Array.Clear(_slots, _count, _first);
        _slots = target;
        _first = 0;
    }
}
