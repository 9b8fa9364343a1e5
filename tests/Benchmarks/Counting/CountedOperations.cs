// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Benchmarks.Store;
using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Store.StoreClient;

namespace Raft.Benchmarks.Counting;

/// <summary>A fixed amount of work, whose counts are divided by the number of its operations.</summary>
/// <param name="AllocationMargin">How much more than the table's value may be allocated.</param>
/// <param name="IsConcurrent">Whether writes share syncs and log records, whose counts then depend on timing.</param>
internal sealed record CountedOperation(
    string Name, int Operations, double AllocationMargin, Func<StoreClient, Task> RunAsync, bool IsConcurrent = false)
{
    public const double UsualMargin = 0.04;

    /// <summary>How many more keys than the table's value may be visited.</summary>
    public double VisitMargin { get; init; } = UsualMargin;
}

/// <summary>Each of these operations runs on a new member that has <see cref="Keys"/> keys.</summary>
internal static class CountedOperations
{
    /// <summary>With this number, the member prepares no log segment during a count. The zeros would hide other written bytes.</summary>
    public const int Keys = 3_700;

    public const int ValueBytes = 1024;
    public const string Prefix = "counted/";

    private const double Usual = CountedOperation.UsualMargin, ManyClients = 0.08, SingleClient = 0.15, Events = 0.20;

    /// <summary>The buffers of a list depend on how fast the client reads. They are small compared to one copy of the values.</summary>
    private const double Lists = 0.50;

    /// <summary>Depending on timing, the member also summarizes the deleted keys before it compacts them.</summary>
    private const double DeletedVisits = 0.15;

    private const int Clients = 64, ListKeys = 1_000, Streams = 100, Changes = 200;

    public static IReadOnlyList<CountedOperation> All { get; } =
    [
        Repeat("put, 1 client", 3_000, clients: 1, PutAsync),
        Repeat($"put, {Clients} clients", 20_000, Clients, PutAsync),
        Repeat("get, 1 client", 3_000, clients: 1, GetAsync),
        Repeat($"get, {Clients} clients", 20_000, Clients, GetAsync),
        Repeat("transaction: compare, put", 3_000, clients: 1, CompareAndPutAsync),
        new("key in a transaction of 100 puts", Keys, Usual, PutInTransactionsAsync),
        Repeat($"list of {ListKeys:N0} keys", 300, clients: 1, ListAsync) with { AllocationMargin = Lists },
        new($"event for one of {Streams} streams", Streams * Changes, Events, WatchAsync),
        new("key that is deleted and compacted", Keys, Usual, DeleteAndCompactAsync) { VisitMargin = DeletedVisits },
    ];

    /// <summary>Writes all keys in order, one transaction at a time, so that each run has the same revisions and log records.</summary>
    public static async Task PutInTransactionsAsync(StoreClient client)
    {
        foreach (var numbers in Enumerable.Range(0, Keys).Chunk(KeysPerTransaction))
            await client.Kv.TxnAsync(new() { Success = { numbers.Select(static number => new RequestOp { RequestPut = PutOf(number) }) } });
    }

    private static CountedOperation Repeat(string name, int times, int clients, Func<StoreClient, int, Task> send) => new(
        name, times, clients == 1 ? SingleClient : ManyClients,
        client => Parallel.ForAsync(
            0, times, new ParallelOptions { MaxDegreeOfParallelism = clients }, (number, _) => new(send(client, number))),
        IsConcurrent: clients > 1);

    private static PutRequest PutOf(int number) => new() { Key = Key(Prefix, number % Keys), Value = Value(ValueBytes) };

    private static async Task PutAsync(StoreClient client, int number) => await client.Kv.PutAsync(PutOf(number));

    private static async Task GetAsync(StoreClient client, int number) =>
        Expect(1, (await client.Kv.RangeAsync(new() { Key = Key(Prefix, number % Keys) })).Kvs.Count);

    private static async Task CompareAndPutAsync(StoreClient client, int number) => await client.Kv.TxnAsync(new()
    {
        Compare = { new Compare { Key = Key(Prefix, number), Result = Compare.Types.CompareResult.Greater } },
        Success = { new RequestOp { RequestPut = PutOf(number) } },
    });

    private static async Task ListAsync(StoreClient client, int number) => Expect(
        ListKeys, (await client.Kv.RangeAsync(new() { Key = Key(Prefix, number), RangeEnd = Key(Prefix, number + ListKeys) })).Kvs.Count);

    private static async Task WatchAsync(StoreClient client)
    {
        var streams = Enumerable.Range(0, Streams).Select(_ => new Watch.WatchClient(client.Channel).Watch()).ToList();
        foreach (var stream in streams)
        {
            await stream.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Key(Prefix, 0) } });
            await stream.ResponseStream.MoveNext();
        }

        for (var change = 0; change < Changes; change++)
        {
            await PutAsync(client, 0);
            foreach (var stream in streams)
                Expect(1, await stream.ResponseStream.MoveNext() ? stream.ResponseStream.Current.Events.Count : 0);
        }

        streams.ForEach(static stream => stream.Dispose());
    }

    private static async Task DeleteAndCompactAsync(StoreClient client)
    {
        Expect(Keys, await client.DeleteAsync(Prefix));
        var revision = (await client.Kv.PutAsync(PutOf(0))).Header.Revision;
        await client.Kv.CompactAsync(new() { Revision = revision, Physical = true });
    }
}
