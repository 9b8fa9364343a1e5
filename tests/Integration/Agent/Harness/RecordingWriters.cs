// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Harness;

/// <summary>Four clients that write unique keys and record every acknowledgement.</summary>
internal sealed class RecordingWriters : IAsyncDisposable
{
    private const int WritesPerClientMax = 15_000;

    private readonly ConcurrentQueue<(string Key, long Revision, DateTimeOffset At)> _acknowledged = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;

    public RecordingWriters(IReadOnlyList<GrpcChannel> members) =>
        _running = Task.WhenAll(Enumerable.Range(0, 4).Select(client => WriteAsync(client, members)));

    /// <summary>Returns the highest revision that was acknowledged before a time.</summary>
    public long GetRevisionBefore(DateTimeOffset time) =>
        _acknowledged.Where(write => write.At < time).Select(static write => write.Revision).DefaultIfEmpty().Max();

    public Task WaitForWritesAsync(int count = 8)
    {
        var expected = _acknowledged.Count + count;
        return Until.TrueAsync($"{count} more writes are acknowledged", () => _acknowledged.Count >= expected);
    }

    /// <summary>
    /// Checks that a member has applied each acknowledged write up to a revision exactly once, and none after that revision.
    /// </summary>
    public async Task AssertContainedAsync(GrpcChannel member, long revision)
    {
        var acknowledged = _acknowledged.ToList();
        var range = await new KV.KVClient(member).RangeAsync(
            new() { Key = ByteString.CopyFromUtf8("w/"), RangeEnd = ByteString.CopyFromUtf8("w0") });
        var stored = range.Kvs.ToDictionary(static pair => pair.Value.ToStringUtf8(), static pair => (pair.ModRevision, pair.Version));
        Assert.NotEmpty(stored);
        foreach (var write in acknowledged)
            Assert.Equal(write.Revision <= revision ? (write.Revision, 1L) : default, stored.GetValueOrDefault(write.Key));
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task WriteAsync(int client, IReadOnlyList<GrpcChannel> members)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(40));
        for (var number = 0; number < WritesPerClientMax && await pace.WaitForNextTickAsync() && !_stop.IsCancellationRequested; number++)
        {
            var key = ByteString.CopyFromUtf8($"w/{client}/{number}");
            try
            {
                var response = await new KV.KVClient(members[(client + number) % members.Count]).PutAsync(
                    new() { Key = key, Value = key }, deadline: DateTime.UtcNow.AddSeconds(20));
                _acknowledged.Enqueue((key.ToStringUtf8(), response.Header.Revision, DateTimeOffset.UtcNow));
            }
            catch (RpcException)
            {
                // An unacknowledged write may or may not have been applied.
            }
        }
    }
}
