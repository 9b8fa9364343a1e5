// SPDX-License-Identifier: Apache-2.0

using static Raft.Server.Tests.Guarantees.MemberCalls;

namespace Raft.Server.Tests.Guarantees;

public sealed class GaplessWatchTests
{
    [Fact]
    public async Task Watches_that_catch_up_during_writes_get_each_event_once_and_in_order()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var clients = OfAll(cluster);
        List<(long Revision, string Key)> written = [];

        // A member reads about 1,000 changes of the history at a time.
        await WriteAsync(revisions: 60);
        var watching = clients.ConvertAll(WatchUntilLastAsync);
        await WriteAsync(revisions: 60);
        await clients[0].WriteAsync(Put("last"));

        Assert.All(await Task.WhenAll(watching), received => Assert.Equal(written, received));

        async Task WriteAsync(int revisions)
        {
            var keys = Enumerable.Range(0, 50).Select(number => $"key{number}").ToList();
            for (var count = 0; count < revisions; count++)
            {
                var revision = await clients[count % clients.Count].WriteAsync([.. keys.Select(key => Put(key))]);
                written.AddRange(keys.Select(key => (revision, key)));
            }
        }

        static async Task<List<(long, string)>> WatchUntilLastAsync(MemberCalls client) => await client.WatchAllAsync(fromRevision: 1)
            .SelectMany(response => response.Events)
            .Select(change => (change.Kv.ModRevision, Key: change.Kv.Key.ToStringUtf8()))
            .TakeWhile(change => change.Key != "last")
            .ToListAsync();
    }

    [Fact]
    public async Task A_watch_that_needs_a_compacted_revision_is_canceled_instead_of_skipping_it()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1);
        var client = OfAll(cluster)[0];
        var removed = await client.WriteAsync(Put("key", "removed"));
        var kept = await client.WriteAsync(Put("key", "kept"));
        await client.Kv.CompactAsync(new() { Revision = kept, Physical = true });

        var late = await client.WatchAllAsync(removed).FirstAsync();
        var inTime = await client.WatchAllAsync(kept).FirstAsync();

        Assert.Equal((true, kept, 0), (late.Canceled, late.CompactRevision, late.Events.Count));
        Assert.Equal("kept", Assert.Single(inTime.Events).Kv.Value.ToStringUtf8());
    }
}
