// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Commands;
using Raft.InMemory;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests;

public sealed class UsageQueryTests
{
    [Fact]
    public void Lists_the_next_segments_largest_first()
    {
        string[] keys = ["/a/1", "/a/x/2", "/bb/1", "/c", "d"];

        Assert.Equal([("/a/", 2, 12), ("/bb/", 1, 6), ("/c", 1, 3), ("d", 1, 2)], Describe(Measure(keys, "")));
        Assert.Equal([("/a/x/", 1, 7), ("/a/1", 1, 5)], Describe(Measure(keys, "/a")));
        Assert.Matches(@"\(total under /z\) +0 ", TenantTables.Format(Measure(keys, "/z"), hasBars: true));
    }

    [Fact]
    public void Does_not_scan_large_segments()
    {
        var reports = 0;

        var usage = Measure(Enumerable.Range(0, 30_000).Select(i => $"t{i % 3}/{i:00000}"), "", () => reports++);

        Assert.Equal([("t0/", 10_000, 90_000), ("t1/", 10_000, 90_000), ("t2/", 10_000, 90_000)], Describe(usage));
        Assert.InRange(reports, 0, 2); // one for every 2,048 records
    }

    [Fact]
    public void Has_an_exact_total_if_there_are_too_many_segments()
    {
        var usage = Measure(Enumerable.Range(0, 11_000).Select(i => $"{i:00000}"), "");

        Assert.Equal((true, 50, 11_000), (usage.IsPartial, usage.Segments.Count, usage.Total.Keys));
        Assert.Matches(@"\(others, not all compared\) +10950 ", TenantTables.Format(usage, hasBars: true));
    }

    [Fact]
    public void A_key_cannot_control_the_terminal() =>
        Assert.Contains(@"\x1b[2J\x0a/", TenantTables.Format(Measure(["\e[2J\n/1"], ""), hasBars: false), StringComparison.Ordinal);

    private static IEnumerable<(string, long, long)> Describe(UsageResponse usage) =>
        usage.Segments.Select(segment => (segment.Prefix.ToStringUtf8(), segment.Keys, segment.Bytes));

    private static UsageResponse Measure(IEnumerable<string> keys, string prefix, Action? onWork = null)
    {
        using var disk = new InMemoryOrderedStore();
        using var store = new ConcurrentStore(disk);
        var transaction = store.Begin();
        foreach (var key in keys)
            transaction.Apply(Command(new PutRequest { Key = Bytes(key), Value = Bytes("v") }));
        store.Commit(transaction);
        store.Summaries.Refine(() => { });
        using var view = store.OpenView();
        return view.Usage(new() { Prefix = Bytes(prefix) }, read: new WorkObserver(onWork ?? (() => { }))).Response!;
    }
}
