// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;
using Raft.Benchmarks.Servers;
using Raft.Protocol.Etcd;
using static Raft.Benchmarks.Store.StoreClient;

namespace Raft.Benchmarks.Store;

/// <summary>The latency of a quiet user, and the throughput of a busy one.</summary>
/// <param name="Alone">The busy user's requests per second, without the quiet user.</param>
/// <param name="Together">The same, with the quiet user.</param>
internal sealed record Sharing(double QuietMilliseconds, double Alone, double Together);

/// <summary>Runs each busy user on one connection to the leader, first alone, and then with a quiet user on another.</summary>
internal sealed class TenantRound(MeasuredCluster cluster, TimeSpan duration, CancellationToken stop)
{
    public const int PauseMs = 20;

    /// <summary>Parsing the lists would cost the load generator more CPU time than they cost the server.</summary>
    private static readonly Method<RangeRequest, object> UnparsedRange = new(
        MethodType.Unary, KV.Descriptor.FullName, "Range",
        Marshallers.Create(Google.Protobuf.MessageExtensions.ToByteArray, RangeRequest.Parser.ParseFrom),
        new Marshaller<object>(static (_, _) => throw new NotSupportedException(), static context => context.PayloadLength));

    public async Task<Sharing> ListAsync()
    {
        using var busy = await ConnectAsync();
        await busy.PutAsync("listed/", 10_000, 2048);
        return await MeasureAsync(32, async _ =>
            await busy.Channel.CreateCallInvoker().AsyncUnaryCall(UnparsedRange, null, new(cancellationToken: stop), All("listed/")));
    }

    public async Task<Sharing> CompareAsync()
    {
        using var busy = await ConnectAsync();
        await busy.PutAsync("compared/", 200_000, 16);
        var range = All("compared/");
        var request = new TxnRequest
        {
            Compare = { new Compare { Key = range.Key, RangeEnd = range.RangeEnd, Result = Compare.Types.CompareResult.Greater } },
            Success = { new RequestOp { RequestPut = new() { Key = Key("result/", 0) } } },
        };
        return await MeasureAsync(8, async _ => await busy.Kv.TxnAsync(request, cancellationToken: stop));
    }

    public async Task<Sharing> PutAsync()
    {
        using var busy = await ConnectAsync();
        return await MeasureAsync(64, async client =>
            await busy.Kv.PutAsync(new() { Key = Key("large/", client), Value = Value(500_000) }, cancellationToken: stop));
    }

    private async Task<StoreClient> ConnectAsync() => new(await cluster.GetLeaderAsync(), stop);

    private async Task<Sharing> MeasureAsync(int clients, Func<int, Task> send)
    {
        using var quiet = await ConnectAsync();
        await PutQuietlyAsync();
        var (completed, isDone) = (0L, false);
        var running = Task.WhenAll(Enumerable.Range(0, clients).Select(client => Task.Run(async () =>
        {
            while (!Volatile.Read(ref isDone) && !stop.IsCancellationRequested)
            {
                // An overloaded server may reject a request or time out. Only successes count.
                var request = send(client);
                await request.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                Interlocked.Add(ref completed, request.IsCompletedSuccessfully ? 1 : 0);
            }
        })));

        // The first requests of all clients run together, and so end late.
        for (var warmUp = Stopwatch.StartNew(); Interlocked.Read(ref completed) < clients && warmUp.Elapsed < 2 * duration;)
            await Task.Delay(100, stop);
        var alone = await MeasureRateAsync(() => Task.Delay(duration, stop));
        var times = new List<double>();
        var together = await MeasureRateAsync(async () =>
        {
            for (var all = Stopwatch.StartNew(); all.Elapsed < duration; await Task.Delay(PauseMs, stop))
                times.Add(await PutQuietlyAsync());
        });
        Volatile.Write(ref isDone, true);
        await running;
        return new(times.Order().ElementAt(times.Count / 2), alone, together);

        async Task<double> MeasureRateAsync(Func<Task> wait)
        {
            var (before, watch) = (Interlocked.Read(ref completed), Stopwatch.StartNew());
            await wait();
            return (Interlocked.Read(ref completed) - before) / watch.Elapsed.TotalSeconds;
        }

        async Task<double> PutQuietlyAsync()
        {
            var watch = Stopwatch.StartNew();
            try
            {
                await quiet.Kv.PutAsync(new() { Key = Key("quiet/", 0), Value = Value(256) }, cancellationToken: stop);
            }
            catch (RpcException) when (watch.Elapsed > TimeSpan.FromSeconds(5))
            {
                // The put has timed out, so its time is a lower bound.
            }

            return watch.Elapsed.TotalMilliseconds;
        }
    }
}
