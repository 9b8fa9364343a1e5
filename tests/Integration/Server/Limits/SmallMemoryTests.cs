// SPDX-License-Identifier: Apache-2.0

using System.Net.Http.Json;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Tests.Gateway;
using Raft.Server.Tests.Snapshots;
using static Raft.Server.Tests.Fixtures.BulkClient;

namespace Raft.Server.Tests.Limits;

/// <summary>Configures the runtime as in a small container. It then enforces the limit for the managed heap, without root.</summary>
public sealed class SmallMemoryTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Serves_more_data_than_fits_into_memory()
    {
        const int Keys = 200;
        await using var cluster = await StartAsync(mebibytes: 256);
        var member = cluster.Members[0];
        var client = new BulkClient(cluster.GetChannel(member));
        var lease = await client.GrantAsync();
        await client.FillAsync("a/", Keys, 1_000_000, lease);

        using var http = new HttpClient { BaseAddress = new(member.ClientUrl) };
        await Parallel.ForAsync(0, 24, new ParallelOptions { MaxDegreeOfParallelism = 4 }, async (_, _) =>
        {
            using var response = await http.PostAsJsonAsync("/v3/kv/put", new { key = "Yg==", value = new byte[1_000_000] }, Stop);
            var answer = await response.Content.ReadAsStringAsync(Stop);
            Assert.True(response.IsSuccessStatusCode, $"{response.StatusCode} {answer}\n{member.Process!.RecentOutput}");
        });

        using (var watch = new Watch.WatchClient(cluster.GetChannel(member)).Watch(cancellationToken: Stop))
        {
            var create = new WatchCreateRequest { Key = Bytes("a"), RangeEnd = Bytes("b"), StartRevision = 1 };
            await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, Stop);
            for (var events = 0; events < Keys; events += watch.ResponseStream.Current.Events.Count)
            {
                Assert.True(await watch.ResponseStream.MoveNext(Stop));
            }
        }

        var error = await Assert.ThrowsAsync<RpcException>(async () =>
            await client.Kv.DeleteRangeAsync(new() { Key = Bytes("a"), RangeEnd = Bytes("b"), PrevKv = true }, cancellationToken: Stop));
        Assert.Matches("72 MiB of memory; use smaller ranges.* or give all members more memory", error.Status.Detail);
        Assert.Equal(100, (await client.DeleteAsync("a/000000")).Deleted);
        await client.RevokeAsync(lease);
        Assert.Equal(0, await client.CountAsync("a/"));
    }

    [Fact]
    public async Task Serves_gets_and_sorted_reads_beside_paused_lists_that_exceed_the_memory_for_responses()
    {
        const int Keys = 6_000;
        await using var cluster = await StartAsync(mebibytes: 256);
        var url = cluster.Members[0].ClientUrl;
        var client = new BulkClient(cluster.GetChannel(cluster.Members[0]));
        await client.FillAsync("a/", Keys, 10_000);
        await client.FillAsync("b/", keys: 1, 1_000_000);
        var all = new RangeRequest { Key = Bytes("a"), RangeEnd = Bytes("b") };
        var last = new RangeRequest(all) { Limit = 1, SortOrder = RangeRequest.Types.SortOrder.Descend };

        await ListAsync(ListForm.Json, () => ListAsync(ListForm.RangeStream, () => ListAsync(ListForm.Range, async () =>
        {
            Assert.Single((await client.Kv.RangeAsync(new() { Key = Bytes("b/00000000") }, cancellationToken: Stop)).Kvs);
            Assert.Equal(Bytes($"a/{Keys - 1:d8}"), Assert.Single((await client.Kv.RangeAsync(last, cancellationToken: Stop)).Kvs).Key);
        })));

        async Task ListAsync(ListForm form, Func<Task> pause) =>
            Assert.Equal(Keys, (await ListReader.ReadAsync(url, form, all, pause)).Kvs.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_JSON_transaction_returns_as_much_as_one_over_gRPC(bool alsoWrites)
    {
        const int Keys = 200;
        await using var cluster = await StartAsync(mebibytes: 256);
        await new BulkClient(cluster.GetChannel(cluster.Members[0])).FillAsync("a/", Keys, 100_000);
        using var http = new HttpClient { BaseAddress = new(cluster.Members[0].ClientUrl) };
        var put = alsoWrites ? """,{"request_put":{"key":"Yg=="}}""" : "";
        using var request = new StringContent($$$"""{"success":[{"request_range":{"key":"YQ==","range_end":"Yg=="}}{{{put}}}]}""");

        using var response = await http.PostAsync(new Uri("/v3/kv/txn", UriKind.Relative), request, Stop);

        var json = await response.Content.ReadAsStringAsync(Stop);
        Assert.True(response.IsSuccessStatusCode, json[..Math.Min(json.Length, 300)]);
        var pairs = TxnResponse.Parser.ParseJson(json).Responses[0].ResponseRange.Kvs;
        Assert.Equal(Keys, pairs.Count(static pair => pair.Value.Length == 100_000));
    }

    [Fact]
    public async Task Names_the_minimum_if_it_has_less_memory()
    {
        await using var cluster = await StartAsync(mebibytes: 96);

        Assert.Matches("has 96 MiB of memory .* at least 256 MiB", cluster.Members[0].Process!.RecentOutput);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Exports_many_small_keys_in_a_file_that_etcd_serves()
    {
        var keys = RandomCases.IsFullRun ? 5_000_000 : 30_000;
        await using var cluster = await StartAsync(mebibytes: 256);
        var channel = cluster.GetChannel(cluster.Members[0]);
        var client = new BulkClient(channel);
        var revision = await client.FillAsync("a/", keys, valueBytes: 20);

        // The history has the versions in order. After a compaction, they must be sorted.
        await ExportAsync();
        await client.Kv.CompactAsync(new() { Revision = revision, Physical = true }, cancellationToken: Stop);
        await ExportAsync();

        async Task ExportAsync()
        {
            var path = Path.Combine(cluster.Folder, "snapshot.db");
            await EtcdInstance.SaveAsync(channel, path);
            await using var etcd = new EtcdInstance();
            await etcd.RestoreAsync(path);
            await etcd.StartAsync();
            var copy = new BulkClient(etcd.Channel);
            Assert.Equal(keys, await copy.CountAsync("a/"));
            for (var number = 0; number < keys; number += keys / 10)
            {
                var page = new RangeRequest { Key = Bytes($"a/{number:d8}"), RangeEnd = Bytes($"a/{number + 3_000:d8}") };
                var own = await client.Kv.RangeAsync(page, cancellationToken: Stop);
                Assert.True(own.Kvs.Equals((await copy.Kv.RangeAsync(page, cancellationToken: Stop)).Kvs), $"Page {number} differs.");
            }
        }
    }

    /// <summary>Each comparison has two bytes in the request, and about a hundred once it is decoded.</summary>
    [Fact]
    public async Task Oversized_transactions_do_not_exhaust_a_member_that_waits_after_its_start()
    {
        await using var cluster = await StartAsync(mebibytes: 256, size: 2);
        await Task.WhenAll(cluster.Members.Select(member => member.Process!.KillAsync()));
        using var waiting = await RestartedMember.StartAsync(cluster, cluster.Members[0]);
        var request = new TxnRequest { Compare = { Enumerable.Repeat(new Compare(), 750_000) } };

        var refusals = await Task.WhenAll(Enumerable.Range(0, 12)
            .Select(_ => Assert.ThrowsAsync<RpcException>(() => waiting.Kv.TxnAsync(request, cancellationToken: Stop).ResponseAsync)));

        Assert.All(refusals, refusal => Assert.Matches($"{RestartedMember.NotCaughtUp}|not enough memory for this", refusal.Status.Detail));
        Assert.True(await waiting.ProbeAsync("/livez"));
    }

    private static Task<LocalCluster> StartAsync(long mebibytes, int size = 1)
    {
        var variables = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = $"{(mebibytes << 20) * 3 / 4:x}" };
        return LocalCluster.StartAsync(ServerProgram.Raft with { Variables = variables }, size);
    }
}
