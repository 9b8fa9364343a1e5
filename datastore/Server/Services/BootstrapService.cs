// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Lifecycle;

namespace Raft.Server.Services;

/// <summary>Implements raft.v1.Bootstrap, which assigns an identity to an uninitialized member.</summary>
internal sealed class BootstrapService(MemberHost host, Options.ServerOptions options) : Bootstrap.BootstrapBase
{
    public override Task<IdentityResponse> Identity(IdentityRequest request, ServerCallContext context) =>
        Task.FromResult(CreateIdentity(host, options));

    public static IdentityResponse CreateIdentity(MemberHost host, Options.ServerOptions options)
    {
        var identity = host.Identity;
        return new IdentityResponse
        {
            State = identity is null ? IdentityResponse.Types.State.Awaiting : IdentityResponse.Types.State.Initialized,
            ClusterId = identity?.ClusterId ?? 0,
            MemberId = identity?.MemberId ?? 0,
            Name = options.Name,
            Version = ProductVersion.Own,
        };
    }

    public override async Task<InitializeResponse> Initialize(InitializeRequest request, ServerCallContext context)
    {
        if (request.ClusterId == 0 || request.MemberId == 0)
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "cluster_id and member_id must not be 0"));
        }

        if (!request.FormNewCluster && request.Members.All(member => member.ID != request.MemberId))
        {
            throw new RpcException(new Status(StatusCode.InvalidArgument, "members must contain this member; add it to the cluster first"));
        }

        if (!await host.InitializeAsync(request))
        {
            var identity = host.Identity;
            throw new RpcException(new Status(
                StatusCode.FailedPrecondition,
                $"this is already member {identity?.MemberId:x} of cluster {identity?.ClusterId:x}; nothing was changed"));
        }

        return new InitializeResponse();
    }
}
