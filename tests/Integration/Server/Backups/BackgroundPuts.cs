// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Grpc.Core;

namespace Raft.Server.Tests.Backups;

/// <summary>Writes distinct keys from four tasks and records each acknowledgement.</summary>
internal sealed class BackgroundPuts : IAsyncDisposable
{
    private const int PutsPerWriterMax = 5_000;

    private readonly Task _writing;
    private volatile bool _isStopping;

    public BackgroundPuts(BackupClient client) =>
        _writing = Task.WhenAll(Enumerable.Range(0, 4).Select(writer => WriteAsync(client, writer)));

    /// <summary>The revision of each acknowledged key.</summary>
    public ConcurrentDictionary<string, long> Acknowledged { get; } = new();

    public Task WaitForMoreAsync()
    {
        var count = Acknowledged.Count + 40;
        return Until.TrueAsync("more writes are acknowledged", () => Acknowledged.Count >= count);
    }

    public void AssertContainedIn(Dictionary<string, long> keys) =>
        Assert.All(Acknowledged, write => Assert.Equal(write.Value, keys.GetValueOrDefault(write.Key)));

    public async ValueTask DisposeAsync()
    {
        _isStopping = true;
        await _writing;
    }

    private async Task WriteAsync(BackupClient client, int writer)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        for (var number = 0; number < PutsPerWriterMax && !_isStopping && await timer.WaitForNextTickAsync(); number++)
        {
            try
            {
                var key = $"writer/{writer}/{number}";
                Acknowledged[key] = await client.PutAsync(key);
            }
            catch (RpcException error) when (error.StatusCode is StatusCode.Unavailable or StatusCode.Internal)
            {
                // The write may or may not have been applied.
            }
        }
    }
}
