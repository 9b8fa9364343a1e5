// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tenants;

/// <summary>
/// Measures a prefix by its next path segment, as <c>du</c> measures a directory. It scans the first keys of each segment. If there are
/// more, it asks the summary, and continues after the segment.
/// </summary>
internal sealed class UsageQuery(IStateReader reader, KeySummary summary, UsageRequest request)
{
    private const int DefaultLimit = 50;
    private const int LimitMax = 1_000;

    /// <summary>The number of segments to compare. Otherwise, a prefix with a million keys and no further slash would be scanned.</summary>
    private const int SegmentsMax = 10_000;

    private readonly PriorityQueue<PrefixUsage, long> _largest = new();
    private int _segments;

    public UsageResponse Run()
    {
        var (first, end) = Prefixes.RangeOf(request.Prefix);
        for (var next = first; next is not null;)
            next = ScanUntilLargeSegment(next, end);

        var total = Measure(request.Prefix);
        var segments = _largest.UnorderedItems.Select(static item => item.Element).OrderByDescending(static segment => segment.Bytes)
            .ThenBy(static segment => segment.Prefix.ToStringUtf8(), StringComparer.Ordinal);
        foreach (var usage in segments.Where(usage => IsDirectory(usage.Prefix.Span)).Append(total))
            usage.Quota = QuotaSet.Read(reader, usage.Prefix)?.Quota;
        return new() { Total = total, Segments = { segments }, IsPartial = _segments > SegmentsMax };
    }

    /// <summary>Returns the key at which to continue, or null at the end.</summary>
    private ByteString? ScanUntilLargeSegment(ByteString first, ByteString end)
    {
        PrefixUsage? current = null;
        using var scan = new CurrentScan(reader, new KeyRange(first, end));
        while (scan.MoveNext())
        {
            var pair = new StoredPair(scan.Pair);
            var segment = Prefixes.EndOfSegment(pair.Key, request.Prefix.Length) is > 0 and var length ? pair.Key[..length] : pair.Key;
            if (current is null || !current.Prefix.Span.SequenceEqual(segment))
            {
                Keep(current);
                if (++_segments > SegmentsMax)
                    return null;
                current = new() { Prefix = ByteString.CopyFrom(segment) };
            }

            current.Bytes += RangeTotals.Of(pair).Bytes;
            if (++current.Keys > reader.Sizes.RunKeys)
            {
                Keep(Measure(current.Prefix));
                return Prefixes.RangeOf(current.Prefix).End;
            }
        }

        Keep(current);
        return null;
    }

    private bool IsDirectory(ReadOnlySpan<byte> segment) => Prefixes.EndOfSegment(segment, request.Prefix.Length) > 0;

    private PrefixUsage Measure(ByteString prefix)
    {
        var (first, end) = Prefixes.RangeOf(prefix);
        var totals = summary.Measure(reader, first, end);
        return new() { Prefix = prefix, Keys = totals.Keys, Bytes = totals.Bytes };
    }

    private void Keep(PrefixUsage? segment)
    {
        if (segment is not null)
            _largest.Enqueue(segment, segment.Bytes);
        if (_largest.Count > (request.Limit == 0 ? DefaultLimit : Math.Min(request.Limit, LimitMax)))
            _largest.Dequeue();
    }
}
