// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Grpc.Core;
using Raft.Agent.Following;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Commands;
using Raft.Client.Connections;

namespace Raft.Agent.Commands;

/// <summary>Imports the source if all members are empty, adds the other members, and follows until the promotion.</summary>
internal static class FollowCommand
{
    public const string Name = "follow";

    private const string Variables = "RAFT_AGENT_";

    private static readonly ConnectionOptions Source =
        new("source-", Variables, ("endpoints", "Comma-separated client URLs of the source."));

    private static readonly ConnectionOptions Peers =
        new("peer-", Variables, ("urls", "Comma-separated peer URLs of all members of the standby. Only the import needs them."));

    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    public static Command Create()
    {
        var command = new Command(Name, "Make empty members a standby of etcd or another cluster, and follow it until the promotion.");
        foreach (var flag in Source.All.Concat(Peers.WithoutLogin))
            command.Add(flag);
        return command;
    }

    public static async Task<int> RunAsync(CommandContext call)
    {
        var (source, peers) = (call.Get(Source), call.Get(Peers));
        if (!source.HasEndpoints || !call.Connection.HasEndpoints)
            throw new FormatException("--source-endpoints must name the source, and --endpoints the standby");

        // The standby has the users of its source.
        var standby = call.Connection with { User = call.Connection.User ?? source.User };
        var task = new FollowTask(CommandContext.ToAccess(source), CommandContext.ToAccess(standby));
        var join = new MemberJoin(peers.HasEndpoints ? CommandContext.ToAccess(peers) : new([]), task.Standby, call.Output);
        if (!peers.HasEndpoints)
            call.Output.Say("Without --peer-urls, nothing is imported, so the members must already be a standby.");
        await using var importer = peers.HasEndpoints && await join.AreAllEmptyAsync(call.Stop)
            ? await ImportAsync(call, task, peers, standby)
            : null;

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Stop);
        var preparing = Task.WhenAll(importer?.HandOverAsync(ended.Token) ?? Task.CompletedTask, join.RunAsync(ended.Token));
        try
        {
            var status = await SourceFollower.RunAsync(task, call.Output, ended.Token);
            call.Print(PromoteCommand.ToJson(status), "The cluster has been promoted, so there is nothing to follow.");
        }
        catch (Exception) when (call.Stop.IsCancellationRequested)
        {
            // The standby keeps its position.
        }
        finally
        {
            await ended.CancelAsync();
            await preparing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return 0;
    }

    private static async Task<Importer> ImportAsync(CommandContext call, FollowTask follow, ConnectionFlags peers, ConnectionFlags standby)
    {
        var first = CommandContext.ToAccess(peers with { Urls = [peers.Urls[0]] });
        var task = new ImportTask(follow, first, MemberJoin.CreateId(), MemberJoin.CreateId(), call.GetScratchParent())
        {
            RootUser = standby is { User: null } && standby.Certificates.Read().ClientCertificateContext is { } own
                ? CommonName.Of(own.TargetCertificate)
                : null,
        };
        for (var hasBegun = false; ; await Task.Delay(RetryDelay, call.Stop))
        {
            RestoreProgress? sent = null;
            var importer = new Importer(task, status => sent = status.Restore, call.Output);
            try
            {
                await call.Output.ShowProgressAsync(
                    importer.RunAsync(call.Stop), () => $"importing: {TenantTables.Bytes(sent?.Bytes ?? 0)}");
                return importer;
            }
            catch (Exception error)
            {
                hasBegun |= importer.HasBegun;
                await importer.DisposeAsync();
                var isTemporary = (error as RpcException)?.IsTemporary() == true
                    || error.ToFailure().Reason == AgentFailureReason.SourceUnusable;
                if (!hasBegun || !isTemporary || call.Stop.IsCancellationRequested)
                    throw;
                call.Output.Say($"warning: starting the import again. {error.ToFailure().Message}");
            }
        }
    }
}
