// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Limits;
using static Raft.Server.Tests.Fixtures.BulkClient;

namespace Raft.Server.Tests.Limits;

/// <summary>Shrinks each limit that can refuse, and drives it with real calls until it does.</summary>
public sealed class RefusalTests
{
    private const string Range = "etcdserverpb.KV/Range", Txn = "etcdserverpb.KV/Txn", Put = "etcdserverpb.KV/Put";
    private const int Megabyte = 1_000_000;

    private static readonly string[] Delays = ["waits", "late events", "slow jobs"];

    private static readonly WatchRequest WatchAll = new() { CreateRequest = new() { Key = Bytes("k"), RangeEnd = Bytes("l") } };
    private static readonly RangeRequest All = new() { Key = Bytes("k"), RangeEnd = Bytes("l") };

    /// <summary>Only a wrong password costs a hash each time.</summary>
    private static readonly AuthenticateRequest Login = new() { Name = "root", Password = "wrong" };

    /// <summary>For each limit: its size, the limits that could otherwise take its load, and the calls.</summary>
    private static readonly Dictionary<string, Way> Ways = new()
    {
        ["client_connections"] = new(8, static load => load.ConnectAsync(load.ClientUrl)),
        ["peer_connections"] = new(8, static load => load.ConnectAsync(load.PeerUrl)),
        ["metrics_connections"] = new(8, static load => load.ConnectAsync(load.MetricsUrl)),
        ["connection_memory"] = new(Megabyte, static load => load.FloodAsync("etcdserverpb.Watch/Watch", WatchAll)),
        ["open_calls"] = new(20, static load => load.FloodAsync("etcdserverpb.Watch/Watch", WatchAll)),
        ["request_memory"] = new(1, static load => load.FloodAsync(Put, PutOf(Megabyte))),
        ["request_pause"] = new(1, static load => load.SendHalfAsync()),
        ["password_hashes"] = new(1, static load => load.WithRoot().FloodAsync("etcdserverpb.Auth/Authenticate", Login, timeout: "300m")),
        ["waiting_logins"] = new(2, static load => load.WithRoot().FloodAsync("etcdserverpb.Auth/Authenticate", Login)),
        ["waiting_writes"] = new(2, static load => load.WithRate().FloodAsync(Put, PutOf(5_000))),
        ["waiting_write_memory"] = new(12_000, static load => load.WithRate().FloodAsync(Put, PutOf(5_000))),
        ["write_memory"] = new(100_000, static load => load.WithKeys(3_000, 100).FloodAsync(
            "etcdserverpb.KV/DeleteRange", new DeleteRangeRequest { Key = All.Key, RangeEnd = All.RangeEnd })),
        ["pending_requests"] = new(2, static load => load.FloodAsync(Put, PutOf(10))),
        ["pending_request_memory"] = new(1, static load => load.FloodAsync(Put, PutOf(10))),
        ["leader_backlog"] = new(1, static load => load.FloodAsync(Put, PutOf(10))),
        ["read_duration"] = new(0, static load => load.WithKeys(9_000, 1).FloodAsync(Txn, Read(new(All) { MinModRevision = 1 << 30 }))),
        ["response_pairs"] = new(10, static load => load.WithKeys(20, 1).FloodAsync(Txn, Read(All))),
        ["response_size"] = new(100_000, static load => load.WithKeys(2, Megabyte).FloodAsync(Txn, Read(All))),
        ["short_responses"] = new(3 * Megabyte, static load => load.WithKeys(1, Megabyte).FloodAsync(Txn, Read(All)), "large_responses"),
        ["list_parts"] = new(1, static load => load.WithKeys(3, Megabyte).FloodAsync(Range, All), "large_responses"),
        ["large_responses"] = new(1, static load => load.WithKeys(3, Megabyte).FloodAsync(Txn, Read(All))),
        ["write_responses"] = new(2 * Megabyte, static load => load.FloodAsync(Put, PutOf(Megabyte, returnsPrevious: true))),
        ["waiting_responses"] = new(
            0, static load => load.FloodAsync(Put, PutOf(Megabyte, returnsPrevious: true)), "write_responses", "large_responses"),
        ["watches"] = new(5, static load => load.WatchAsync(WatchAll)),
        ["watches_per_stream"] = new(5, static load => load.WatchAsync(WatchAll)),
        ["watched_keys"] = new(5, static load => load.WatchAsync(WatchAll)),
        ["unsent_events"] = new(0, static load => load.WithKeys(3_000, 1).WatchDeletionAsync(WatchAll)),
        ["snapshot_exports"] = new(
            1, static load => load.WithKeys(3, Megabyte).FloodAsync("etcdserverpb.Maintenance/Snapshot", new SnapshotRequest())),
        ["backup_snapshots"] = new(
            1, static load => load.WithKeys(3, Megabyte).FloodAsync("raft.v1.Archive/Snapshot", new ArchiveSnapshotRequest())),
        ["backup_hashes"] = new(
            1, static load => load.WithKeys(3, Megabyte).FloodAsync("raft.v1.Archive/Position", new PositionRequest { Hash = true })),
        ["log_streams"] = new(1, static load => load.FloodAsync("raft.v1.Archive/Follow", new FollowRequest { StartIndex = 2 })),
    };

    public static TheoryData<string> Refusing =>
        [.. from limit in new LimitTable(new()).All where !Delays.Contains(limit.Outcome) select limit.Name];

    [Theory]
    [MemberData(nameof(Refusing))]
    public async Task A_refusal_names_its_limit_in_the_metric_and_in_the_response(string name)
    {
        var way = Ways[name];
        await using var load = await LimitLoad.StartAsync(name, way.Size, way.Neighbors);

        var response = await way.DriveAsync(load).WaitAsync(TimeSpan.FromMinutes(2), TestContext.Current.CancellationToken);

        Assert.Equal(load.Limit.Outcome == "closed connection" ? null : name, response?.Limit);
        if (response is { Code: not StatusCode.OK and var code })
            Assert.Contains($"`{code}`", load.Limit.Outcome, StringComparison.Ordinal);
        var scrape = await Scrape.ReadAsync(name == "metrics_connections" ? load.ClientUrl : load.MetricsUrl);
        Assert.Equal(
            [$"raft_server_limit_refusals_total{{limit=\"{name}\"}}"],
            scrape.SeriesOf("raft_server_limit_refusals_total").Where(series => scrape[series] > 0));
    }

    private static PutRequest PutOf(int bytes, bool returnsPrevious = false) =>
        new() { Key = Bytes("k"), Value = Bytes(new string('v', bytes)), PrevKv = returnsPrevious };

    private static TxnRequest Read(RangeRequest range) => new() { Success = { new RequestOp { RequestRange = range } } };

    private sealed record Way(long Size, Func<LimitLoad, Task<Refusal?>> DriveAsync, params string[] Neighbors);
}
