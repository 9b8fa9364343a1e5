// SPDX-License-Identifier: Apache-2.0

using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Requests;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.AgedStores;

public sealed class AgedStoreTests
{
    private static readonly RangeRequest Everything = new() { Key = AgedStore.First, RangeEnd = AgedStore.End };
    private static readonly CallStep Compaction = new(new CompactionRequest { Revision = Placeholders.Revision(0), Physical = true });

    public static TheoryData<string> Stores => [.. AgedStore.All.Select(store => store.Name)];

    [Theory]
    [MemberData(nameof(Stores))]
    public async Task Returns_the_same_results_and_events_as_etcd_with_and_without_compaction(string name)
    {
        var store = AgedStore.All.Single(store => store.Name == name);
        await using var pair = await ServerPair.StartAsync();

        var difference = await pair.RunAsync(CreateSteps(store));
        Assert.True(difference is null, $"without compaction:\n{difference?.Summary}");

        difference = await pair.RunAsync(CreateSteps(store, Compaction));
        Assert.True(difference is null, $"with compaction:\n{difference?.Summary}");
    }

    private static SequenceStep[] CreateSteps(AgedStore store, params CallStep[] maintenance) =>
    [
        new CallStep(new LeaseGrantRequest { ID = AgedStore.Lease, TTL = 3000 }),
        .. store.History.Select(request => new CallStep(request)),
        .. maintenance,
        new WatchStep(0, new() { CreateRequest = new() { Key = AgedStore.First, RangeEnd = AgedStore.End } }),
        .. store.Requests.Select(request => new CallStep(request)),
        new CallStep(Everything),
        new CallStep(new RangeRequest(Everything) { Revision = Placeholders.Revision(-1), Limit = 2 }),
    ];
}
