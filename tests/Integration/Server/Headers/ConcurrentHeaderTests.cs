// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Backup;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.V1;
using Raft.Storage.Ordered;
using static Raft.Server.Tests.Headers.FilledServer;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.Server.Tests.Headers;

/// <summary>
/// Checks that the data of a response is that of the revision in its header, while other clients keep changing the keys. A client that
/// watches from that revision would otherwise miss changes, or get them twice.
/// </summary>
public sealed class ConcurrentHeaderTests(FilledServer server) : IClassFixture<FilledServer>, IAsyncLifetime
{
    private const int Rounds = 6;

    private readonly KV.KVClient _kv = new(server.Connect());
    private volatile bool _hasEnded;
    private Task _writing = null!;

    public static TheoryData<bool> UsesJson => [false, true];

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync()
    {
        _writing = Task.WhenAll(Enumerable.Range(0, 2).Select(seed => Task.Run(() => WriteAsync(new Random(seed)))));
        return ValueTask.CompletedTask;
    }

    public async ValueTask DisposeAsync()
    {
        _hasEnded = true;
        await _writing;
    }

    [Theory]
    [MemberData(nameof(UsesJson))]
    public Task A_range_has_the_keys_of_its_revision(bool usesJson) => RepeatAsync(async round =>
    {
        var request = new RangeRequest(All) { Serializable = round % 2 == 0, Limit = round % 3 * 200 };
        (request.SortOrder, request.SortTarget) = round < 4
            ? default
            : (RangeRequest.Types.SortOrder.Descend, RangeRequest.Types.SortTarget.Mod);

        var list = await new KV.KVClient(server.Connect(usesJson)).RangeAsync(request, cancellationToken: Stop);

        var expected = await _kv.RangeAsync(new(request) { Revision = list.Header.Revision }, cancellationToken: Stop);
        Assert.Equal(new RangeResponse(expected) { Header = list.Header }, list);
    });

    [Fact]
    public Task A_streamed_range_has_the_keys_of_its_revision() => RepeatAsync(async _ =>
    {
        using var call = _kv.RangeStream(All, cancellationToken: Stop);
        var parts = await call.ResponseStream.ReadAllAsync(Stop).Select(part => part.RangeResponse).ToListAsync(Stop);

        Assert.True(parts.Count > 1);
        Assert.Equal(await ReadAsync(parts[^1].Header.Revision), parts.SelectMany(part => part.Kvs));
    });

    [Theory]
    [MemberData(nameof(UsesJson))]
    public Task A_put_and_a_delete_name_the_revision_that_they_have_created(bool usesJson) => RepeatAsync(async round =>
    {
        var kv = new KV.KVClient(server.Connect(usesJson));
        var put = await kv.PutAsync(new(PutOf(round)) { PrevKv = true }, cancellationToken: Stop);
        var delete = await kv.DeleteRangeAsync(new() { Key = KeyOf(round), PrevKv = true }, cancellationToken: Stop);

        Assert.Equal(put.PrevKv, await ReadAsync(KeyOf(round), put.Header.Revision - 1));
        Assert.Equal(put.Header.Revision, (await ReadAsync(KeyOf(round), put.Header.Revision))?.ModRevision);
        Assert.Null(await ReadAsync(KeyOf(round), delete.Header.Revision));
        Assert.All(delete.PrevKvs, pair => Assert.InRange(pair.ModRevision, put.Header.Revision, delete.Header.Revision - 1));
        if (delete.PrevKvs is [var deleted])
            Assert.Equal(deleted, await ReadAsync(KeyOf(round), delete.Header.Revision - 1));
    });

    /// <summary>As in etcd, an operation's header has only a revision, and that of a nested transaction is empty.</summary>
    [Theory]
    [MemberData(nameof(UsesJson))]
    public Task The_operations_of_a_transaction_name_its_revision_from_its_first_write_on(bool usesJson) => RepeatAsync(async round =>
    {
        var writes = round % 2 == 0;
        RequestOp list = new() { RequestRange = new(All) { KeysOnly = true } }, put = new() { RequestPut = PutOf(round) };
        var inner = new TxnRequest { Success = { writes ? put : list, list } };
        var request = new TxnRequest { Success = { list, new RequestOp { RequestTxn = inner } } };

        var txn = await new KV.KVClient(server.Connect(usesJson)).TxnAsync(request, cancellationToken: Stop);

        var (before, nested) = (txn.Responses[0].ResponseRange, txn.Responses[1].ResponseTxn);
        var after = nested.Responses[1].ResponseRange;
        Assert.Equal(new() { Revision = txn.Header.Revision - (writes ? 1 : 0) }, before.Header);
        Assert.Equal(new(), nested.Header);
        Assert.Equal(new() { Revision = txn.Header.Revision }, after.Header);
        Assert.Equal(writes ? after.Header : null, nested.Responses[0].ResponsePut?.Header);
        foreach (var range in new[] { before, after })
            Assert.Equal(await ReadAsync(range.Header.Revision, keysOnly: true), range.Kvs);
    });

    [Theory]
    [MemberData(nameof(UsesJson))]
    public Task A_compaction_names_a_revision_that_can_be_read(bool usesJson) => RepeatAsync(async round =>
    {
        var revision = (await _kv.PutAsync(PutOf(round), cancellationToken: Stop)).Header.Revision;

        var compacted = await new KV.KVClient(server.Connect(usesJson))
            .CompactAsync(new() { Revision = revision }, cancellationToken: Stop);

        Assert.InRange(compacted.Header.Revision, revision, long.MaxValue);
        Assert.NotEmpty(await ReadAsync(compacted.Header.Revision, keysOnly: true));
    });

    /// <summary>Each stream asks for progress at once. Every other one starts in the history, so that it gets fragments.</summary>
    [Theory]
    [MemberData(nameof(UsesJson))]
    public Task A_watcher_has_all_changes_up_to_the_revision_of_each_response_and_none_beyond(bool usesJson) => RepeatAsync(async round =>
    {
        var puts = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => _kv.PutAsync(PutOf(1), cancellationToken: Stop).ResponseAsync));
        var start = round % 2 == 0 ? 0 : puts.Min(put => put.Header.Revision);
        var create = new WatchCreateRequest { Key = All.Key, RangeEnd = All.RangeEnd, StartRevision = start, Fragment = true };
        using var watch = new Watch.WatchClient(server.Connect(usesJson)).Watch(cancellationToken: Stop);
        await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, Stop);
        await watch.RequestStream.WriteAsync(new() { ProgressRequest = new() }, Stop);

        var created = await NextAsync(watch.ResponseStream);
        var (revision, fragments, hasProgress) = (start == 0 ? created.Header.Revision : start - 1, 0, false);
        while (!hasProgress || revision < created.Header.Revision + 5)
        {
            List<WatchResponse> parts = [await NextAsync(watch.ResponseStream)];
            for (; parts[^1].Fragment; fragments++)
                parts.Add(await NextAsync(watch.ResponseStream));

            // Each revision changes exactly one of the watched keys.
            foreach (var change in parts.SelectMany(part => part.Events))
                Assert.Equal(++revision, change.Kv.ModRevision);
            Assert.All(parts, part => Assert.Equal(new(created.Header) { Revision = revision }, part.Header));
            hasProgress |= parts[0].Events.Count == 0;
        }

        Assert.True(start == 0 || fragments > 0);
    });

    [Theory]
    [MemberData(nameof(UsesJson))]
    public Task A_lease_lists_the_keys_of_its_revision(bool usesJson) => RepeatAsync(rounds: 50, async _ =>
    {
        var lease = await new Lease.LeaseClient(server.Connect(usesJson))
            .LeaseTimeToLiveAsync(new() { ID = SharedLease, Keys = true }, cancellationToken: Stop);

        Assert.Equal((await ReadAsync(lease.Header.Revision, keysOnly: true)).Select(pair => pair.Key), lease.Keys);
    });

    [Theory]
    [MemberData(nameof(UsesJson))]
    public Task A_lease_is_renewed_and_listed_only_at_revisions_before_its_revocation(bool usesJson) => RepeatAsync(async round =>
    {
        var (leases, key) = (new Lease.LeaseClient(server.Connect(usesJson)), Bytes($"leased {round}"));
        var id = (await leases.LeaseGrantAsync(new() { TTL = 600 }, cancellationToken: Stop)).ID;
        await _kv.PutAsync(new() { Key = key, Lease = id }, cancellationToken: Stop);
        var isRenewed = new TaskCompletionSource();
        var (renewing, listing) = (RenewAsync(), ListAsync());
        await Task.WhenAny(isRenewed.Task, renewing);

        var revoked = (await leases.LeaseRevokeAsync(new() { ID = id }, cancellationToken: Stop)).Header.Revision;

        Assert.NotNull(await ReadAsync(key, revoked - 1));
        Assert.Null(await ReadAsync(key, revoked));
        Assert.InRange(await renewing, 1, revoked - 1);
        Assert.InRange(await listing, revoked, long.MaxValue);

        // Returns the latest revision of a renewal that has succeeded.
        async Task<long> RenewAsync()
        {
            for (var latest = 0L; ;)
            {
                using var call = leases.LeaseKeepAlive(cancellationToken: Stop);
                for (var renewal = 0; renewal < 200; renewal++)
                    await call.RequestStream.WriteAsync(new() { ID = id }, Stop);
                await call.RequestStream.CompleteAsync();
                var renewals = await call.ResponseStream.ReadAllAsync(Stop).ToListAsync(Stop);
                latest = renewals.Where(renewal => renewal.TTL > 0).Select(renewal => renewal.Header.Revision).Append(latest).Max();
                isRenewed.TrySetResult();
                if (renewals[^1].TTL == 0)
                    return latest;
            }
        }

        // Returns the revision of the first list without the lease.
        async Task<long> ListAsync()
        {
            while (true)
            {
                var list = await leases.LeaseLeasesAsync(new(), cancellationToken: Stop);
                if (list.Leases.All(lease => lease.ID != id))
                    return list.Header.Revision;
                Assert.NotNull(await ReadAsync(key, list.Header.Revision));
            }
        }
    });

    [Theory]
    [MemberData(nameof(UsesJson))]
    public Task A_hash_is_that_of_its_revision(bool usesJson) => RepeatAsync(rounds: 2, async _ =>
    {
        var maintenance = new Maintenance.MaintenanceClient(server.Connect(usesJson));
        var whole = await maintenance.HashAsync(new(), cancellationToken: Stop);
        var latest = await maintenance.HashKVAsync(new(), cancellationToken: Stop);

        Assert.Equal(latest.Header.Revision, latest.HashRevision);
        foreach (var (revision, hash) in new[] { (whole.Header.Revision, whole.Hash), (latest.Header.Revision, latest.Hash) })
            Assert.Equal(hash, (await maintenance.HashKVAsync(new() { Revision = revision }, cancellationToken: Stop)).Hash);
    });

    [Theory]
    [MemberData(nameof(UsesJson))]
    public async Task Every_chunk_of_a_snapshot_names_the_revision_of_its_data(bool usesJson)
    {
        using var call = new Maintenance.MaintenanceClient(server.Connect(usesJson)).Snapshot(new(), cancellationToken: Stop);
        var chunks = await call.ResponseStream.ReadAllAsync(Stop).ToListAsync(Stop);

        var revision = Assert.Single(chunks.Select(chunk => chunk.Header).Distinct()).Revision;
        var folder = Directory.CreateTempSubdirectory("raft-server-tests-");
        try
        {
            await File.WriteAllBytesAsync($"{folder}/snapshot", [.. chunks.SelectMany(chunk => chunk.Blob)], Stop);
            using var file = await SnapshotFile.OpenAsync($"{folder}/snapshot", skipHashCheck: false);
            using var store = RocksStore.Open(
                folder.CreateSubdirectory("store").FullName, folder.CreateSubdirectory("new").FullName, new());
            await file.LoadAsync(store, Stop);
            using var view = new KeyValueStore(store).OpenView();
            Assert.Equal(revision, view.Revision);
            Assert.Equal(await ReadAsync(revision), view.Range(All).Response!.Kvs);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Theory]
    [MemberData(nameof(UsesJson))]
    public async Task A_lock_has_no_other_holder_at_its_revision(bool usesJson)
    {
        var locks = new Protocol.Etcd.Locks.Lock.LockClient(server.Connect(usesJson));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => RepeatAsync(async _ =>
        {
            var held = await locks.LockAsync(new() { Name = Bytes("m") }, cancellationToken: Stop);
            var released = await locks.UnlockAsync(new() { Key = held.Key }, cancellationToken: Stop);

            var queue = new RangeRequest { Key = Bytes("m/"), RangeEnd = Bytes("m0"), Revision = held.Header.Revision };
            Assert.Equal(held.Key, (await _kv.RangeAsync(queue, cancellationToken: Stop)).Kvs.MinBy(pair => pair.CreateRevision)?.Key);
            Assert.NotNull(await ReadAsync(held.Key, released.Header.Revision - 1));
            Assert.Null(await ReadAsync(held.Key, released.Header.Revision));
        })));
    }

    [Theory]
    [MemberData(nameof(UsesJson))]
    public Task An_election_names_the_revisions_of_its_changes(bool usesJson) => RepeatAsync(async round =>
    {
        var (election, name) = (new Election.ElectionClient(server.Connect(usesJson)), Bytes($"e{round}"));
        var won = await election.CampaignAsync(new() { Name = name, Value = Bytes("1") }, cancellationToken: Stop);
        using var observer = election.Observe(new() { Name = name }, cancellationToken: Stop);
        var first = await NextAsync(observer.ResponseStream);
        var proclaiming = election.ProclaimAsync(new() { Leader = won.Leader, Value = Bytes("2") }, cancellationToken: Stop);
        var leader = await election.LeaderAsync(new() { Name = name }, cancellationToken: Stop);
        var (proclaimed, second) = (await proclaiming, await NextAsync(observer.ResponseStream));
        var resigned = await election.ResignAsync(new() { Leader = won.Leader }, cancellationToken: Stop);

        Assert.Equal(first.Kv.CreateRevision, won.Header.Revision);
        Assert.Equal(second.Kv.ModRevision, proclaimed.Header.Revision);
        foreach (var seen in new[] { first, leader, second })
            Assert.Equal(seen.Kv, await ReadAsync(won.Leader.Key, seen.Header.Revision));
        Assert.Equal(second.Kv, await ReadAsync(won.Leader.Key, resigned.Header.Revision - 1));
        Assert.Null(await ReadAsync(won.Leader.Key, resigned.Header.Revision));
    });

    [Fact]
    public Task Usage_quotas_and_changes_are_those_of_their_revisions() => RepeatAsync(async _ =>
    {
        var tenants = new Tenants.TenantsClient(server.Connect());
        var usage = await tenants.UsageAsync(new() { Prefix = All.Key }, cancellationToken: Stop);
        var quotas = await tenants.ListQuotasAsync(new(), cancellationToken: Stop);
        var changes = await new Revisions.RevisionsClient(server.Connect())
            .ListChangesAsync(new() { Key = All.Key, RangeEnd = All.RangeEnd, Limit = 1 }, cancellationToken: Stop);

        Assert.Equal(await MeasureAsync(usage.Header.Revision), (usage.Total.Keys, usage.Total.Bytes));
        Assert.Equal(await MeasureAsync(quotas.Header.Revision), (quotas.Quotas[0].Keys, quotas.Quotas[0].Bytes));
        Assert.Equal(changes.Header.Revision, changes.Changes[0].Revision);

        async Task<(long Keys, long Bytes)> MeasureAsync(long revision)
        {
            var pairs = await ReadAsync(revision);
            return (pairs.Count, pairs.Sum(pair => pair.Key.Length + pair.Value.Length));
        }
    });

    private static Task RepeatAsync(Func<int, Task> check) => RepeatAsync(Rounds, check);

    private static async Task RepeatAsync(int rounds, Func<int, Task> check)
    {
        for (var round = 0; round < rounds; round++)
            await check(round);
    }

    private static async Task<T> NextAsync<T>(IAsyncStreamReader<T> stream)
    {
        Assert.True(await stream.MoveNext(Stop));
        return stream.Current;
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private async Task WriteAsync(Random random)
    {
        while (!_hasEnded)
        {
            var key = random.Next(Keys);
            await _kv.DeleteRangeAsync(new() { Key = KeyOf(key) }, cancellationToken: CancellationToken.None);
            await _kv.PutAsync(PutOf(key), cancellationToken: CancellationToken.None);
        }
    }

    private async Task<IList<Pair>> ReadAsync(long revision, bool keysOnly = false) =>
        (await _kv.RangeAsync(new(All) { Revision = revision, KeysOnly = keysOnly }, cancellationToken: Stop)).Kvs;

    private async Task<Pair?> ReadAsync(ByteString key, long revision) =>
        (await _kv.RangeAsync(new() { Key = key, Revision = revision }, cancellationToken: Stop)).Kvs.SingleOrDefault();
}
