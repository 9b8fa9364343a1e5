// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using Grpc.Core;
using Raft.Benchmarks.Store;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.ControlPlane;

/// <summary>Writes pods, replaces random ones at a fixed rate, and watches them.</summary>
internal sealed class PodLoad : IAsyncDisposable
{
    public const int PutsPerSecond = 250;

    private const int PodsPerTransaction = 50;

    private static readonly TimeSpan PutTimeout = TimeSpan.FromSeconds(10);

    private readonly StoreClient _client;
    private readonly PodSamples _samples;
    private readonly CancellationTokenSource _end;
    private Task _running = Task.CompletedTask;
    private long _writtenBytes;

    public PodLoad(StoreClient client, PodSamples samples, int pods, CancellationToken stop, int putsPerSecond = PutsPerSecond)
    {
        (_client, _samples, Pods, _end) = (client, samples, pods, CancellationTokenSource.CreateLinkedTokenSource(stop));
        Puts = new(putsPerSecond, () => ReplaceAsync(stop));
    }

    public int Pods { get; }

    public long LiveBytes => (long)(Pods * _samples.AverageBytes);

    public FixedRate Puts { get; }

    /// <summary>The replacements that have failed, with the timestamps of their start.</summary>
    public ConcurrentQueue<(long SentAt, StatusCode Code)> FailedPuts { get; } = [];

    /// <summary>The size of all values that have been sent.</summary>
    public long WrittenBytes => Volatile.Read(ref _writtenBytes);

    /// <summary>Writes all pods. etcd rejects writes while it is behind in applying them, so rejected ones are repeated.</summary>
    public Task FillAsync() => Parallel.ForEachAsync(
        Enumerable.Range(0, Pods).Shuffle().Chunk(PodsPerTransaction),
        new ParallelOptions { MaxDegreeOfParallelism = 2, CancellationToken = _end.Token },
        async (numbers, token) =>
        {
            var request = new TxnRequest { Success = { numbers.Select(number => new RequestOp { RequestPut = CreatePut(number) }) } };
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    await _client.Kv.TxnAsync(request, cancellationToken: token);
                    return;
                }
                catch (RpcException) when (attempt < 60)
                {
                    await Task.Delay(TimeSpan.FromSeconds(1), token);
                }
            }
        });

    public void Start() => _running = Task.WhenAll(WatchAsync(), Puts.RunAsync(_end.Token));

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    private async Task ReplaceAsync(CancellationToken stop)
    {
        var (sentAt, put) = (Stopwatch.GetTimestamp(), CreatePut(RandomNumberGenerator.GetInt32(Pods)));
        try
        {
            await _client.Kv.PutAsync(put, deadline: DateTime.UtcNow + PutTimeout, cancellationToken: stop);
        }
        catch (RpcException error)
        {
            FailedPuts.Enqueue((sentAt, error.StatusCode));
            throw;
        }
    }

    private PutRequest CreatePut(int number)
    {
        var put = _samples.CreatePut(number);
        Interlocked.Add(ref _writtenBytes, put.Value.Length);
        return put;
    }

    private async Task WatchAsync()
    {
        using var call = new Watch.WatchClient(_client.Channel).Watch(cancellationToken: _end.Token);
        var all = StoreClient.All(PodSamples.Prefix);
        await call.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = all.Key, RangeEnd = all.RangeEnd, PrevKv = true } }, _end.Token);
        while (await call.ResponseStream.MoveNext(_end.Token))
        {
            if (call.ResponseStream.Current.Canceled)
                await Console.Error.WriteLineAsync($"the watch was canceled: {call.ResponseStream.Current}");
        }
    }
}
