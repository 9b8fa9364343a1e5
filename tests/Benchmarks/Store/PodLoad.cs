// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Raft.Benchmarks.Loads;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Store;

/// <summary>Replaces random pods at a fixed rate, so that latency and CPU time can be compared between servers, and watches them.</summary>
internal sealed class PodLoad(StoreClient client, int pods, CancellationToken stop) : IAsyncDisposable
{
    public const string Prefix = "/registry/pods/";
    public const int PutsPerSecond = 250;
    public const int PodBytes = 10_000;
    public const int Namespaces = 2_000;

    private const int PodsPerTransaction = 50;

    private static readonly TimeSpan PutTimeout = TimeSpan.FromSeconds(10);

    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(stop);
    private readonly Lock _gate = new();
    private Task _running = Task.CompletedTask;
    private (LatencyHistogram Latencies, int Failures) _puts = (new(), 0);

    /// <summary>Writes all pods. etcd rejects writes while it is behind in applying them, so rejected ones are repeated.</summary>
    public async Task FillAsync()
    {
        foreach (var numbers in Enumerable.Range(0, pods).Shuffle().Chunk(PodsPerTransaction))
        {
            var request = new TxnRequest { Success = { numbers.Select(number => new RequestOp { RequestPut = CreatePut(number) }) } };
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    await client.Kv.TxnAsync(request, cancellationToken: stop);
                    break;
                }
                catch (RpcException) when (attempt < 10)
                {
                    await Task.Delay(TimeSpan.FromSeconds(1), stop);
                }
            }
        }
    }

    public void Start() => _running = Task.WhenAll(WatchAsync(), WriteAsync());

    /// <summary>Returns the results of the puts that have ended since the previous call.</summary>
    public (LatencyHistogram Latencies, int Failures) TakePuts()
    {
        lock (_gate)
        {
            (var puts, _puts) = (_puts, (new(), 0));
            return puts;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private static PutRequest CreatePut(int number) => new()
    {
        Key = ByteString.CopyFromUtf8($"{Prefix}namespace-{number % Namespaces:0000}/pod-{number:0000000}"),
        Value = StoreClient.Value(PodBytes),
    };

    private async Task WriteAsync()
    {
        var (started, sent) = (Stopwatch.GetTimestamp(), 0L);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1.0 / PutsPerSecond));
        while (await timer.WaitForNextTickAsync(_end.Token))
        {
            for (; sent < Stopwatch.GetElapsedTime(started).TotalSeconds * PutsPerSecond; sent++)
                _ = PutAsync(CreatePut(RandomNumberGenerator.GetInt32(pods)));
        }
    }

    private async Task PutAsync(PutRequest request)
    {
        var started = Stopwatch.GetTimestamp();
        var put = client.Kv.PutAsync(request, deadline: DateTime.UtcNow + PutTimeout, cancellationToken: stop).ResponseAsync;
        await ((Task)put).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _puts.Latencies.Record(Stopwatch.GetTimestamp() - started);
            _puts.Failures += put.IsCompletedSuccessfully ? 0 : 1;
        }
    }

    private async Task WatchAsync()
    {
        using var call = new Watch.WatchClient(client.Channel).Watch(cancellationToken: _end.Token);
        var all = StoreClient.All(Prefix);
        await call.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = all.Key, RangeEnd = all.RangeEnd, PrevKv = true } }, stop);
        while (await call.ResponseStream.MoveNext(_end.Token))
        {
            if (call.ResponseStream.Current.Canceled)
                await Console.Error.WriteLineAsync($"the watch was canceled: {call.ResponseStream.Current}");
        }
    }
}
