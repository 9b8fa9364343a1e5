// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Google.Protobuf;
using Grpc.Core;
using Raft.Client;
using Raft.Client.Commands;
using Raft.Protocol.Etcd;
using Raft.Server.Settings;
using Command = System.CommandLine.Command;

namespace Raft.Server.Commands;

/// <summary>The <c>tenants raise-revision</c> command.</summary>
internal sealed class RaiseRevisionCommand
{
    private readonly Option<string> _above = new("--above")
    {
        Description = "A revision, or a client URL of the source. The source gets the same certificates and user.",
        Required = true,
    };

    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Print the change instead of making it." };
    private readonly Option<bool> _discard = new(RevisionRaise.DiscardFlag) { Description = RevisionRaise.DiscardDescription };

    public Command Create() => new("raise-revision", RevisionRaise.Description) { _above, _dryRun, _discard };

    public async Task<(IMessage, string)> RunAsync(ParseResult parsed, ConnectionFlags connection, ClusterClient cluster)
    {
        var text = parsed.GetValue(_above)!;
        var revision = RevisionRaise.ParseRevision(text);

        // This also finds a member that answers, for the following calls.
        var own = await cluster.CallAsync(AskAsync);
        var above = revision ?? await ReadSourceAsync(text, connection, own.Header.ClusterId);
        var raise = await RevisionRaise.PlanAsync(cluster, above, ClusterClient.Options);
        var isDryRun = parsed.GetValue(_dryRun);
        if (!isDryRun)
        {
            await raise.ExecuteAsync(cluster, parsed.GetValue(_discard), ClusterClient.Options);
        }

        return (raise.ToMessage(isDryRun), raise.Describe(isDryRun));
    }

    private static AsyncUnaryCall<StatusResponse> AskAsync(CallInvoker member) =>
        new Maintenance.MaintenanceClient(member).StatusAsync(new(), ClusterClient.Options);

    private static async Task<long> ReadSourceAsync(string text, ConnectionFlags connection, ulong targetId)
    {
        var url = MemberChannel.ParseUrl(text.Trim())
            ?? throw new SettingException($"invalid --above '{text}': expected a revision, or an http or https URL of the source");
        using var source = (connection with { Urls = [url] }).Connect();
        try
        {
            var header = (await source.CallAsync(member => RevisionRaise.ReadSourceAsync(member, ClusterClient.Options))).Header;
            return header.ClusterId != targetId
                ? header.Revision
                : throw new SettingException("--above names the cluster itself; name the cluster that the tenant leaves");
        }
        catch (RpcException problem)
        {
            var cause = problem.DescribeConnection() ?? problem.Status.Detail;
            throw new SettingException($"cannot read the revision of {text}: {cause}; pass the revision itself to --above");
        }
    }
}
