// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Raft.Client;
using Raft.Operator.Api;
using Raft.Operator.Planning.Access;
using Raft.Operator.Plugin.Runtime;
using Raft.Protocol.Etcd;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Reads and writes keys. The plain output equals that of etcdctl.</summary>
internal static class KeyCommands
{
    private const int RetriesMax = 60;
    private const string ClusterHint = "CLUSTER is optional if the namespace has only one.";

    public static readonly Option<bool> Prefix = new("--prefix") { Description = "Select all keys that start with KEY." };
    private static readonly Option<long> Revision = new("--revision") { Description = "The revision to read, or to start at." };

    public delegate Task Operation(Invocation call, RaftCluster cluster, string[] words);

    public static Command Get() => Create(new("get", "Print keys and their values.") { Prefix, Revision }, ["KEY"], GetAsync);

    public static Command Put() => Create(new("put", "Write a key. The value - reads standard input."), ["KEY", "VALUE"], PutAsync);

    public static Command Watch() => Create(new("watch", "Print changes to keys.") { Prefix, Revision }, ["KEY"], WatchAsync);

    /// <summary>Adds the arguments and flags of a command that takes an optional cluster and further words.</summary>
    public static Command Create(Command command, string[] names, Operation run)
    {
        var usage = $"[CLUSTER] {string.Join(' ', names)}";
        var arguments = new Argument<string[]>(usage) { Description = ClusterHint };
        command.Add(arguments);
        command.Add(Flags.Output);
        command.Add(MemberTunnel.SecretFlag);
        return command.Running(async call =>
        {
            var words = call.Get(arguments) ?? [];
            if (words.Length - names.Length is not (0 or 1))
                throw new PluginException($"expected: kubectl raft {command.Name} {usage}");
            var cluster = await call.GetClusterAsync(words.Length > names.Length ? words[0] : null);
            if (words.Length == names.Length && words[0] == cluster.Metadata.Name)
                throw new PluginException($"'{words[0]}' is the cluster, so {names[^1]} is missing; expected {usage}");

            await run(call, cluster, words[^names.Length..]);
        });
    }

    private static async Task GetAsync(Invocation call, RaftCluster cluster, string[] words)
    {
        var (key, end) = SelectKeys(call, words[0]);
        using var tunnel = await MemberTunnel.OpenAsync(call, cluster);
        var options = await tunnel.AuthenticateAsync(call.Stop);
        var response = await tunnel.Client.Keys.RangeAsync(new() { Key = key, RangeEnd = end, Revision = call.Get(Revision) }, options);
        Print(call, response, response.Kvs.SelectMany(pair => new[] { pair.Key, pair.Value }));
    }

    private static async Task PutAsync(Invocation call, RaftCluster cluster, string[] words)
    {
        var value = words[1] == "-" ? await ByteString.FromStreamAsync(Console.OpenStandardInput(), call.Stop) : Text(words[1]);
        using var tunnel = await MemberTunnel.OpenAsync(call, cluster);
        var options = await tunnel.AuthenticateAsync(call.Stop);
        try
        {
            Print(call, await tunnel.Client.Keys.PutAsync(new() { Key = Text(words[0]), Value = value }, options), [Text("OK")]);
        }
        catch (RpcException error) when (error.IsNoSpace())
        {
            throw new PluginException($"{error.Status.Detail}; {await ExplainNoSpaceAsync(call, cluster, words[0])}");
        }
    }

    /// <summary>The server must answer as etcd does, so its message cannot name the quota.</summary>
    private static async Task<string> ExplainNoSpaceAsync(Invocation call, RaftCluster cluster, string key)
    {
        if (Invocation.Condition(cluster, ConditionTypes.NoSpace) is { Status: true } full)
            return full.Message;
        var quotas = (await call.Api.TryListAsync<RaftQuota>())
            .Where(quota => quota.Spec.ClusterRef.Name == cluster.Metadata.Name)
            .Where(quota => key.StartsWith(quota.Spec.Prefix, StringComparison.Ordinal))
            .Select(quota => $"RaftQuota {quota.Metadata.Name}").ToList();
        return quotas is []
            ? "see `kubectl raft status`"
            : $"this key is limited by {string.Join(" and ", quotas)}; see `kubectl raft usage`, and delete keys or raise it";
    }

    /// <summary>After a member has stopped, continues on another one without missing a change.</summary>
    private static async Task WatchAsync(Invocation call, RaftCluster cluster, string[] words)
    {
        var (key, end) = SelectKeys(call, words[0]);
        var create = new WatchCreateRequest { Key = key, RangeEnd = end, StartRevision = call.Get(Revision) };
        for (var retries = 0; ; cluster = await call.GetClusterAsync(cluster.Metadata.Name))
        {
            try
            {
                using var tunnel = await MemberTunnel.OpenAsync(call, cluster);
                using var stream = tunnel.Client.Watches.Watch(await tunnel.AuthenticateAsync(call.Stop));
                await stream.RequestStream.WriteAsync(new() { CreateRequest = create }, call.Stop);
                await foreach (var response in stream.ResponseStream.ReadAllAsync(call.Stop))
                {
                    retries = response.Canceled ? 0 : RetriesMax;
                    create.StartRevision = PrintEvents(call, response, create.StartRevision);
                }
            }
            catch (Exception error) when (error is not RpcException { StatusCode: StatusCode.PermissionDenied } && retries > 0)
            {
                retries--;
            }

            await Task.Delay(TimeSpan.FromSeconds(1), call.Stop);
        }
    }

    /// <summary>Returns the next revision.</summary>
    private static long PrintEvents(Invocation call, WatchResponse response, long next)
    {
        if (response.CompactRevision > 0)
            throw new PluginException($"the revisions before {response.CompactRevision} have been compacted");
        if (response.Canceled)
            throw new PluginException(response.CancelReason);

        foreach (var change in response.Events)
            Print(call, change, [Text(change.Type.ToString().ToUpperInvariant()), change.Kv.Key, change.Kv.Value]);
        return response.Events is [.., var last] ? last.Kv.ModRevision + 1 : next > 0 ? next : response.Header.Revision + 1;
    }

    public static (ByteString Key, ByteString End) SelectKeys(Invocation call, string key) =>
        KeyGrant.From(call.Get(Prefix) ? new PermissionSpec { Prefix = key } : new() { Key = key }) is { } keys
            ? (ByteString.CopyFrom(Convert.FromHexString(keys.Key)), ByteString.CopyFrom(Convert.FromHexString(keys.End)))
            : throw new PluginException("the key is empty; add --prefix to select all keys");

    private static void Print(Invocation call, IMessage message, IEnumerable<ByteString> lines)
    {
        if (call.Get(Flags.Output) is not null && call.TryPrint(JsonNode.Parse(JsonFormatter.Default.Format(message))!))
            return;

        using var output = new BufferedStream(Console.OpenStandardOutput());
        foreach (var line in lines)
        {
            (Console.IsOutputRedirected ? line : Text(line.ToStringUtf8().Replace('\e', '?'))).WriteTo(output);
            output.WriteByte((byte)'\n');
        }
    }

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
