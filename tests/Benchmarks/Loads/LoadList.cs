// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Locks;

namespace Raft.Benchmarks.Loads;

/// <summary>
/// All workloads, in the order in which they run. Reads run first; otherwise, a server that writes faster would have more data to read.
/// </summary>
internal static class LoadList
{
    /// <summary>The only workload whose target is relative to the no-op (ceiling) server.</summary>
    public const string CeilingLoad = "get-serializable-1000";

    public const int PreparationRequests = 20_000;

    private const long BeyondAllKeys = 500_000_000;

    private const int Watchers = 1000;
    private const int LeaseSeconds = 600;

    private static readonly Load[] All =
    [
        WithTarget(Gets(64)), WithTarget(Gets(1000)), WithTarget(SerializableGets(1000)),
        WithTarget(Of("range", $"range of {KeySpace.RangeKeys} keys", 16, _ => [Range()])) with { KeysBehind = KeySpace.RangeKeys },
        WithTarget(Puts(1)), WithTarget(Puts(64)), WithTarget(Puts(1000)),
        Of("mix", "90% gets, 10% puts", 256, number => [Put(number), .. Enumerable.Repeat(Get(isSerializable: false), 9)]),
        Transactions(64),
        Of("lease", "lease: grant, put, revoke", 64, LeaseCycle) with { IsCycle = true },
        WithTarget(Events(Watchers)),
    ];

    /// <summary>A mixed workload that warms up a new cluster's caches before the measurements.</summary>
    public static Load Preparation { get; } = Of(
        "prepare", "cache warm-up", 64,
        number => [Put(number), Get(isSerializable: false), Get(isSerializable: true), Transaction(number)]);

    /// <summary>Returns the workloads that match the given names.</summary>
    /// <param name="names">Names, or prefixes ending in a dash. Null selects all workloads.</param>
    public static IReadOnlyList<Load> Matching(params string[]? names) =>
        [.. All.Where(load => names is null || names.Any(name => IsSelected(load.Name, name)))];

    public static bool IsSelected(string load, string name) =>
        name.EndsWith('-') ? load.StartsWith(name, StringComparison.Ordinal) : load == name;

    private static Load Of(string name, string title, int clients, Func<int, RequestTemplate[]> newRequests) =>
        new(string.Create(CultureInfo.InvariantCulture, $"{name}-{clients}"), title, clients, newRequests);

    private static Load WithTarget(Load load) => load with { HasTarget = true, Seconds = Load.LongSeconds };

    public static Load Puts(int clients) => Of("put", "put", clients, number => [Put(number)]);

    public static Load Gets(int clients) => Of("get", "get, linearizable", clients, _ => [Get(isSerializable: false)]);

    public static Load Transactions(int clients) => Of("txn", "transaction: compare, put", clients, number => [Transaction(number)]);

    public static Load Events(int watchers) => Of("watch", "watch, delivered events", watchers, _ => []) with { Watchers = watchers };

    /// <summary>Needs the leases of <see cref="LeaseOf"/>.</summary>
    public static Load Renewals(int clients) => Of(
        "renew", "renew a lease", clients,
        number => [new(Paths.LeaseKeepAlive, new LeaseKeepAliveRequest { ID = LeaseOf(number) }, responseBytesMin: 8)]);

    /// <summary>Each client has its own lock. Needs the leases of <see cref="LeaseOf"/>.</summary>
    public static Load Locks(int clients) => Of("lock", "lock and unlock", clients, LockCycle) with { IsCycle = true, CountsCycles = true };

    public static long LeaseOf(int client) => client + 1;

    private static Load SerializableGets(int clients) =>
        Of("get-serializable", "get, serializable", clients, _ => [Get(isSerializable: true)]);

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
    /// workloads read.
    /// </summary>
    private static RequestTemplate[] LeaseCycle(int client)
    {
        var (id, put) = (LeaseOf(client), PutOf(client, BeyondAllKeys));
        put.Lease = id;
        return
        [
            new(Paths.LeaseGrant, new LeaseGrantRequest { ID = id, TTL = LeaseSeconds }, responseBytesMin: 8),
            new(Paths.Put, put, responseBytesMin: 8),
            new(Paths.LeaseRevoke, new LeaseRevokeRequest { ID = id }, responseBytesMin: 8),
        ];
    }

    /// <summary>The key of a holder is the lock's name, followed by its lease in hexadecimal.</summary>
    private static RequestTemplate[] LockCycle(int client)
    {
        var (name, lease) = ($"locks/{client}", LeaseOf(client));
        return
        [
            new(Paths.Lock, new LockRequest { Name = ByteString.CopyFromUtf8(name), Lease = lease }, responseBytesMin: 8),
            new(Paths.Unlock, new UnlockRequest { Key = ByteString.CopyFromUtf8($"{name}/{lease:x}") }, responseBytesMin: 8),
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
