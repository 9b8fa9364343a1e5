// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tenants;

/// <summary>The net effect of a write on the counters of one quota.</summary>
internal readonly record struct WriteGrowth(Quota Quota, long Keys, long Bytes, bool CreatesKey)
{
    private const int Absent = -1;

    /// <summary>Follows the length of each value through the operations, so that a key counts once even if several affect it.</summary>
    /// <param name="order">The key comparer. Tests pass a comparer that counts comparisons.</param>
    public static IEnumerable<WriteGrowth> Predict(
        IStateReader reader, QuotaSet quotas, IEnumerable<RequestOp> operations, IComparer<ByteString>? order = null)
    {
        var lengths = new Dictionary<ByteString, (int Before, int After)>(KeyComparer.Instance);
        var putKeys = new SortedSet<ByteString>(order ?? KeyComparer.Order);
        foreach (var operation in operations)
        {
            if (operation.RequestPut is { } put && quotas.Covering(put.Key.Span).Count > 0)
            {
                var before = LengthOf(reader, put.Key);
                lengths[put.Key] = (before, put.IgnoreValue ? before : put.Value.Length);
                putKeys.Add(put.Key);
            }
            else if (operation.RequestDeleteRange is { } delete)
            {
                foreach (var key in FindDeleted(putKeys, delete))
                {
                    lengths[key] = (lengths[key].Before, Absent);
                    putKeys.Remove(key);
                }

                AddDeleted(reader, delete, lengths);
            }
        }

        var growths = new Dictionary<ByteString, WriteGrowth>(KeyComparer.Instance);
        foreach (var (key, (before, after)) in lengths)
        {
            var change = TotalsOf(key, after) - TotalsOf(key, before);
            foreach (var quota in quotas.Covering(key.Span))
            {
                var sum = growths.GetValueOrDefault(quota.Prefix);
                growths[quota.Prefix] = new(quota, sum.Keys + change.Keys, sum.Bytes + change.Bytes, sum.CreatesKey || change.Keys > 0);
            }
        }

        return growths.Values;
    }

    private static void AddDeleted(IStateReader reader, DeleteRangeRequest delete, Dictionary<ByteString, (int, int)> lengths)
    {
        var range = new KeyRange(delete.Key, delete.RangeEnd);
        if (range.IsSingleKey)
        {
            lengths[delete.Key] = (LengthOf(reader, delete.Key), Absent);
        }
        else if (!range.IsEmpty)
        {
            using var scan = new CurrentScan(reader, range);
            while (scan.MoveNext())
            {
                var pair = new StoredPair(scan.Pair);
                lengths[ByteString.CopyFrom(pair.Key)] = (pair.ValueLength, Absent);
            }
        }
    }

    private static List<ByteString> FindDeleted(SortedSet<ByteString> keys, DeleteRangeRequest delete)
    {
        if (keys.Max is not { } last || keys.Comparer.Compare(delete.Key, last) > 0)
            return [];
        return [.. keys.GetViewBetween(delete.Key, last).TakeWhile(key => new KeyRange(delete.Key, delete.RangeEnd).Contains(key.Span))];
    }

    private static int LengthOf(IStateReader reader, ByteString key) =>
        PairLookup.TryGetCurrent(reader, key.Span, out var pair) ? new StoredPair(pair.Span).ValueLength : Absent;

    private static RangeTotals TotalsOf(ByteString key, int valueBytes) =>
        valueBytes == Absent ? default : RangeTotals.Of(key.Length, valueBytes);
}
