// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.KeyValue.Tests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests;

/// <summary>Compares a store that has small sizes and a summary with one that has neither.</summary>
[Trait("Cases", "scaled")]
public sealed class StoreSizesTests
{
    private static readonly Gen<(RelativeRequest Write, RelativeRequest Range, int Upkeep)[]> Steps =
        Gen.Select(RandomRequests.Write, RandomRequests.Range, Gen.Int[0, 11]).Array[10, 80];

    [Fact]
    public void No_response_depends_on_the_sizes() =>
        Gen.Select(Steps, RandomSizes.Any).Seeded().Sample((steps, sizes) =>
        {
            var usual = new TestStore();
            using var shrunk = new ConcurrentStore(new InMemoryOrderedStore(), sizes: sizes);
            foreach (var (write, range, upkeep) in steps)
            {
                var request = write.At(usual.Revision);
                Assert.Equal(usual.Apply(Command(request)), Apply(shrunk, Command(request), upkeep));
                using var expected = usual.Store.OpenView();
                using var actual = shrunk.OpenView();
                AssertSame(expected, actual, (RangeRequest)range.At(usual.Revision));
            }
        }, iter: RandomCases.Scale(300));

    /// <summary>The store starts in the old format, and a reload discards its summary, so that its upkeep has several steps.</summary>
    private static CommandResult Apply(ConcurrentStore store, Command command, int upkeep)
    {
        var transaction = store.Begin();
        var result = transaction.Apply(command);
        if (upkeep == 0)
            transaction.UpgradeFormat(Protocol.ClusterVersion.Latest);
        transaction.ConvertStep(keysMax: 100);
        store.Commit(transaction);
        store.CompactStep(100);
        if (upkeep == 1)
            store.Reload();
        if (upkeep > 5)
            store.Summaries.Refine(static () => { });
        return result;
    }

    private static void AssertSame(StoreView expected, StoreView actual, RangeRequest range)
    {
        var page = new RangeRequest { Key = range.Key, RangeEnd = Bytes("\0"), Revision = range.Revision, Limit = 1 };
        foreach (var request in new[] { range, page })
            Assert.Equal(expected.Range(request).ToCommandResult(), actual.Range(request).ToCommandResult());
        Assert.Equal(expected.HashKv(range.Revision).ToCommandResult(), actual.HashKv(range.Revision).ToCommandResult());
        Assert.Equal(expected.Usage(new()).Response, actual.Usage(new()).Response);
        Assert.Equal(ListChanges(expected), ListChanges(actual));
    }

    private static List<KeyChanges> ListChanges(StoreView view)
    {
        var request = new ListChangesRequest { Key = Bytes("\0"), RangeEnd = Bytes("\0"), Values = true };
        var changes = new List<KeyChanges>();
        do
        {
            var page = view.ListChanges(request).Response!;
            Assert.True(request.Revision == 0 || page.NextRevision < request.Revision);
            changes.AddRange(page.Changes);
            request.Revision = page.NextRevision;
        }
        while (request.Revision > 0);
        return changes;
    }
}
