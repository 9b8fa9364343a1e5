// SPDX-License-Identifier: Apache-2.0

// Runs one recipe of docs/how-to/recipes.md: Recipes URL RECIPE [NAME]
using Grpc.Net.Client;
using Recipes;

if (args is not [var url, var recipe, .. var rest])
{
    Console.Error.WriteLine("usage: Recipes URL counter|lock|election|discovery|cache [NAME]");
    return 2;
}

using var channel = GrpcChannel.ForAddress(url);
var name = rest.FirstOrDefault(Environment.MachineName);
await (recipe switch
{
    "counter" => Counter.IncrementAsync(channel),
    "lock" => FencedLock.RunAsync(channel, name),
    "election" => Scheduler.RunAsync(channel, name),
    "discovery" => Discovery.RunAsync(channel, name),
    "cache" => Cache.RunAsync(channel),
    _ => throw new ArgumentException($"unknown recipe '{recipe}'"),
});
return 0;
