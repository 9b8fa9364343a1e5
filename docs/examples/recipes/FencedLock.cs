// SPDX-License-Identifier: Apache-2.0

using Etcdserverpb;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Takes a lock, and writes until it may have lost the lock.</summary>
internal static class FencedLock
{
    public static async Task RunAsync(Connection cluster, string name)
    {
        var (session, held) = await Session.QueueAsync(cluster, (channel, lease, options) =>
            new V3Lockpb.Lock.LockClient(channel).LockAsync(new() { Name = Bytes("/locks/report"), Lease = lease }, options));
        await using var release = session;
        try
        {
            var own = await cluster.RangeAsync(new() { Key = held.Key, MaxCreateRevision = held.Header.Revision }, session.Lost);

            // The key is missing if the lock is already lost. No key has the revision -1.
            var token = own.Kvs.FirstOrDefault()?.CreateRevision ?? -1;
            var isHolder = new Compare { Key = held.Key, Target = Compare.Types.CompareTarget.Create, CreateRevision = token };
            var write = new TxnRequest { Compare = { isHolder }, Success = { Put("/reports/latest", name) } };
            while ((await cluster.TxnAsync(write, session.Lost)).Succeeded)
            {
                Console.WriteLine($"written with token {token}");
                await Task.Delay(500, session.Lost);
            }
        }
        catch (OperationCanceledException)
        {
            // The lease may have expired.
        }

        Console.WriteLine("lost the lock");
    }
}
