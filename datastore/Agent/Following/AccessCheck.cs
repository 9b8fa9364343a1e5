// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Tries the agent's access to the standby before the import, as far as empty members permit.</summary>
internal static class AccessCheck
{
    /// <param name="first">The member that will get the import.</param>
    public static async Task RunAsync(ImportTask task, IdentityResponse first, ILogger logger, CancellationToken stop)
    {
        await RequireEmptyEndpointsAsync(task.Follow.Standby, logger, stop);

        await using var link = new StandbyLink(task.Follow, TimeProvider.System, logger);
        bool isProtected;
        try
        {
            await link.Source.ReadFirstAsync(stop);
            isProtected = (await link.SourceUsers.ReadVersionAsync(known: default, stop)).IsEnabled;
        }
        catch (RpcException error)
        {
            throw SourceCluster.Unusable(error);
        }

        // The standby will have the users of its source. With a user there, the agent can always log in.
        var (own, shared) = (task.Follow.Standby.Credentials?.User, task.Follow.Source.Credentials?.User);
        if (!isProtected || shared is not null)
            return;
        if (own is { } user)
            await RequireRootAsync(task.Follow.Source, user, stop);
        else if (task.RootUser is null)
            throw Invalid("The source has users, and so will the standby. Give --user, or a certificate with --cert.");
        else if (first is { HasHasCertificateUsers: true, HasCertificateUsers: false })
            throw Invalid("The members would not accept --cert as a login. Start them with --client-cert-auth, or give --user.");
    }

    private static AgentException Invalid(string message) => new(AgentFailureReason.InvalidTask, $"{message} Nothing was imported.");

    private static async Task RequireEmptyEndpointsAsync(MemberAccess standby, ILogger logger, CancellationToken stop)
    {
        List<string> failures = [];
        using var members = standby.OpenAllWith(login: null, TimeProvider.System);
        foreach (var member in members.Members)
        {
            using var channel = member.Open();
            try
            {
                await new Standby.StandbyClient(channel).StatusAsync(new(), SourceCluster.Options(stop));
            }
            catch (RpcException error) when (error.IsTemporary())
            {
                if (error.IsSilence() || error.DescribeConnection() is not null)
                    failures.Add($"Cannot reach {member.Url}. {error.ToFailure().Message}");
                continue;
            }
            catch (RpcException error) when (error.IsDenied() || error.StatusCode == StatusCode.Unimplemented)
            {
                // It has users, or is etcd.
            }

            throw Invalid(
                $"{member.Url} belongs to a running cluster, but the members at --peer-urls are empty. --endpoints or ETCDCTL_ENDPOINTS "
                + "must name the client URLs of these members.");
        }

        if (failures.Count == members.Members.Count)
            throw new AgentException(AgentFailureReason.MemberUnavailable, $"{failures[0]} Nothing was imported.");
        failures.ForEach(failure => logger.LogWarning("{Failure}", failure));
    }

    private static async Task RequireRootAsync(MemberAccess source, (string Name, string Password) user, CancellationToken stop)
    {
        using var members = source.OpenAllWith(new(() => user), TimeProvider.System);
        try
        {
            await members.CallAsync(member => new Auth.AuthClient(member).UserListAsync(new(), StandbyCluster.Options(stop)));
        }
        catch (RpcException error) when (error.IsDenied())
        {
            throw Invalid("The standby will have the users of its source, where --user has another password, or lacks the root role.");
        }
    }
}
