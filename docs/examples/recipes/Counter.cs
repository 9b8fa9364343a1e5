// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Increments a number exactly once, without losing a concurrent increment.</summary>
internal static class Counter
{
    public static async Task IncrementAsync(Connection cluster)
    {
        var receipt = $"/receipts/{Guid.NewGuid()}";
        while (true)
        {
            var current = (await cluster.RangeAsync(new() { Key = Bytes("/counter") })).Kvs.FirstOrDefault();
            var next = current is null ? 1 : int.Parse(current.Value.Span, provider: null) + 1;

            // The revision of a key that does not exist is 0.
            var revision = current?.ModRevision ?? 0;
            var swap = await cluster.TxnAsync(new()
            {
                Compare = { new Compare { Key = Bytes("/counter"), Target = Compare.Types.CompareTarget.Mod, ModRevision = revision } },
                Success = { Put("/counter", $"{next}"), Put(receipt, "") },
                Failure = { Get(receipt) },
            });
            if (swap.Succeeded || swap.Responses[0].ResponseRange.Count > 0)
            {
                Console.WriteLine($"counted {next}");
                await cluster.TxnAsync(new() { Success = { Delete(receipt) } });
                return;
            }
        }
    }
}
