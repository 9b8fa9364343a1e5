// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Raft.Client;
using Raft.Client.Commands;
using Raft.Client.Settings;
using Raft.Protocol;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Settings;
using Command = System.CommandLine.Command;

namespace Raft.Server.Commands;

/// <summary>The <c>tenants</c> command: usage, load, quotas and the revision of a running cluster, without Kubernetes.</summary>
internal sealed class TenantCommands(Func<string, string?> environment, TextWriter output, TextWriter error)
{
    /// <summary>The word on the command line that selects this command.</summary>
    public const string Name = "tenants";

    private readonly Argument<string?> _prefix = new("PREFIX") { Description = "Default: all keys.", Arity = ArgumentArity.ZeroOrOne };
    private readonly Option<ushort> _limit = new("--limit") { Description = "The number of rows.", DefaultValueFactory = _ => 30 };
    private readonly Option<string> _by = new Option<string>("--by") { Description = "Add up the rows by this column." }
        .AcceptOnlyFromAmong([.. TenantTables.Groups]);

    private readonly Option<string> _format = new Option<string>("--write-out", "-w") { Description = "Output format.", Recursive = true }
        .AcceptOnlyFromAmong("simple", "json");

    private readonly Option<string> _bytes = new("--bytes") { Description = "Limit for the size of the keys and values, such as 500Mi." };
    private readonly Option<string> _keys = new("--keys") { Description = "Limit for the number of keys." };
    private readonly Option<string> _rate = new("--write-rate") { Description = "Bytes per second to which puts are delayed." };
    private readonly Option<bool> _remove = new("--remove") { Description = "Remove the quota." };

    /// <summary>Runs the command and returns its exit code.</summary>
    /// <param name="arguments">The arguments, starting with <see cref="Name"/>.</param>
    public async Task<int> RunAsync(string[] arguments)
    {
        var raise = new RaiseRevisionCommand();
        var command = new Command(Name, "Shows who uses a running cluster, and limits how much they may.")
        {
            _format,
            Running(new("usage", "Print the live keys and bytes under a prefix, by path segment.") { _prefix, _limit }, UsageAsync),
            Running(new("top", "Print the recent load by client, method and prefix, summed over the members.") { _by, _limit }, TopAsync),
            Running(
                new("quota", "List the quotas, or replace the quota of a prefix.") { _prefix, _bytes, _keys, _rate, _remove }, QuotaAsync),
            Running(raise.Create(), raise.RunAsync),
        };
        return await ClientCommand.RunAsync(command, arguments, output, error, _prefix);
    }

    private static long? ReadSize(ParseResult parsed, Option<string> flag) => parsed.GetValue(flag) is { } text
        ? ByteSize.TryParse(text) ?? throw new SettingException($"invalid {flag.Name} '{text}': expected a number, such as 1000 or 500Mi")
        : null;

    private Command Running(Command command, Func<ParseResult, ClusterClient, Task<(IMessage Response, string Text)>> run) =>
        Running(command, (parsed, _, cluster) => run(parsed, cluster));

    private Command Running(Command command, Func<ParseResult, ConnectionFlags, ClusterClient, Task<(IMessage Response, string Text)>> run)
    {
        command.SetAction(async (parsed, stop) =>
        {
            var connection = ConnectionFlags.Read(parsed, environment);
            using var cluster = connection.Connect();
            var (response, text) = await run(parsed, connection, cluster).WaitAsync(stop);
            await output.WriteLineAsync(parsed.GetValue(_format) == "json" ? JsonFormatter.Default.Format(response) : text);
        });
        return command;
    }

    private async Task<(IMessage, string)> UsageAsync(ParseResult parsed, ClusterClient cluster)
    {
        var prefix = ByteString.CopyFromUtf8(parsed.GetValue(_prefix) ?? "");
        var request = new UsageRequest { Prefix = prefix, Limit = parsed.GetValue(_limit) };
        var usage = await cluster.CallAsync(channel => new Tenants.TenantsClient(channel).UsageAsync(request, ClusterClient.Options));
        return (usage, TenantTables.Format(usage, hasBars: !Console.IsOutputRedirected));
    }

    private async Task<(IMessage, string)> TopAsync(ParseResult parsed, ClusterClient cluster)
    {
        List<LoadResponse> loads = [await cluster.CallAsync(AskAsync)];
        var list = await cluster.CallAsync(channel => new Cluster.ClusterClient(channel).MemberListAsync(new(), ClusterClient.Options));
        foreach (var member in list.Members.Where(member => !member.IsLearner && member.ID != loads[0].Header.MemberId))
        {
            // Another scheme could send the token without TLS.
            using var other = new ClusterClient([.. member.ClientURLs.Select(MemberChannel.ParseUrl).OfType<Uri>()
                .Where(url => url.Scheme == cluster.Members[0].Url.Scheme).Select(url => cluster.Members[0] with { Url = url })]);
            try
            {
                var load = other.Members.Count > 0 ? await other.CallAsync(AskAsync) : null;
                loads.Add(load?.Header.MemberId == member.ID
                    ? load
                    : throw new RpcException(new(StatusCode.Unavailable, "it advertises no client URL that leads to it")));
            }
            catch (RpcException problem)
            {
                await error.WriteLineAsync($"The sums lack member {KeyText.Of(member.Name)}: {ClientCommand.Describe(problem)}");
            }
        }

        var sum = TenantTables.Sum(loads, parsed.GetValue(_by), parsed.GetValue(_limit));
        return (sum, TenantTables.Format(sum));

        static AsyncUnaryCall<LoadResponse> AskAsync(CallInvoker channel) =>
            new Tenants.TenantsClient(channel).LoadAsync(new(), ClusterClient.Options);
    }

    private async Task<(IMessage, string)> QuotaAsync(ParseResult parsed, ClusterClient cluster)
    {
        var (prefix, isRemoval) = (parsed.GetValue(_prefix), parsed.GetValue(_remove));
        var quota = new Quota { Prefix = ByteString.CopyFromUtf8(prefix ?? ""), WriteRate = ReadSize(parsed, _rate) ?? 0 };
        if (ReadSize(parsed, _bytes) is { } bytes)
        {
            quota.Bytes = bytes;
        }

        if (ReadSize(parsed, _keys) is { } keys)
        {
            quota.Keys = keys;
        }

        if (parsed.GetValue(_rate) is not null && quota.WriteRate == 0)
        {
            throw new SettingException("--write-rate must be positive; to lift it, set the other limits without it, or use --remove");
        }

        if (isRemoval && prefix is not null && !(await ListAsync()).Quotas.Any(one => one.Quota.Prefix == quota.Prefix))
        {
            throw new SettingException($"the prefix '{KeyText.Of(prefix)}' has no quota");
        }

        var hasLimits = quota.HasBytes || quota.HasKeys || quota.WriteRate > 0;
        if (hasLimits || isRemoval)
        {
            var request = prefix is not null && hasLimits != isRemoval
                ? new SetQuotaRequest { Quota = quota }
                : throw new SettingException("expected a PREFIX ('' for all keys), and either limits or --remove");
            await cluster.CallAsync(channel => new Tenants.TenantsClient(channel).SetQuotaAsync(request, ClusterClient.Options));
        }

        var list = await ListAsync();
        list = new() { Header = list.Header, Quotas = { list.Quotas.Where(one => one.Quota.Prefix.Span.StartsWith(quota.Prefix.Span)) } };
        return (list, TenantTables.Format(list));

        Task<ListQuotasResponse> ListAsync() =>
            cluster.CallAsync(channel => new Tenants.TenantsClient(channel).ListQuotasAsync(new(), ClusterClient.Options));
    }
}
