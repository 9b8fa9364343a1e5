// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.Serving.Tests.Watching;

namespace Raft.KeyValue.Tests;

public sealed class ValueScanTests
{
    /// <summary>A very large hash reads a part of the values in each pass. Each value that it visits is decompressed.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(7)]
    public void Visits_no_value_of_a_block_or_more_that_it_does_not_return(int stride)
    {
        var (store, batch) = (new MeasuredStore(), new OrderedBatch());
        var positions = Enumerable.Range(0, 100).Select(number => new ChangePosition(2 + (number / 10), number % 10)).ToList();
        foreach (var (number, position) in positions.Index())
            batch.Put(KeyLayout.ValueKey(position), new byte[10_000 + number]);
        store.Write(batch);
        using var view = store.OpenView();
        using var scan = new ValueScan(new CommittedReader(view, cache: null, revision: 20));

        var wanted = positions.Index().Where(one => one.Index % stride == 0 && (stride == 1 || one.Item.Sub > 0)).ToList();
        foreach (var (number, position) in wanted)
            Assert.Equal(10_000 + number, scan.Load(position).Length);

        Assert.Equal(wanted.Count, store.CursorMoves);
    }
}
