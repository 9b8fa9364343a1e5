// SPDX-License-Identifier: Apache-2.0

// Runs one recipe of docs/how-to/recipes.md.
using Grpc.Core;
using Recipes;

if (args is not [var urls, var recipe, .. var rest])
    return Refuse("the endpoints or the recipe are missing");

List<Uri> endpoints = [];
foreach (var url in urls.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
{
    var withScheme = url.Contains("://", StringComparison.Ordinal) ? url : $"http://{url}";
    if (!Uri.TryCreate(withScheme, UriKind.Absolute, out var endpoint) || endpoint.Scheme is not ("http" or "https"))
        return Refuse($"'{url}' is not a URL such as http://localhost:2379");
    endpoints.Add(endpoint);
}

if (endpoints.Count == 0)
    return Refuse("the endpoints are missing");

using var cluster = new Connection(endpoints);
var name = rest.FirstOrDefault(Environment.MachineName);
var running = recipe switch
{
    "counter" => Counter.IncrementAsync(cluster),
    "lock" => FencedLock.RunAsync(cluster, name),
    "election" => Scheduler.RunAsync(cluster, name),
    "discovery" => Discovery.RunAsync(cluster, name),
    "cache" => new Cache(cluster, "/config/").RunAsync(),
    _ => null,
};
if (running is null)
    return Refuse($"'{recipe}' is not a recipe");

try
{
    await running;
    return 0;
}
catch (RpcException error)
{
    Console.Error.WriteLine($"the cluster has rejected a request: {error.Status.Detail}");
    return 1;
}
catch (FormatException error)
{
    Console.Error.WriteLine($"the key /counter must hold a number: {error.Message}");
    return 1;
}

static int Refuse(string problem)
{
    Console.Error.WriteLine($"{problem}\nusage: Recipes URL[,URL...] counter|lock|election|discovery|cache [NAME]");
    return 2;
}
