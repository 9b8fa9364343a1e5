// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Calls;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Settings;

namespace Raft.Server.Api.Administration;

/// <summary>Implements etcdserverpb.Cluster. Every user can read the member list; changes require the root role.</summary>
internal sealed class ClusterService(MemberHost host, MethodGuard guard) : Cluster.ClusterBase
{
    /// <summary>Limits for the peer URLs of a member. Every member list and every snapshot contains these URLs.</summary>
    private const int UrlsMax = 16;
    private const int UrlLengthMax = 512;

    private static readonly Status UrlsTooLarge = new(
        StatusCode.InvalidArgument, $"raftserver: a member may have at most {UrlsMax} peer URLs of at most {UrlLengthMax} characters");

    private static readonly Status InvalidUrls = new(StatusCode.InvalidArgument, "etcdserver: given member URLs are invalid");

    public override async Task<MemberListResponse> MemberList(MemberListRequest request, ServerCallContext context)
    {
        var member = host.Require();
        if (request.Linearizable)
        {
            await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
        }

        await guard.AuthorizeAsync(context);
        return new MemberListResponse { Header = CreateHeader(member), Members = { member.Node.Members } };
    }

    public override async Task<MemberAddResponse> MemberAdd(MemberAddRequest request, ServerCallContext context)
    {
        CheckUrls(request.PeerURLs);
        await guard.AuthorizeAsync(context);
        var member = host.Require();
        var response = await member.Node.AddMemberAsync(request);
        response.Header = CreateHeader(member);
        return response;
    }

    public override async Task<MemberRemoveResponse> MemberRemove(MemberRemoveRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var response = await member.Node.RemoveMemberAsync(request);
        response.Header = CreateHeader(member);
        return response;
    }

    public override async Task<MemberPromoteResponse> MemberPromote(MemberPromoteRequest request, ServerCallContext context)
    {
        var member = host.Require();
        var response = await member.Node.PromoteMemberAsync(request);
        response.Header = CreateHeader(member);
        return response;
    }

    public override async Task<MemberUpdateResponse> MemberUpdate(MemberUpdateRequest request, ServerCallContext context)
    {
        var member = host.Require();
        await member.Node.ReadBarrierAsync(Call.Of(context).Deadline);
        var members = member.Node.Members;
        if (members.All(known => known.ID != request.ID))
        {
            throw RpcErrors.Create(NodeError.MemberNotFound);
        }

        CheckUrls(request.PeerURLs);
        if (members.Any(known => known.ID != request.ID && known.PeerURLs.Intersect(request.PeerURLs).Any()))
        {
            throw RpcErrors.Create(NodeError.PeerUrlExists);
        }

        var response = await member.Node.UpdateMemberAsync(request);
        response.Header = CreateHeader(member);
        return response;
    }

    /// <summary>Returns a header without a revision, as in etcd.</summary>
    private static ResponseHeader CreateHeader(RunningMember member) => member.CompleteHeader(new ResponseHeader());

    private static void CheckUrls(Google.Protobuf.Collections.RepeatedField<string> urls)
    {
        if (urls.Count > UrlsMax || urls.Any(static url => url.Length > UrlLengthMax))
        {
            throw new RpcException(UrlsTooLarge);
        }

        var isValid = urls.Count > 0 && urls.All(url =>
            Uri.TryCreate(url, UriKind.Absolute, out var parsed)
            && parsed.Scheme is "http" or "https"
            && SettingValues.HasPort(parsed)
            && parsed.AbsolutePath == "/"
            && !url.EndsWith('/'));
        if (!isValid)
        {
            throw new RpcException(InvalidUrls);
        }
    }
}
