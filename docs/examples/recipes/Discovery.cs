// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using Grpc.Core;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Registers an instance of a service for as long as this process runs.</summary>
internal static class Discovery
{
    public static async Task RunAsync(ChannelBase channel, string name)
    {
        var kv = new KV.KVClient(channel);
        while (true) // registers again if the lease has expired, for example during a network fault
        {
            await using var session = await Session.OpenAsync(channel);
            await kv.PutAsync(new() { Key = Bytes($"/services/shop/{name}"), Value = Bytes($"{name}:8080"), Lease = session.Id });

            var instances = await kv.RangeAsync(new() { Key = Bytes("/services/shop/"), RangeEnd = EndOf("/services/shop/") });
            Console.WriteLine($"instances: {string.Join(' ', instances.Kvs.Select(pair => pair.Value.ToStringUtf8()))}");
            await session.Lost;
        }
    }
}
