// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Checks;

namespace Raft.Robustness.Tests.Workload.Lists;

/// <summary>
/// Lists a prefix and then watches it from the revision in the header, as a Kubernetes cache does. After a second or two, it lists again,
/// follows the changes up to that list, and compares its <see cref="ListCache"/> with it.
/// </summary>
/// <param name="emptyAt">A revision at which the range has no keys.</param>
internal sealed class CachingClient(IListForm form, RangeRequest range, long emptyAt, Random random, Action<string> reportViolation)
    : IDisposable
{
    private static readonly TimeSpan ListTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(100);

    /// <summary>Null once a compaction has removed changes that the cache needs.</summary>
    private ListCache? _cache = new(emptyAt, []);
    private long _comparedRevision;
    private (int Lists, int BytesMax) _compared;
    private int _failedLists;
    private string? _lastError;

    /// <summary>The latest revision at which the cache was compared with a list.</summary>
    public long ComparedRevision => Volatile.Read(ref _comparedRevision);

    /// <summary>Runs until the token is canceled.</summary>
    public async Task WorkAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await TryAsync(ending => FollowAsync(long.MaxValue, ending), TimeSpan.FromMilliseconds(random.Next(500, 2_000)), stop);
            if (random.Next(4) == 0)
                form.SwitchMember();
            if (await ListAsync(stop) is not { } list)
                continue;
            while (_cache?.Revision < list.Header.Revision)
            {
                if (stop.IsCancellationRequested)
                    return;
                if (!await TryAsync(ending => FollowAsync(list.Header.Revision, ending), CatchUpTimeout, stop))
                    form.SwitchMember();
            }

            Replace(list);
        }
    }

    public override string ToString() =>
        $"{form.Name}: {_compared.Lists} lists of up to {_compared.BytesMax / 1e6:F1} MB compared, {_failedLists} failed";

    /// <summary>Explains why the client is behind.</summary>
    public string Describe() => $"{this}, last at revision {ComparedRevision}; last error: {_lastError}";

    public void Dispose() => form.Dispose();

    /// <summary>Returns null if the list has failed.</summary>
    private async Task<RangeResponse?> ListAsync(CancellationToken stop)
    {
        RangeResponse? list = null;
        var pause = TimeSpan.FromMilliseconds(random.Next(500));
        await TryAsync(async ending => list = await form.ListAsync(range, pause, ending), ListTimeout, stop);
        if (list is null)
        {
            _failedLists += stop.IsCancellationRequested ? 0 : 1;
            form.SwitchMember();
        }

        return list is not null && Passes(ListCache.CheckShape(list)) ? list : null;
    }

    private async Task FollowAsync(long lastRevision, CancellationToken ending)
    {
        if (_cache is not { } cache)
            return;
        var create = new WatchCreateRequest { Key = range.Key, RangeEnd = range.RangeEnd, StartRevision = cache.Revision + 1 };
        await foreach (var message in form.WatchAsync([new() { CreateRequest = create }, new() { ProgressRequest = new() }], ending))
        {
            if (message.CompactRevision > 0)
            {
                _cache = null;
                return;
            }

            if (message.Canceled)
                throw new IOException($"the watch was canceled: {message.CancelReason}");
            cache.Apply(message, lastRevision);
            if (cache.Revision == lastRevision)
                return;
        }

        throw new IOException("the watch has ended");
    }

    private void Replace(RangeResponse list)
    {
        if (_cache is not null)
        {
            Passes(_cache.Compare(list));
            _compared = (_compared.Lists + 1, Math.Max(_compared.BytesMax, list.CalculateSize()));
            Volatile.Write(ref _comparedRevision, list.Header.Revision);
        }

        _cache = new(list.Header.Revision, list.Kvs);
    }

    /// <summary>Returns false if the call has failed or run out of time.</summary>
    private async Task<bool> TryAsync(Func<CancellationToken, Task> call, TimeSpan timeout, CancellationToken stop)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop);
        ending.CancelAfter(timeout);
        try
        {
            await call(ending.Token);
            return true;
        }
        catch (InvalidJsonException error)
        {
            return Passes($"a response is incomplete, although its transfer has not failed: {error.Message}");
        }
        catch (Exception error) when (error is RpcException or IOException or HttpRequestException or OperationCanceledException)
        {
            _lastError = ending.IsCancellationRequested ? _lastError : error.Message;
            await Task.Delay(PauseAfterFailure, CancellationToken.None);
            return false;
        }
    }

    private bool Passes(string? violation)
    {
        if (violation is not null)
            reportViolation($"{form.Name}: {violation}");
        return violation is null;
    }
}
