// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Finds how often a transaction can visit the same key, without reading the store. Only one top-level branch counts, but both branches
/// of nested transactions do.
/// </summary>
internal static class RangeOverlap
{
    /// <summary>Counts the comparisons and operations that have a range end.</summary>
    public static int OfScans(TxnRequest request) => Of(request, static range => !range.End.IsEmpty);

    /// <summary>Counts the range operations, including those for a single key.</summary>
    public static int OfReads(TxnRequest request) => Of(request, static range => range.IsRead);

    private static int Of(TxnRequest request, Func<Visit, bool> counts) =>
        Math.Max(Depth(Visits(request, request.Success).Where(counts)), Depth(Visits(request, request.Failure).Where(counts)));

    private static IEnumerable<Visit> Visits(TxnRequest request, IEnumerable<RequestOp> branch) =>
        request.Compare.Select(static compare => new Visit(compare.Key, compare.RangeEnd)).Concat(branch.SelectMany(static op => op switch
        {
            { RequestRange: { } range } => [new(range.Key, range.RangeEnd, IsRead: true)],
            { RequestDeleteRange: { } delete } => [new(delete.Key, delete.RangeEnd)],
            { RequestTxn: { } nested } => Visits(nested, nested.Success.Concat(nested.Failure)),
            _ => [],
        }));

    /// <summary>Sweeps over the starts and ends in key order. At the same key, ends come first, because they are exclusive.</summary>
    private static int Depth(IEnumerable<Visit> visits)
    {
        var edges = new List<(ByteString Key, int Step)>();
        foreach (var (key, end, _) in visits.Where(static visit => !new KeyRange(visit.Key, visit.End).IsEmpty))
        {
            edges.Add((key, 1));
            if (!new KeyRange(key, end).IsOpen)
                edges.Add((end.IsEmpty ? ByteString.CopyFrom([.. key.Span, 0]) : end, -1));
        }
        edges.Sort(static (a, b) => a.Key.Span.SequenceCompareTo(b.Key.Span) is not 0 and var order ? order : a.Step - b.Step);
        var (depth, max) = (0, 0);
        foreach (var edge in edges)
            max = Math.Max(max, depth += edge.Step);
        return max;
    }

    private sealed record Visit(ByteString Key, ByteString End, bool IsRead = false);
}
