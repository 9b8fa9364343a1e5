// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;

namespace Raft.Agent.Restoring;

/// <summary>Prefetches segments. Most segments are small, so the store's latency would otherwise dominate the replay time.</summary>
/// <param name="expected">The segments that the reader is likely to request, in order.</param>
internal sealed class SegmentDownloads(
    BackupRepository repository, IEnumerable<StoredSegment> expected, CancellationToken cancellationToken) : IAsyncDisposable
{
    private const int InFlightMax = 16;
    private const int InFlightBytesMax = 8 * 1024 * 1024;

    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private readonly Queue<StoredSegment> _pending = new(expected);
    private readonly Queue<(StoredSegment Segment, Task<ArraySegment<byte>> Content)> _inFlight = [];

    public async Task<ArchiveSegment> ReadAsync(SegmentName name)
    {
        while (StartDownloads() is { } next && next.First <= name.First)
        {
            var content = _inFlight.Dequeue().Content;
            if (next == name)
                return ArchiveSegment.Parse(name, await content);
            await DiscardAsync(content);
        }

        return await ArchiveSegment.ReadAsync(repository, name, _stop.Token);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await DiscardAsync(Task.WhenAll(_inFlight.Select(static download => download.Content)));
        _stop.Dispose();
    }

    /// <returns>The first segment in flight, or null if none is left.</returns>
    private SegmentName? StartDownloads()
    {
        while (_inFlight.Count < InFlightMax
            && _inFlight.Sum(static download => download.Segment.Bytes) < InFlightBytesMax
            && _pending.TryDequeue(out var segment))
        {
            _inFlight.Enqueue((segment, ArchiveSegment.DownloadAsync(repository, segment.Name, _stop.Token)));
        }

        return _inFlight.TryPeek(out var first) ? first.Segment.Name : null;
    }

    private static async Task DiscardAsync(Task download) => await download.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
