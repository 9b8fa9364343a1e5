// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using Grpc.Core;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Keeps a copy of all keys with a prefix.</summary>
internal sealed class Cache(Connection cluster, string prefix)
{
    private readonly SortedDictionary<string, string> _pairs = new(StringComparer.Ordinal);

    /// <summary>The revision of the store that the copy equals.</summary>
    private long _revision;

    public async Task RunAsync()
    {
        while (true)
        {
            try
            {
                await ListAsync();
                Print();
                var reason = await cluster.RepeatAsync(WatchAsync);
                Console.WriteLine($"listing again, because the watch has ended: {reason}");
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.OutOfRange)
            {
                Console.WriteLine("listing again, because a compaction has overtaken the list");
            }

            await Task.Delay(1_000);
        }
    }

    private async Task ListAsync()
    {
        _pairs.Clear();
        var request = new RangeRequest { Key = Bytes(prefix), RangeEnd = EndOf(prefix), Limit = 100 };
        var page = await cluster.RangeAsync(request);

        // All pages must show the same state.
        request.Revision = page.Header.Revision;
        while (true)
        {
            foreach (var pair in page.Kvs)
                _pairs[pair.Key.ToStringUtf8()] = pair.Value.ToStringUtf8();
            if (!page.More)
                break;
            request.Key = After(page.Kvs[^1].Key);
            page = await cluster.RangeAsync(request);
        }

        _revision = request.Revision;
    }

    /// <summary>Applies changes until the server cancels the watch. A repeated call resumes after the last change.</summary>
    private async Task<string> WatchAsync(ChannelBase channel, CallOptions options)
    {
        using var watch = new Watch.WatchClient(channel).Watch(options);
        await watch.RequestStream.WriteAsync(
            new() { CreateRequest = new() { Key = Bytes(prefix), RangeEnd = EndOf(prefix), StartRevision = _revision + 1 } });
        await foreach (var response in watch.ResponseStream.ReadAllAsync())
        {
            if (response.Canceled)
                return response.CompactRevision > 0 ? "its next revision has been compacted" : response.CancelReason;
            foreach (var change in response.Events)
            {
                if (change.Type == Mvccpb.Event.Types.EventType.Delete)
                    _pairs.Remove(change.Kv.Key.ToStringUtf8());
                else
                    _pairs[change.Kv.Key.ToStringUtf8()] = change.Kv.Value.ToStringUtf8();
                _revision = change.Kv.ModRevision;
            }

            if (response.Events.Count > 0)
                Print();
        }

        return "the member has closed the stream";
    }

    private void Print() => Console.WriteLine($"cache: {_pairs.Count} keys: {string.Join(' ', _pairs.Take(3))}");
}
