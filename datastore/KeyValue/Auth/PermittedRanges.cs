// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Auth;

/// <summary>
/// The keys that a user can read or write, as sorted, disjoint ranges merged from all of the user's roles. A request must fall within one
/// merged range, so it can span adjacent ranges that belong to different roles.
/// </summary>
internal sealed class PermittedRanges
{
    /// <summary>Non-overlapping, non-adjacent ranges, sorted by start key.</summary>
    private readonly List<PermittedRange> _ranges = [];

    private PermittedRanges()
    {
    }

    /// <summary>Merges the permissions from all of a user's roles. Sorting dominates the cost, so both results share one sort.</summary>
    public static (PermittedRanges Readable, PermittedRanges Writable) Merge(IEnumerable<Permission> permissions)
    {
        var sorted = permissions.Select(static permission => (Key: permission.Key.ToByteArray(), Permission: permission)).ToArray();
        Array.Sort(sorted, static (left, right) => left.Key.AsSpan().SequenceCompareTo(right.Key));
        var (readable, writable) = (new PermittedRanges(), new PermittedRanges());
        foreach (var (_, permission) in sorted)
        {
            var range = PermittedRange.Create(permission.Key, permission.RangeEnd);
            if (permission.PermType is Permission.Types.Type.Read or Permission.Types.Type.Readwrite)
                readable.Append(range);
            if (permission.PermType is Permission.Types.Type.Write or Permission.Types.Type.Readwrite)
                writable.Append(range);
        }

        return (readable, writable);
    }

    /// <summary>Whether the user has permission for an entire range, given as in a range request.</summary>
    public bool Contains(ByteString key, ByteString rangeEnd)
    {
        var index = FindLastStartingAtOrBefore(key.Span);
        if (index < 0)
            return false;
        if (rangeEnd.IsEmpty)
            return _ranges[index].Contains(key.Span);
        return rangeEnd is [0] ? _ranges[index].IsOpen : _ranges[index].ContainsEnd(rangeEnd.Span);
    }

    /// <summary>Returns the exclusive end of the range that contains a permitted key, or null if the range is open-ended.</summary>
    public ByteString? EndOfRangeWith(ReadOnlySpan<byte> key) => _ranges[FindLastStartingAtOrBefore(key)].End;

    private void Append(PermittedRange range)
    {
        if (_ranges.Count > 0 && _ranges[^1].TryMerge(range, out var merged))
            _ranges[^1] = merged;
        else
            _ranges.Add(range);
    }

    /// <summary>Returns the index of the only range that can contain the key, or -1.</summary>
    private int FindLastStartingAtOrBefore(ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, _ranges.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (_ranges[middle].First.Span.SequenceCompareTo(key) <= 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low - 1;
    }

    /// <summary>A key range that has an exclusive end or is open-ended.</summary>
    private readonly record struct PermittedRange(ByteString First, ByteString? End)
    {
        public bool IsOpen => End is null;

        public static PermittedRange Create(ByteString key, ByteString rangeEnd) =>
            rangeEnd.IsEmpty ? new(key, ByteString.CopyFrom([.. key.Span, 0])) : new(key, rangeEnd is [0] ? null : rangeEnd);

        public bool Contains(ReadOnlySpan<byte> key) => End is null || key.SequenceCompareTo(End.Span) < 0;

        /// <summary>
        /// Whether a request with the given exclusive end stays within this range. As in etcd, the end must be greater than the first key.
        /// </summary>
        public bool ContainsEnd(ReadOnlySpan<byte> end) =>
            First.Span.SequenceCompareTo(end) < 0 && (End is null || end.SequenceCompareTo(End.Span) <= 0);

        /// <summary>
        /// Merges the next range, which must not start earlier, into this range. Returns false if there is a gap between them.
        /// </summary>
        public bool TryMerge(PermittedRange next, out PermittedRange merged)
        {
            merged = this;
            if (End is null)
                return true;
            if (next.First.Span.SequenceCompareTo(End.Span) > 0)
                return false;
            if (next.End is null || next.End.Span.SequenceCompareTo(End.Span) > 0)
                merged = this with { End = next.End };
            return true;
        }
    }
}
