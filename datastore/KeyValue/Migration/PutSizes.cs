// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Reading;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Migration;

/// <summary>
/// The sizes of the key-value pairs that a transaction puts, in both branches and at all nesting levels. Lookups take logarithmic time.
/// Execution order is ignored, so the estimate for an operation also includes puts that run after it.
/// </summary>
internal sealed class PutSizes
{
    private readonly List<PutRequest> _puts;

    /// <summary>Prefix sums: element i is the total cost of the first i puts.</summary>
    private readonly long[] _costs;

    /// <param name="bytesPerKey">The number of bytes that count as one key. Each put also has a fixed cost of one key.</param>
    public PutSizes(TxnRequest request, int bytesPerKey)
    {
        _puts = [.. RequestShape.Operations(request).Select(static operation => operation.RequestPut).OfType<PutRequest>()];
        _puts.Sort(static (left, right) => left.Key.Span.SequenceCompareTo(right.Key.Span));
        _costs = new long[_puts.Count + 1];
        for (var i = 0; i < _puts.Count; i++)
            _costs[i + 1] = _costs[i] + 1 + ((_puts[i].Key.Length + _puts[i].Value.Length) / bytesPerKey);
    }

    /// <summary>Returns the total cost of the puts within a range.</summary>
    public long CostOf(KeyRange range)
    {
        if (_puts.Count == 0 || range.IsEmpty)
            return 0;
        var end = range.IsOpen ? _puts.Count
            : range.IsSingleKey ? CountBefore(range.First, orEqual: true)
            : CountBefore(range.End, orEqual: false);
        return _costs[end] - _costs[CountBefore(range.First, orEqual: false)];
    }

    private int CountBefore(ReadOnlySpan<byte> key, bool orEqual)
    {
        var (low, high) = (0, _puts.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            var order = _puts[middle].Key.Span.SequenceCompareTo(key);
            if (order < 0 || (order == 0 && orEqual))
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }
}
