// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Loads;

/// <summary>All loads, in the order in which they appear in the report.</summary>
internal static class LoadList
{
    private const long BeyondAllKeys = 500_000_000;

    private const int Watchers = 1000;
    private const int LeaseSeconds = 600;

    private static readonly Load[] All =
    [
        .. new[] { 1, 16, 64, 256, 1000 }.Select(clients => Of("put", "put", clients, number => [Put(number)])),
        .. new[] { 1, 64, 1000 }.Select(clients => Of("get", "get, linearizable", clients, _ => [Get(isSerializable: false)])),
        .. new[] { 1, 64, 1000 }.Select(clients => Of("get-serializable", "get, serializable", clients, _ => [Get(isSerializable: true)])),
        Of("mix", "9 gets to 1 put", 256, number => [Put(number), .. Enumerable.Repeat(Get(isSerializable: false), 9)]),
        Of("txn", "transaction: compare, put", 64, number => [Transaction(number)]),
        Of("lease", "lease: grant, put, revoke", 64, LeaseCycle) with { IsCycle = true },
        Of("range", $"range of {KeySpace.RangeKeys} keys", 16, _ => [Range()]) with { KeysBehind = KeySpace.RangeKeys },
        Of("watch", "watch, delivered events", Watchers, _ => []) with { Watchers = Watchers },
    ];

    /// <summary>A mixed load that runs first, so that a JIT-compiled server has compiled most of its code before it is measured.</summary>
    public static Load WarmUp { get; } =
        Of("warm-up", "", 64, number => [Put(number), Get(isSerializable: false), Get(isSerializable: true), Transaction(number)]);

    /// <summary>Selects loads.</summary>
    /// <param name="names">Comma-separated names, or prefixes ending in a dash. Null selects all loads.</param>
    public static IReadOnlyList<Load> Matching(string? names) =>
        [.. All.Where(load => names is null || names.Split(',').Any(name => IsSelected(load.Name, name)))];

    private static bool IsSelected(string load, string name) =>
        name.EndsWith('-') ? load.StartsWith(name, StringComparison.Ordinal) : load == name;

    private static Load Of(string name, string title, int clients, Func<int, RequestTemplate[]> newRequests) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{name}-{clients}"), title, clients, newRequests);

    private static RequestTemplate Put(int client) => new(Paths.Put, PutOf(client), responseBytesMin: 8);

    private static PutRequest PutOf(int client, long distance = 0) =>
        new() { Key = RequestTemplate.Key(distance), Value = ByteString.CopyFrom(KeySpace.NewValue(client)) };

    private static RequestTemplate Get(bool isSerializable) => new(
        Paths.Range, new RangeRequest { Key = RequestTemplate.Key(), Serializable = isSerializable }, KeySpace.ValueBytes);

    private static RequestTemplate Range() => new(
        Paths.Range,
        new RangeRequest { Key = RequestTemplate.Key(), RangeEnd = RequestTemplate.Key(KeySpace.RangeKeys) },
        KeySpace.RangeKeys * KeySpace.ValueBytes);

    private static RequestTemplate Transaction(int client) => new(
        Paths.Txn,
        new TxnRequest
        {
            Compare = { Exists(RequestTemplate.Key()) },
            Success = { new RequestOp { RequestPut = PutOf(client) } },
            Failure = { new RequestOp { RequestRange = new RangeRequest { Key = RequestTemplate.Key() } } },
        },
        responseBytesMin: 8);

    /// <summary>
    /// Creates the requests for one lease lifecycle. Revoking the lease deletes its keys, so those keys are outside the ranges that other
    /// loads read.
    /// </summary>
    private static RequestTemplate[] LeaseCycle(int client)
    {
        var (id, put) = (client + 1, PutOf(client, BeyondAllKeys));
        put.Lease = id;
        return
        [
            new(Paths.LeaseGrant, new LeaseGrantRequest { ID = id, TTL = LeaseSeconds }, responseBytesMin: 8),
            new(Paths.Put, put, responseBytesMin: 8),
            new(Paths.LeaseRevoke, new LeaseRevokeRequest { ID = id }, responseBytesMin: 8),
        ];
    }

    private static Compare Exists(ByteString key) => new()
    {
        Key = key,
        Target = Compare.Types.CompareTarget.Version,
        Result = Compare.Types.CompareResult.Greater,
        Version = 0,
    };
}
