// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Consensus;
using Raft.Node.Ports;

namespace Raft.Storage.Log;

/// <summary>
/// Knows which segment contains which entries. The log's writer, its readers and its background work share the list. It does no I/O, so
/// it never blocks them.
/// </summary>
/// <param name="live">The segments that a start reads, oldest first.</param>
/// <param name="oldest">The index of the first entry in those segments or, if they have none, of the next one.</param>
internal sealed class SegmentList(List<LogSegment> live, LogIndex oldest)
{
    private readonly Lock _gate = new();

    /// <summary>The segments before the live ones, oldest first. The latest ones may not have been renamed yet.</summary>
    private readonly List<LogSegment> _released = [];

    private ImmutableArray<SpareSegment> _spare = [];
    private LogIndex _oldest = oldest;

    /// <summary>The segment that is being written, or null in a new log. Only for the writer.</summary>
    public LogSegment? Current => live.Count == 0 ? null : live[^1];

    /// <inheritdoc cref="ISpareLog.Oldest"/>
    public LogIndex Oldest => Locked(() => _oldest);

    /// <inheritdoc cref="ISpareLog.Segments"/>
    public IReadOnlyList<SpareSegment> Spare => Locked(() => _spare);

    /// <summary>The segments that a start reads, oldest first.</summary>
    public LogSegment[] Live => Locked(live.ToArray);

    public void Add(LogSegment segment)
    {
        lock (_gate)
        {
            live.Add(segment);
        }
    }

    /// <summary>Records a durable write to the current segment, which then has the given length.</summary>
    public void Track(LogWrite write, long bytes)
    {
        lock (_gate)
        {
            live[^1].Bytes = bytes;
            if (write.Snapshot is { } snapshot)
            {
                LogSegment.Truncate(live, new(1));
                _oldest = snapshot.Index.Next;
            }

            if (write.Entries is [var first, ..])
            {
                LogSegment.Append(live, first.Id.Index, write.Entries[^1].Id.Index);
            }
        }
    }

    /// <summary>Returns the oldest live segments that contain no entries after an index. Only for the writer.</summary>
    public LogSegment[] FindCompacted(LogIndex last) => [.. live.SkipLast(1).TakeWhile(segment => segment.Last <= last)];

    /// <summary>Takes the oldest segments out of the live log. Readers still find those that are kept.</summary>
    public void Release(int count, bool keeps)
    {
        lock (_gate)
        {
            _released.AddRange(live.Take(count).Where(segment => keeps && !segment.IsEmpty));
            live.RemoveRange(0, count);
        }
    }

    /// <summary>Records that the oldest released segment without a spare name has got one.</summary>
    public void AddSpare(LogSegment segment, long fileBytes, long unixMs)
    {
        lock (_gate)
        {
            _spare = _spare.Add(new(segment.Last, fileBytes, unixMs));
        }
    }

    /// <summary>Adds the spare segments of an earlier run, oldest first. Only those that lead up to the live log can be read.</summary>
    public void Recover(IReadOnlyList<(LogSegment Segment, long UnixMs)> spare)
    {
        foreach (var (segment, unixMs) in spare)
        {
            _released.Add(segment);
            AddSpare(segment, segment.Bytes, unixMs);
        }

        foreach (var (segment, _) in spare.Reverse())
        {
            if (segment.Last.Next >= _oldest)
            {
                _oldest = LogIndex.Min(_oldest, segment.First);
            }
        }
    }

    /// <summary>Returns the segment that contains an entry, with its current end, or null if the entry cannot be read.</summary>
    public (LogSegment Segment, LogIndex First, LogIndex Last, long Bytes)? Find(LogIndex index)
    {
        lock (_gate)
        {
            return index >= _oldest && _released.Concat(live).FirstOrDefault(one => one.First <= index && index <= one.Last) is { } found
                ? (found, found.First, found.Last, found.Bytes)
                : null;
        }
    }

    /// <summary>Hides the entries before an index from readers.</summary>
    public void HideBefore(LogIndex index)
    {
        lock (_gate)
        {
            _oldest = LogIndex.Max(_oldest, index);
        }
    }

    /// <summary>Removes a released segment that cannot be kept.</summary>
    public void Forget(LogSegment segment)
    {
        lock (_gate)
        {
            _released.Remove(segment);
            _oldest = LogIndex.Max(_oldest, segment.Last.Next);
        }
    }

    /// <summary>Removes the spare segments that end before an index, and returns their files.</summary>
    public (string Name, long Bytes)[] DropBefore(LogIndex index)
    {
        lock (_gate)
        {
            var dropped = _spare.TakeWhile(spare => spare.Last < index).Select((spare, i) => (_released[i].Name, spare.Bytes)).ToArray();
            if (dropped.Length > 0)
            {
                _oldest = LogIndex.Max(_oldest, _spare[dropped.Length - 1].Last.Next);
                _released.RemoveRange(0, dropped.Length);
                _spare = _spare[dropped.Length..];
            }

            return dropped;
        }
    }

    private T Locked<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }
}
