// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Following;
using Raft.AgentApi;
using Raft.Client;
using Raft.Client.Commands;
using Raft.Client.Connections;
using Raft.Protocol.V1;
using Command = System.CommandLine.Command;

namespace Raft.Agent.Commands;

/// <summary>Imports the source if all members are empty, adds the other members, and follows until the promotion.</summary>
internal static class FollowCommand
{
    public const string Name = "follow";

    private const string Variables = CommandContext.VariablePrefix;

    private static readonly ConnectionOptions Source =
        new("source-", Variables, ("endpoints", "Comma-separated client URLs of the source."));

    private static readonly ConnectionOptions Peers =
        new("peer-", Variables, ("urls", "Comma-separated peer URLs of all members of the standby, for the import and for upgrades."));

    private static readonly TimeSpan RetryDelayMax = TimeSpan.FromSeconds(5);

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
        var login = call.Connection.User is null ? source : call.Connection;
        var standby = call.Connection with { User = login.User, IsLoginTrimmed = login.IsLoginTrimmed };
        var task = new FollowTask(CommandContext.ToAccess(source), CommandContext.ToAccess(standby));
        var peerPorts = peers.HasEndpoints ? CommandContext.ToAccess(peers) : new([]);
        if (!peers.HasEndpoints)
            call.Output.Say("Without --peer-urls, nothing is imported, so the members must already be a standby.");

        var members = await MemberJoin.ReadIdentitiesAsync(peerPorts, call.Stop);
        List<ulong> clusters = [.. members.Select(static member => member.ClusterId).Where(static id => id != 0)];
        if (!peers.HasEndpoints || clusters.Count > 0)
        {
            await using var link = new StandbyLink(task, TimeProvider.System, call.Output);
            return await FollowAsync(call, link, peerPorts, clusters);
        }

        var first = peerPorts with { Endpoints = [peerPorts.Endpoints[0]] };
        var import = new ImportTask(task, first, MemberJoin.CreateId(), MemberJoin.CreateId(), call.GetScratchParent())
        {
            RootUser = standby is { User: null } && standby.Certificates.Read().ClientCertificateContext is { } own
                ? CommonName.Of(own.TargetCertificate)
                : null,
        };
        await AccessCheck.RunAsync(import, members[0], call.Output, call.Stop);
        await using var importer = await ImportAsync(call, import);
        return await FollowAsync(call, importer.Link, peerPorts, [import.ClusterId]);
    }

    /// <param name="clusters">The clusters that the members at the peer ports belong to. Empty if those were not given.</param>
    private static async Task<int> FollowAsync(CommandContext call, StandbyLink link, MemberAccess peerPorts, List<ulong> clusters)
    {
        try
        {
            var status = await AwaitStandbyAsync(link, call.Stop);
            if (status.Header.ClusterId is var id && clusters.Count > 0 && !clusters.Contains(id))
                throw MemberJoin.OtherCluster(id);

            var follower = new SourceFollower(link, status, call.Output);
            await Together.RunAsync(async ended => status = await follower.RunAsync(ended), [ended => CompleteAsync(id, ended)], call.Stop);
            call.Print(StandbyText.ToJson(status), "The cluster has been promoted, so there is nothing to follow.");
        }
        catch (Exception) when (call.Stop.IsCancellationRequested)
        {
            // The standby keeps its position.
        }

        return 0;

        async Task CompleteAsync(ulong id, CancellationToken ended)
        {
            await new MemberJoin(peerPorts, id, link.Standby, call.Output).RunAsync(ended);
            await new VersionRaise(peerPorts, link.Standby).RunAsync(ended);
        }
    }

    private static async Task<StandbyStatus> AwaitStandbyAsync(StandbyLink link, CancellationToken stop)
    {
        try
        {
            return await SourceFollower.AwaitStandbyAsync(link, stop);
        }
        catch (RpcException error) when (error.IsDenied())
        {
            throw new AgentException(
                AgentFailureReason.MemberRejected,
                $"The standby rejects the agent: {error.Status.Detail}. If the password has changed in the source, give the former one "
                + "with --user, and the new one with --source-user. The agent then changes it in the standby.");
        }
    }

    private static Task<Importer> ImportAsync(CommandContext call, ImportTask task)
    {
        var hasBegun = false;
        var retry = new Retry
        {
            Applies = error => hasBegun && (Retry.IsTemporary(error) || error.ToFailure().Reason == AgentFailureReason.SourceUnusable),
            DelayMax = RetryDelayMax,
            OnFailure = error => call.Output.Say($"warning: starting the import again. {error.ToFailure().Message}"),
        };
        return retry.RunAsync(AttemptAsync, call.Stop);

        async Task<Importer> AttemptAsync()
        {
            RestoreProgress? sent = null;
            var importer = new Importer(task, status => sent = status.Restore, TimeProvider.System, call.Output);
            try
            {
                await call.Output.ShowProgressAsync(
                    importer.RunAsync(call.Stop), () => $"importing: {TenantTables.Bytes(sent?.Bytes ?? 0)}");
                return importer;
            }
            catch
            {
                hasBegun |= importer.HasBegun;
                await importer.DisposeAsync();
                throw;
            }
        }
    }
}
