// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using Grpc.Core;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Keeps a copy of all keys with a prefix.</summary>
internal static class Cache
{
    public static async Task RunAsync(ChannelBase channel)
    {
        var (key, end) = (Bytes("/config/"), EndOf("/config/"));
        for (; ; await Task.Delay(1_000))
        {
            try
            {
                var list = await new KV.KVClient(channel).RangeAsync(new() { Key = key, RangeEnd = end });
                var cache = list.Kvs.ToDictionary(pair => pair.Key.ToStringUtf8(), pair => pair.Value.ToStringUtf8());

                // With hasleader, a member that is cut off ends the stream instead of staying silent.
                using var watch = new Watch.WatchClient(channel).Watch(new Metadata { { "hasleader", "true" } });
                await watch.RequestStream.WriteAsync(
                    new() { CreateRequest = new() { Key = key, RangeEnd = end, StartRevision = list.Header.Revision + 1 } });
                while (await watch.ResponseStream.MoveNext() && watch.ResponseStream.Current is { Canceled: false } response)
                {
                    foreach (var change in response.Events)
                    {
                        if (change.Type == Mvccpb.Event.Types.EventType.Delete)
                            cache.Remove(change.Kv.Key.ToStringUtf8());
                        else
                            cache[change.Kv.Key.ToStringUtf8()] = change.Kv.Value.ToStringUtf8();
                    }

                    Console.WriteLine($"cache: {string.Join(' ', cache)}");
                }
            }
            catch (RpcException error)
            {
                Console.WriteLine($"listing again after: {error.Status.Detail}");
            }
        }
    }
}
