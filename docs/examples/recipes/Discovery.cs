// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using static Recipes.Keys;

namespace Recipes;

/// <summary>Registers an instance of a service for as long as this process runs.</summary>
internal static class Discovery
{
    public static async Task RunAsync(Connection cluster, string name)
    {
        while (true)
        {
            await using var session = await Session.OpenAsync(cluster);
            try
            {
                await cluster.TxnAsync(new() { Success = { Put($"/services/shop/{name}", $"{name}:8080", session.Id) } }, session.Lost);
                var instances = await cluster.RangeAsync(new() { Key = Bytes("/services/shop/"), RangeEnd = EndOf("/services/shop/") });
                Console.WriteLine($"instances: {string.Join(' ', instances.Kvs.Select(pair => pair.Value.ToStringUtf8()))}");
                await Task.Delay(Timeout.Infinite, session.Lost);
            }
            catch (Exception error) when (error is OperationCanceledException or RpcException { StatusCode: StatusCode.NotFound })
            {
                Console.WriteLine("registering again, because the lease may have expired");
            }
        }
    }
}
