// SPDX-License-Identifier: Apache-2.0

using System.Text;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Tests;

public sealed class OrderedBatchTests
{
    private const int LargeWrites = 9_000;

    private readonly byte[][] _keys = [.. Enumerable.Range(0, LargeWrites).Select(number => Encoding.ASCII.GetBytes($"k{number:D5}"))];
    private readonly OrderedBatch _batch = new();

    /// <summary>Each sort swaps the batch's two lists, so either of them can receive the second large batch.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_large_batch_reuses_the_lists_of_an_earlier_one(int smallBatchesBetween)
    {
        Commit(LargeWrites);
        for (var i = 0; i < smallBatchesBetween; i++)
            Commit(1);

        var before = GC.GetAllocatedBytesForCurrentThread();
        Commit(LargeWrites);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;

        Assert.InRange(allocated, 0, LargeWrites);
    }

    private void Commit(int writes)
    {
        _batch.Reserve(writes);
        for (var i = 0; i < writes; i++)
            _batch.Delete(_keys[i]);
        _batch.SortByKey();
        _batch.Clear();
    }
}
