// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Plugin.Runtime;
using Raft.Protocol.V1;
using k8s.Models;
using Command = System.CommandLine.Command;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Shows who fills a cluster, and who causes its load.</summary>
internal static class UsageCommands
{
    private static readonly TimeSpan MemberTimeout = TimeSpan.FromSeconds(8);

    private static readonly Option<ushort> Limit = new("--limit") { Description = "The number of rows.", DefaultValueFactory = _ => 30 };

    private static readonly Option<string> By =
        new Option<string>("--by") { Description = "Add up the rows by this column." }.AcceptOnlyFromAmong([.. TenantTables.Groups]);

    private static readonly Argument<string[]> Words =
        new("[CLUSTER] [PREFIX]") { Description = "CLUSTER is optional if the namespace has only one." };

    public static Command Usage() => new Command("usage", "Print the live keys and bytes under a prefix, by path segment.")
    {
        Words, Limit, Flags.Output, MemberTunnel.SecretFlag,
    }.Running(UsageAsync);

    public static Command Top() => new Command("top", "Print the recent load by client, method and prefix, summed over the members.")
    {
        Flags.Cluster, By, Limit, Flags.Output, MemberTunnel.SecretFlag,
    }.Running(TopAsync);

    private static async Task UsageAsync(Invocation call)
    {
        var (name, prefix) = (call.Get(Words) ?? []) switch
        {
            [] => (null, ""),
            [var word] => await IsClusterAsync(call, word) ? (word, "") : (null, word),
            [var first, var second] => ((string?)first, second),
            _ => throw new PluginException("expected: kubectl raft usage [CLUSTER] [PREFIX]"),
        };
        using var tunnel = await MemberTunnel.OpenAsync(call, await call.GetClusterAsync(name));
        var request = new UsageRequest { Prefix = ByteString.CopyFromUtf8(prefix), Limit = call.Get(Limit) };
        var usage = await tunnel.Client.Tenants.UsageAsync(request, await tunnel.AuthenticateAsync(call.Stop));

        // A single word without a slash is a prefix only if keys have it.
        if (name is null && prefix.Length > 0 && !prefix.Contains('/', StringComparison.Ordinal) && usage.Total.Keys == 0)
            throw new PluginException($"'{prefix}' is neither a RaftCluster in namespace {call.Api.Namespace} nor the prefix of a key");
        Print(call, usage, TenantTables.Format(usage, hasBars: !Console.IsOutputRedirected));
    }

    private static async Task<bool> IsClusterAsync(Invocation call, string word) =>
        !word.Contains('/', StringComparison.Ordinal) && (await call.Api.TryListAsync<RaftCluster>()).Any(one => one.Name() == word);

    private static async Task TopAsync(Invocation call)
    {
        var cluster = await call.GetClusterAsync();
        var secret = await MemberTunnel.ReadSecretAsync(call, cluster);
        var pods = (cluster.Status.Members ?? []).Where(member => member.Learner != true).Select(member => member.Name).ToList();
        var answers = pods.ConvertAll(async pod =>
        {
            using var tunnel = await MemberTunnel.OpenAsync(call, cluster, secret, pod, MemberTimeout, call.Stop);
            var options = (await tunnel.AuthenticateAsync(call.Stop)).WithDeadline(DateTime.UtcNow + MemberTimeout);
            return await tunnel.Client.Tenants.LoadAsync(new(), options);
        });
        await ((Task)Task.WhenAll(answers)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!answers.Exists(answer => answer.IsCompletedSuccessfully))
            await (answers.FirstOrDefault() ?? throw new PluginException($"RaftCluster {cluster.Name()} has no members yet"));

        foreach (var (pod, answer) in pods.Zip(answers).Where(pair => pair.Second.IsFaulted))
        {
            var cause = PluginException.Describe(answer.Exception!.InnerException!);
            await Console.Error.WriteLineAsync(Terminal.Clean($"The sums lack {pod}: {cause}"));
        }

        var loads = await Task.WhenAll(answers.Where(answer => answer.IsCompletedSuccessfully));
        var sum = TenantTables.Sum(loads, call.Get(By), call.Get(Limit));
        Print(call, sum, TenantTables.Format(sum));
    }

    private static void Print(Invocation call, IMessage response, string table)
    {
        if (!call.TryPrint(JsonNode.Parse(JsonFormatter.Default.Format(response))!))
            Console.WriteLine(table);
    }
}
