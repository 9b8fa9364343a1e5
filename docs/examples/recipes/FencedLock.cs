// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using Grpc.Core;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Takes a lock, and writes until it has lost the lock.</summary>
internal static class FencedLock
{
    public static async Task RunAsync(ChannelBase channel, string name)
    {
        var kv = new KV.KVClient(channel);
        await using var session = await Session.OpenAsync(channel);
        var held = await new V3Lockpb.Lock.LockClient(channel).LockAsync(new() { Name = Bytes("/locks/report"), Lease = session.Id });

        // The key is missing if the lease has already expired. No key has the revision -1.
        var token = (await kv.RangeAsync(new() { Key = held.Key })).Kvs.FirstOrDefault()?.CreateRevision ?? -1;
        var isHolder = new Compare { Key = held.Key, Target = Compare.Types.CompareTarget.Create, CreateRevision = token };
        while ((await kv.TxnAsync(new() { Compare = { isHolder }, Success = { Put("/reports/latest", name) } })).Succeeded)
        {
            Console.WriteLine($"written with token {token}");
            await Task.Delay(500);
        }

        Console.WriteLine("lost the lock");
    }
}
