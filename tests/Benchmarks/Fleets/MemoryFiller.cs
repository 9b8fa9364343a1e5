// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Benchmarks.Fleets;

/// <summary>Careless clients at four addresses. Each step takes more of one limit on memory, and keeps it until the end.</summary>
/// <param name="number">Gives these clients their own addresses.</param>
internal sealed class MemoryFiller(TlsCluster cluster, int number, CancellationToken end)
{
    private const int LargeKeys = 600, LargeValueBytes = 100_000, SmallKeys = 20_000;

    private static readonly ByteString Megabyte = CreateValue(1_000_000);

    private readonly AllEndpoints[] _clients =
        [.. Enumerable.Range(1, 4).Select(host => new AllEndpoints(cluster, new IPAddress([127, 2, (byte)number, (byte)host]), end))];

    private int _steps;
    private long _deletion;

    /// <summary>For each limit, the step that fills it. The window keeps writes below the node's limits.</summary>
    public static IReadOnlyDictionary<string, Func<MemoryFiller, CallInvoker, Task>> Steps { get; } =
        new Dictionary<string, Func<MemoryFiller, CallInvoker, Task>>
        {
            ["connection_memory"] = static (filler, _) => filler.ConnectAsync(),
            ["open_calls"] = static (filler, calls) =>
                filler.RepeatAsync(100, () => filler.WatchAsync(calls, "idle", count: 1, reads: true)),
            ["request_memory"] = static (filler, calls) => filler.RepeatAsync(20, () => filler.PutAsync(calls, "big", Megabyte)),
            ["waiting_writes"] = static (filler, calls) =>
                filler.RepeatAsync(200, () => filler.PutAsync(calls, "slow/", CreateValue(3_000))),
            ["waiting_write_memory"] = static (filler, calls) => filler.PutAsync(calls, "slow/", Megabyte),
            ["write_memory"] = static (filler, calls) => filler.ReadMoreAsync(calls, alsoWrites: true),
            ["response_size"] = static (filler, calls) => filler.ReadMoreAsync(calls, alsoWrites: false),
            ["short_responses"] = static (filler, calls) => filler.LeaveUnreadAsync(calls, "Txn", Read(pairs: 3)),
            ["list_parts"] = static (filler, calls) => filler.LeaveUnreadAsync(calls, "Range", RangeOf("large/")),
            ["large_responses"] = static (filler, calls) => filler.LeaveUnreadAsync(calls, "Txn", Read(pairs: 30)),
            ["write_responses"] = static (filler, calls) => filler.LeaveUnreadAsync(calls, "Txn", Read(pairs: 10, alsoWrites: true)),
            ["waiting_responses"] = static (filler, calls) =>
                filler.RepeatAsync(4, () => filler.LeaveUnreadAsync(calls, "Txn", Read(pairs: 10, alsoWrites: true))),
            ["watches"] = static (filler, calls) => filler.WatchAsync(calls, "idle", count: 5_000, reads: true),
            ["watched_keys"] = static (filler, calls) => filler.WatchAsync(calls, new string('k', 8_000), count: 200, reads: true),
            ["unsent_event_memory"] = static (filler, calls) =>
                Task.WhenAll(filler.WatchAsync(calls, "big", count: 1, reads: false), filler.PutAsync(calls, "big", Megabyte)),
            ["unsent_events"] = static (filler, calls) => filler.ReplayAsync(calls),
        };

    /// <summary>Stores what the steps read.</summary>
    public async Task PrepareAsync()
    {
        var channel = (await _clients[0].PickAsync(end)).Channel;
        var kv = new KV.KVClient(channel);
        for (var key = 0; key < LargeKeys; key++)
            await kv.PutAsync(new() { Key = Bytes($"large/{key:d4}"), Value = CreateValue(LargeValueBytes) }, cancellationToken: end);
        foreach (var keys in Enumerable.Range(0, SmallKeys).Chunk(100))
        {
            var puts = keys.Select(static key => new RequestOp { RequestPut = new() { Key = Bytes($"small/{key:d5}") } });
            await kv.TxnAsync(new() { Success = { puts } }, cancellationToken: end);
        }

        var quota = new Quota { Prefix = Bytes("slow/"), WriteRate = 100 };
        await new Tenants.TenantsClient(channel).SetQuotaAsync(new() { Quota = quota }, cancellationToken: end);
    }

    /// <summary>Starts a step, and waits a moment for it. Refusals are expected, so errors are ignored.</summary>
    public async Task StepAsync(string limit)
    {
        var calls = (await _clients[_steps++ % _clients.Length].PickAsync(end)).Channel.CreateCallInvoker();
        await Steps[limit](this, calls).WaitAsync(TimeSpan.FromMilliseconds(200), end)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static ByteString CreateValue(int bytes) => ByteString.CopyFrom(RandomNumberGenerator.GetBytes(bytes));

    private static RangeRequest RangeOf(string prefix) => new() { Key = Bytes(prefix), RangeEnd = Bytes(prefix + "~") };

    private static TxnRequest Read(int pairs, bool alsoWrites = false)
    {
        var read = new RequestOp { RequestRange = new(RangeOf("large/")) { Limit = pairs } };
        return new() { Success = { alsoWrites ? [read, new() { RequestPut = new() { Key = Bytes("written") } }] : new[] { read } } };
    }

    private Task RepeatAsync(int times, Func<Task> start) => Task.WhenAll(Enumerable.Range(0, times).Select(_ => Task.Run(start, end)));

    private async Task PutAsync(CallInvoker calls, string key, ByteString value) =>
        await new KV.KVClient(calls).PutAsync(new() { Key = Bytes(key), Value = value }, cancellationToken: end);

    /// <summary>Each call returns 1 MB more than the previous one, so that the last to succeed is nearly as large as the limit.</summary>
    private Task<byte[]> ReadMoreAsync(CallInvoker calls, bool alsoWrites) => calls.AsyncUnaryCall(
        MethodOf("Txn", MethodType.Unary), null, new(cancellationToken: end), Read(10 * _steps, alsoWrites)).ResponseAsync;

    /// <summary>The client library reads the response of a stream only on demand.</summary>
    private Task<Metadata> LeaveUnreadAsync(CallInvoker calls, string method, IMessage request) =>
        calls.AsyncServerStreamingCall(MethodOf(method, MethodType.ServerStreaming), null, new(cancellationToken: end), request)
            .ResponseHeadersAsync;

    private static Method<IMessage, byte[]> MethodOf(string name, MethodType type) => new(
        type, "etcdserverpb.KV", name, new(static message => message.ToByteArray(), static _ => new TxnRequest()),
        new(static bytes => bytes, static bytes => bytes));

    private async Task WatchAsync(CallInvoker calls, string key, int count, bool reads)
    {
        var call = new Watch.WatchClient(calls).Watch(cancellationToken: end);
        var reading = reads ? call.ResponseStream.ReadAllAsync(end).CountAsync(end).AsTask() : Task.CompletedTask;
        for (var watch = 0; watch < count; watch++)
            await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes(key) } }, end);
        await reading;
    }

    /// <summary>Watchers that do not read, and a revision with an event for each of thousands of keys.</summary>
    private async Task ReplayAsync(CallInvoker calls)
    {
        var small = RangeOf("small/");
        var create = new WatchCreateRequest { Key = small.Key, RangeEnd = small.RangeEnd, StartRevision = _deletion };
        if (_deletion == 0)
        {
            var delete = new DeleteRangeRequest { Key = small.Key, RangeEnd = small.RangeEnd };
            _deletion = (await new KV.KVClient(calls).DeleteRangeAsync(delete, cancellationToken: end)).Header.Revision;
            return;
        }

        var watch = new Watch.WatchClient(calls);
        await RepeatAsync(5, () => watch.Watch(cancellationToken: end).RequestStream.WriteAsync(new() { CreateRequest = create }, end));
    }

    /// <summary>Opens connections from new addresses, each with a watch stream.</summary>
    private Task ConnectAsync() => Task.WhenAll(Enumerable.Range(1, 20).Select(async host =>
    {
        var client = new AllEndpoints(cluster, new IPAddress([127, (byte)(3 + number), (byte)_steps, (byte)host]), end);
        await WatchAsync((await client.PickAsync(end)).Channel.CreateCallInvoker(), "idle", count: 1, reads: true);
    }));
}
