// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.KeyValue.History;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Tests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving.Tests.Watching;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests;

/// <summary>Compares reads through the recent history with reads from the ordered store alone.</summary>
[Trait("Cases", "scaled")]
public sealed class RecentHistoryTests
{
    private static readonly Gen<Incident> Incidents = Gen.Frequency((20, Gen.Const(Incident.None)), (12, Gen.Enum<Incident>()));

    private static readonly Gen<(RelativeRequest Write, Incident Incident)[]> Steps =
        Gen.Select(RandomRequests.Write, Incidents).Array[10, 60];

    private enum Incident
    {
        None,
        Restart,
        DiscardedTransaction,
        InstalledSnapshot,
        CompactionStep,
        NewFormat,
        KeptView,
    }

    [Fact]
    public void Readers_get_the_same_history_as_from_the_store() =>
        Gen.Select(Steps, Gen.OneOf(Gen.Int[0, 1_500], Gen.Int[0, 30_000])).Seeded().Sample((steps, bytes) =>
        {
            var sizes = new StoreSizes { RecentHistoryBytes = bytes };
            var disk = new InMemoryOrderedStore();
            var store = new ConcurrentStore(disk, sizes: sizes);
            var kept = (Stored: new KeyValueStore(disk).OpenView(), Cached: store.OpenView());
            foreach (var (write, incident) in steps)
            {
                var command = Command(write.At(store.Revision));
                switch (incident)
                {
                    case Incident.Restart: store = new ConcurrentStore(disk, sizes: sizes); break;
                    case Incident.DiscardedTransaction: store.Begin().Apply(Command(Put("a", "never committed"))); break;
                    case Incident.InstalledSnapshot: Install(store, disk, command); break;
                    case Incident.CompactionStep: store.CompactStep(recordsMax: 3); break;
                    case Incident.KeptView: kept = (new KeyValueStore(disk).OpenView(), store.OpenView()); break;
                }

                var transaction = store.Begin();
                transaction.Apply(command);
                if (incident == Incident.NewFormat)
                    transaction.UpgradeFormat(Protocol.ClusterVersion.Latest);
                transaction.ConvertStep(keysMax: 2);
                store.Commit(transaction);

                AssertSame(new KeyValueStore(disk).OpenView(), store.OpenView());
                AssertSame(kept.Stored, kept.Cached);
            }
        }, iter: RandomCases.Scale(100));

    [Fact]
    public void Old_revisions_replays_and_snapshots_read_no_recent_change_from_the_store()
    {
        var disk = new MeasuredStore();
        using var store = new ConcurrentStore(disk);
        for (var number = 0; number < 40; number++)
            Commit(store, Put($"key{number % 10}", $"{number}"));
        using var view = store.OpenView();

        var old = view.Range(new() { Key = Bytes("key"), RangeEnd = Bytes("kez"), Revision = 11 }).Response!;
        var replayed = view.Replay(first: 2);
        var exported = view.Versions(bytesMax: 0, static () => { }).Count();

        Assert.Equal("0123456789", string.Concat(old.Kvs.Select(static pair => pair.Value.ToStringUtf8())));
        Assert.Equal((40, 40), (replayed.Count, exported));
        Assert.Equal((0, 1), (disk.ChangesLookedUp, disk.ChangesVisited)); // the export seeks revision 0, which precedes the memory
    }

    [Fact]
    public void A_scan_that_the_writer_overtakes_continues_in_the_store()
    {
        using var store = new ConcurrentStore(new InMemoryOrderedStore(), sizes: new() { RecentHistoryBytes = 2_000 });
        for (var number = 0; number < 10; number++)
            Commit(store, Put("key", $"{number}"));
        using var view = store.OpenView();
        using var scan = new ChangeScan(view.Reader);

        List<long> revisions = [];
        for (scan.Seek(2); scan.HasCurrent; scan.MoveNext())
        {
            for (var number = 0; number < 5; number++)
                Commit(store, Put("other", "later"));
            Assert.Equal("key"u8, new StoredChange(scan.Record).Key);
            revisions.Add(scan.Position.Main);
        }

        Assert.Equal([2, 3, 4, 5, 6, 7, 8, 9, 10, 11], revisions);
    }

    private static PutRequest Put(string key, string value) => new() { Key = Bytes(key), Value = Bytes(value) };

    private static void Commit(ConcurrentStore store, PutRequest put)
    {
        var transaction = store.Begin();
        transaction.Apply(Command(put));
        store.Commit(transaction);
    }

    /// <summary>A snapshot brings changes that the cache has never seen. A view can get them before the store has reloaded.</summary>
    private static void Install(ConcurrentStore store, InMemoryOrderedStore disk, Command command)
    {
        Commit(store, Put("b", "ends the shared view"));
        var leader = new KeyValueStore(disk);
        var transaction = leader.Begin();
        transaction.Apply(Command(Put("b", "from the leader")));
        transaction.Apply(command);
        leader.Commit(transaction);

        AssertSame(leader.OpenView(), store.OpenView());
        store.Reload();
    }

    private static void AssertSame(StoreView stored, StoreView cached)
    {
        var oldest = Math.Max(1, stored.CompactedRevision);
        for (var revision = stored.Revision; revision >= oldest; revision -= 1 + ((stored.Revision - revision) / 2))
        {
            var all = new RangeRequest { Key = Bytes("\0"), RangeEnd = Bytes("\0"), Revision = revision };
            Assert.Equal(stored.Range(all).Response, cached.Range(all).Response);
            Assert.Equal(stored.Replay(revision), cached.Replay(revision));
        }

        Assert.Equal(Export(stored), Export(cached));
    }

    private static List<string> Export(StoreView view) =>
    [
        .. from version in view.Versions(bytesMax: 200, static () => { })
           select $"{version.Revision}.{version.Sub} {version.IsTombstone} {Protocol.Crc32C.Compute(version.Pair.Span)}",
    ];
}
