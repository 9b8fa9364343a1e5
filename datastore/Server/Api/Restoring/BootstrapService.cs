// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Calls;
using Raft.Server.Connections;
using Raft.Server.Lifecycle;

namespace Raft.Server.Api.Restoring;

/// <summary>Implements raft.v1.Bootstrap, which assigns an identity to a member.</summary>
internal sealed class BootstrapService(
    MemberHost host, Settings.ServerOptions options, StreamedRestore restore, ForcedCluster forced, AcceptedConnections clients)
    : Bootstrap.BootstrapBase
{
    public override Task<IdentityResponse> Identity(IdentityRequest request, ServerCallContext context) =>
        Task.FromResult(CreateIdentity(host, options));

    public static IdentityResponse CreateIdentity(MemberHost host, Settings.ServerOptions options)
    {
        var identity = host.Identity;
        return new IdentityResponse
        {
            State = identity is null ? IdentityResponse.Types.State.Awaiting : IdentityResponse.Types.State.Initialized,
            ClusterId = identity?.ClusterId ?? 0,
            MemberId = identity?.MemberId ?? 0,
            Name = options.Name,
            Version = ProductVersion.Own,
            HasCertificateUsers = options.ClientTls.RequireClientCertificate,
        };
    }

    public override async Task<InitializeResponse> Initialize(InitializeRequest request, ServerCallContext context)
    {
        BootstrapErrors.CheckIds(request.ClusterId, request.MemberId);
        if (!request.FormNewCluster && request.Members.All(member => member.ID != request.MemberId))
        {
            throw BootstrapErrors.Invalid("members must contain this member; add it to the cluster first");
        }

        return await host.InitializeAsync(request, context.CancellationToken)
            ? new InitializeResponse()
            : throw BootstrapErrors.OtherIdentity(host.Identity);
    }

    public override async Task<InitializeFromResponse> InitializeFrom(
        IAsyncStreamReader<InitializeFromRequest> requestStream, ServerCallContext context)
    {
        await using var requests = new RestoreRequests(requestStream);
        return await restore.RunAsync(requests, context.CancellationToken);
    }

    public override async Task<RaiseClusterVersionResponse> RaiseClusterVersion(
        RaiseClusterVersionRequest request, ServerCallContext context) =>
        new() { Version = await host.Require().Node.RaiseClusterVersionAsync(context.CancellationToken) };

    public override async Task<DrainResponse> Drain(DrainRequest request, ServerCallContext context)
    {
        host.Require().Health.Drain();
        if (request.CloseConnections)
        {
            await clients.RedirectAllAsync(context.CancellationToken);
        }

        return new DrainResponse();
    }

    public override async Task<ForceNewClusterResponse> ForceNewCluster(ForceNewClusterRequest request, ServerCallContext context)
    {
        await forced.RunAsync(request, context.CancellationToken);
        return new ForceNewClusterResponse();
    }
}
