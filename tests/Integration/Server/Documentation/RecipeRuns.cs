// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Documentation.Tests;

/// <summary>Starts the examples of <c>docs/how-to/recipes.md</c>, and waits for their output.</summary>
internal static class RecipeRuns
{
    public static string Guide { get; } = File.ReadAllText(Repository.Find("docs/how-to/recipes.md"));

    public static string Folder { get; } = Repository.Find("docs/examples/recipes");

    private static string Program => Path.Combine(
        Folder, Path.GetRelativePath(Path.Combine(AppContext.BaseDirectory, "../../.."), AppContext.BaseDirectory), "Recipes");

    public static ChildProcess StartProgram(string endpoints, params string[] arguments) =>
        ChildProcess.Start(Program, [endpoints, .. arguments]);

    public static string FindCommands(string heading) => Guide.Split($"## {heading}\n")[1].Split("```sh\n")[1].Split("```")[0];

    /// <summary>The script is a job, so that a SIGTERM also ends the commands that keep running.</summary>
    public static ChildProcess StartShell(LocalCluster cluster, string commands) => ChildProcess.Start(
        "bash", ["-c", $"cd {cluster.Folder}; set -m; bash -ec \"$0\"$'\\nwait' & trap 'kill -- -$!' TERM; wait", commands],
        new Dictionary<string, string>
        {
            ["PATH"] = $"{EtcdRelease.Folder}:{Environment.GetEnvironmentVariable("PATH")}",
            ["ETCDCTL_ENDPOINTS"] = cluster.Endpoints,
        });

    public static Task AwaitAsync(ChildProcess process, string output) => Until.NoProblemAsync(
        $"the output '{output}'", TimeSpan.FromMinutes(1),
        _ => Task.FromResult(process.Output.Contains(output, StringComparison.Ordinal) ? null : process.RecentOutput));

    public static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    public static async Task<string?> GetAsync(KV.KVClient kv, string key, long revision = 0) =>
        (await kv.RangeAsync(new() { Key = Bytes(key), Revision = revision })).Kvs.FirstOrDefault()?.Value.ToStringUtf8();

    /// <summary>Waits until a lock or an election has this many clients, and returns their keys in the order of the queue.</summary>
    public static async Task<List<ByteString>> AwaitQueueAsync(KV.KVClient kv, string name, int count)
    {
        RangeResponse queue = new();
        await Until.TrueAsync($"{name} has {count} clients", async () =>
        {
            queue = await kv.RangeAsync(new() { Key = Bytes($"{name}/"), RangeEnd = Bytes($"{name}0") });
            return queue.Count == count;
        });
        return [.. queue.Kvs.OrderBy(pair => pair.CreateRevision).Select(pair => pair.Key)];
    }

    /// <summary>Returns the number that follows the first "token" in a text.</summary>
    public static long FindToken(string text) => long.Parse(text.Split("token ")[1].Split('\n')[0], provider: null);
}
