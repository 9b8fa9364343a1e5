// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Requests;
using Raft.Differential.Tests.Servers;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.Etcd.Locks;
using static Raft.Differential.Tests.Requests.KvRequests;

namespace Raft.Differential.Tests.Boundaries;

/// <summary>The requests whose fields <see cref="BoundaryValues"/> varies, and the data that they refer to.</summary>
internal static class BoundaryRequests
{
    private const long Lease = 0x10;
    private const string User = "alice";
    private const string Role = "app";

    private static readonly ByteString A = Bytes("a"), B = Bytes("b"), End = Bytes("d"), Election = Bytes("e");
    private static readonly RangeRequest Range = new() { Key = A, RangeEnd = End };
    private static readonly PutRequest Put = new() { Key = A, Value = B };
    private static readonly DeleteRangeRequest Delete = new() { Key = B, RangeEnd = End };
    private static readonly CampaignRequest Campaign = new() { Name = Election, Lease = Lease, Value = A };
    private static readonly LeaderKey Leader =
        new() { Name = Election, Key = Bytes("e/10"), Rev = Placeholders.Revision(0), Lease = Lease };
    private static readonly AuthRoleGrantPermissionRequest Grant = new() { Name = Role, Perm = new() { Key = A, RangeEnd = End } };

    private static readonly IMessage[] Typical =
    [
        Range, Put, Delete,
        new TxnRequest
        {
            Compare = { new Compare { Key = A, Version = 1 } },
            Success =
            {
                new RequestOp { RequestPut = Put }, new RequestOp { RequestDeleteRange = Delete }, new RequestOp { RequestRange = Range },
            },
            Failure = { new RequestOp { RequestDeleteRange = Delete } },
        },
        new WatchCreateRequest { Key = A, RangeEnd = End, WatchId = 5, Filters = { WatchCreateRequest.Types.FilterType.Nodelete } },
        new WatchCancelRequest(),
        new LeaseGrantRequest { ID = 7, TTL = 1000 },
        new LeaseKeepAliveRequest { ID = Lease },
        new LeaseTimeToLiveRequest { ID = Lease },
        new LockRequest { Name = A, Lease = Lease },
        new CampaignRequest { Name = B, Lease = Lease, Value = A },
        new ProclaimRequest { Leader = Leader, Value = B },
        new ResignRequest { Leader = Leader },
        new MemberAddRequest { PeerURLs = { "invalid, so that the cluster keeps its quorum" } },
        new MemberUpdateRequest { ID = Placeholders.NoMember, PeerURLs = { "http://127.0.0.1:1" } },
        new AlarmRequest { Alarm = AlarmType.Nospace },
        new AuthenticateRequest { Name = User, Password = User },
        new AuthUserAddRequest { Name = "bob", Password = "bob", Options = new() },
        new AuthUserChangePasswordRequest { Name = User, Password = "new" },
        new AuthUserGrantRoleRequest { User = User, Role = Role },
        new AuthUserRevokeRoleRequest { Name = User, Role = Role },
        Grant,
        new AuthRoleRevokePermissionRequest { Role = Role, Key = A, RangeEnd = End },
    ];

    /// <summary>One request of each type. Types without a typical request start from an empty one.</summary>
    public static IEnumerable<IMessage> All => Typical.Concat(RpcTable.EmptyRequests()).DistinctBy(request => request.Descriptor);

    /// <summary>Returns the steps that create the data for a request, send the request, and read its effects.</summary>
    public static IReadOnlyList<SequenceStep> Surround(IMessage request) =>
        request.Descriptor.Name.StartsWith("Auth", StringComparison.Ordinal) ? WithUsers(request) : WithKeys(request);

    private static IReadOnlyList<SequenceStep> WithKeys(IMessage request) =>
    [
        new CallStep(new LeaseGrantRequest { ID = Lease, TTL = 1000 }),
        new CallStep(new PutRequest { Key = A, Value = End }),
        new CallStep(new PutRequest { Key = B, Value = A, Lease = Lease }),
        new CallStep(Campaign),
        new CallStep(new CompactionRequest { Revision = Placeholders.Revision(-2) }),
        .. Send(request),
        new CallStep(new RangeRequest { Key = Bytes("\0"), RangeEnd = Bytes("\0") }),
    ];

    private static IReadOnlyList<SequenceStep> WithUsers(IMessage request) =>
    [
        new CallStep(new AuthUserAddRequest { Name = AuthRequests.Root, Password = AuthRequests.Root }),
        new CallStep(new AuthUserGrantRoleRequest { User = AuthRequests.Root, Role = AuthRequests.Root }),
        new CallStep(new AuthUserAddRequest { Name = User, Password = User }),
        new CallStep(new AuthRoleAddRequest { Name = Role }),
        new CallStep(Grant),
        new CallStep(new AuthEnableRequest()),
        new CallStep(AuthRequests.CreateLogin(AuthRequests.Root)),
        new CallStep(request, AuthRequests.Root),
        new CallStep(new AuthUserListRequest(), AuthRequests.Root),
        new CallStep(new AuthRoleGetRequest { Role = Role }, AuthRequests.Root),
    ];

    private static IEnumerable<SequenceStep> Send(IMessage request) => request switch
    {
        // The sequence cannot wait for these watchers: the store never reaches their revision, or their ID is that of the notifications.
        WatchCreateRequest create
            when create.WatchId == -1 || (create.StartRevision > 1 && !Placeholders.IsRevision(create.StartRevision, out _)) =>
        [
            new WatchStep(WatchStep.FutureStream, new() { CreateRequest = create }),
            new WatchStep(WatchStep.FutureStream, new() { CancelRequest = new() { WatchId = create.WatchId } }),
        ],
        WatchCreateRequest create => [new WatchStep(0, new() { CreateRequest = create })],
        WatchCancelRequest cancel =>
            [new WatchStep(0, new() { CreateRequest = new() { Key = A } }), new WatchStep(0, new() { CancelRequest = cancel })],

        // Revoke a short lease before it can expire on only one of the servers.
        LeaseGrantRequest { TTL: <= 1 } grant => [new CallStep(grant), new CallStep(new LeaseRevokeRequest { ID = grant.ID })],
        _ => [new CallStep(request)],
    };
}
