// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using Grpc.Core;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.ControlPlane;

/// <summary>Writes pods, replaces random ones at a fixed rate, and watches them.</summary>
internal sealed class PodLoad : IAsyncDisposable
{
    public const int PutsPerSecond = 250;
    public const int PodsPerBatch = 1_000;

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

    /// <summary>Writes all pods, and waits for all members after each batch.</summary>
    /// <remarks>
    /// A follower of etcd 3.7.1 that falls behind such large entries can stay behind: its leader sends it hundreds of MB per second, of
    /// which it applies about one.
    /// </remarks>
    public async Task FillAsync(MeasuredCluster cluster)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = 2, CancellationToken = _end.Token };
        foreach (var batch in Enumerable.Range(0, Pods).Shuffle().Chunk(PodsPerBatch))
        {
            await Parallel.ForEachAsync(batch.Chunk(PodsPerTransaction), options, WriteAsync);
            await cluster.WaitUntilAllCaughtUpAsync();
        }
    }

    public void Start() => _running = Task.WhenAll(WatchAsync(), Puts.RunAsync(_end.Token));

    public async ValueTask DisposeAsync()
    {
        await _end.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _end.Dispose();
    }

    /// <summary>etcd rejects writes while it is behind in applying them, so rejected ones are repeated.</summary>
    private async ValueTask WriteAsync(int[] numbers, CancellationToken stop)
    {
        var request = new TxnRequest { Success = { numbers.Select(number => new RequestOp { RequestPut = CreatePut(number) }) } };
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await _client.Kv.TxnAsync(request, cancellationToken: stop);
                return;
            }
            catch (RpcException) when (attempt < 60)
            {
                await Task.Delay(TimeSpan.FromSeconds(1), stop);
            }
        }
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
