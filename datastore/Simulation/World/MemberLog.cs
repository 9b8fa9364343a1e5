// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;

namespace Raft.World;

/// <summary>A log in memory or on a simulated disk. A snapshot replaces the entries up to <see cref="Base"/>.</summary>
internal sealed class MemberLog
{
    private readonly List<LogEntry> _entries = [];

    public EntryId Base { get; private set; }

    public IReadOnlyList<LogEntry> Entries => _entries;

    public EntryId Last => _entries.Count > 0 ? _entries[^1].Id : Base;

    public bool Holds(EntryId id) => id.Index <= Base.Index || Find(id.Index)?.Id == id;

    public LogEntry? Find(LogIndex index) => index > Base.Index && index <= Last.Index ? _entries[Position(index)] : null;

    /// <summary>Returns the ID of the entry at the given index, or the base if the log has no such entry.</summary>
    public EntryId IdAt(LogIndex index) => Find(index)?.Id ?? Base;

    public void Reset(EntryId @base, IEnumerable<LogEntry> entries)
    {
        Base = @base;
        _entries.Clear();
        _entries.AddRange(entries);
    }

    /// <summary>Writes an entry, replacing any entries at or after its index.</summary>
    public void Write(LogEntry entry)
    {
        var kept = Position(entry.Id.Index);
        _entries.RemoveRange(kept, _entries.Count - kept);
        _entries.Add(entry);
    }

    public void CompactTo(LogIndex index)
    {
        if (Find(index) is not { } last)
            return;
        _entries.RemoveRange(0, Position(index) + 1);
        Base = last.Id;
    }

    private int Position(LogIndex index) => (int)(index.Value - Base.Index.Value) - 1;
}
