// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Reading;

/// <summary>The number and the size of live keys, or a change of them.</summary>
/// <param name="SmallValueBytes">The part of the values that format 5 stores with their keys.</param>
public readonly record struct RangeTotals(long Keys, long KeyBytes, long ValueBytes, long SmallValueBytes)
{
    public long Bytes => KeyBytes + ValueBytes;

    public static RangeTotals operator +(RangeTotals a, RangeTotals b) =>
        new(a.Keys + b.Keys, a.KeyBytes + b.KeyBytes, a.ValueBytes + b.ValueBytes, a.SmallValueBytes + b.SmallValueBytes);

    public static RangeTotals operator -(RangeTotals a, RangeTotals b) =>
        new(a.Keys - b.Keys, a.KeyBytes - b.KeyBytes, a.ValueBytes - b.ValueBytes, a.SmallValueBytes - b.SmallValueBytes);

    internal static RangeTotals Of(StoredPair pair) => Of(pair.Key.Length, pair.ValueLength);

    internal static RangeTotals Of(int keyBytes, int valueBytes) =>
        new(1, keyBytes, valueBytes, valueBytes <= StoredPair.InlineBytesMax ? valueBytes : 0);

    /// <summary>Returns how a change has affected the totals.</summary>
    internal static RangeTotals GrowthOf(StoreEvent change)
    {
        var pair = new StoredPair(change.Pair.Span);
        return (change.Type == Event.Types.EventType.Put ? Of(pair) : default)
            - (change.ReplacedValueBytes >= 0 ? Of(pair.Key.Length, change.ReplacedValueBytes) : default);
    }

    /// <summary>Adds up the current pairs of a range by visiting each of them.</summary>
    internal static RangeTotals Scan(IStateReader reader, KeyRange range)
    {
        var totals = default(RangeTotals);
        using var scan = new CurrentScan(reader, range);
        while (scan.MoveNext())
            totals += Of(new StoredPair(scan.Pair));
        return totals;
    }
}
