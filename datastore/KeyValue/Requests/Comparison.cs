// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using static Raft.Protocol.Etcd.Compare.Types;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Evaluates the comparisons of a transaction. A comparison over a range must hold for every key in the range. As in etcd, the revisions,
/// version and lease of a missing key are 0, but any comparison of its value fails.
/// </summary>
internal static class Comparison
{
    public static bool AllHold(IStateReader reader, IEnumerable<Compare> compares)
    {
        foreach (var compare in compares)
        {
            if (!Holds(reader, compare))
                return false;
        }

        return true;
    }

    private static bool Holds(IStateReader reader, Compare compare)
    {
        var range = new KeyRange(compare.Key, compare.RangeEnd);
        if (range.IsSingleKey)
        {
            return PairLookup.TryGetCurrent(reader, range.First, out var pair)
                ? Holds(reader, compare, new StoredPair(pair.Span))
                : HoldsForMissingKey(reader, compare);
        }

        if (range.IsEmpty)
            return HoldsForMissingKey(reader, compare);

        using var scan = new CurrentScan(reader, range);
        if (!scan.MoveNext())
            return HoldsForMissingKey(reader, compare);
        do
        {
            if (!Holds(reader, compare, new StoredPair(scan.Pair)))
                return false;
        }
        while (scan.MoveNext());
        return true;
    }

    private static bool HoldsForMissingKey(IStateReader reader, Compare compare) =>
        compare.Target != CompareTarget.Value && Holds(reader, compare, default);

    private static bool Holds(IStateReader reader, Compare compare, StoredPair pair)
    {
        var order = compare.Target switch
        {
            CompareTarget.Version => pair.Version.CompareTo(compare.Version),
            CompareTarget.Create => pair.CreateRevision.CompareTo(compare.CreateRevision),
            CompareTarget.Mod => pair.ModRevision.CompareTo(compare.ModRevision),
            CompareTarget.Value => LargeValues.ValueOf(reader, pair).SequenceCompareTo(compare.Value.Span),
            CompareTarget.Lease => pair.Lease.CompareTo(compare.Lease),
            _ => 0,
        };
        return compare.Result switch
        {
            CompareResult.Equal => order == 0,
            CompareResult.NotEqual => order != 0,
            CompareResult.Greater => order > 0,
            CompareResult.Less => order < 0,
            _ => true,
        };
    }
}
