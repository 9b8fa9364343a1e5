// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using Grpc.Core;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Increments a number without losing a concurrent increment.</summary>
internal static class Counter
{
    public static async Task IncrementAsync(ChannelBase channel)
    {
        var kv = new KV.KVClient(channel);
        while (true)
        {
            var current = (await kv.RangeAsync(new() { Key = Bytes("/counter") })).Kvs.FirstOrDefault();
            var next = current is null ? 1 : int.Parse(current.Value.Span, provider: null) + 1;

            // The revision of a key that does not exist is 0.
            var revision = current?.ModRevision ?? 0;
            var isUnchanged = new Compare { Key = Bytes("/counter"), Target = Compare.Types.CompareTarget.Mod, ModRevision = revision };
            if ((await kv.TxnAsync(new() { Compare = { isUnchanged }, Success = { Put("/counter", $"{next}") } })).Succeeded)
            {
                Console.WriteLine($"counted {next}");
                return;
            }
        }
    }
}
