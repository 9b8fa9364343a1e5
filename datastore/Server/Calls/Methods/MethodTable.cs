// SPDX-License-Identifier: Apache-2.0

using System.Collections.Frozen;
using static Raft.Server.Calls.Methods.Access;
using static Raft.Server.Calls.Methods.CheckTime;
using static Raft.Server.Calls.Methods.MethodKind;
using static Raft.Server.Calls.Methods.MethodTraits;
using static Raft.Server.Calls.Methods.SessionUse;

namespace Raft.Server.Calls.Methods;

/// <summary>The policy of each method. It applies alike to gRPC, the fast path and the JSON gateway.</summary>
internal static class MethodTable
{
    private const MethodKind Admin = MethodKind.Administration;

    private static readonly MethodPolicy Reflection =
        new("ServerReflectionInfo", Read, Anyone, OnArrival, Ignored, OnLearner | WhileStarting | Lasting | EndsAtStop);

    public static IReadOnlyList<MethodPolicy> All { get; } =
    [
        .. Service(
            "etcdserverpb.KV",
            new("Range", Read, User, Later, Accepted, SerializableOnLearner | NotOnStandby),
            new("RangeStream", Read, User, Later, Accepted, SerializableOnLearner | NotOnStandby),
            new("Put", Write, User, Later, Stamped, NotOnStandby),
            new("DeleteRange", Write, User, Later, Stamped, NotOnStandby),
            new("Txn", Write, User, Later, Stamped, NotOnStandby),
            new("Compact", Admin, Root, Later, Stamped)),
        .. Service("etcdserverpb.Watch", new MethodPolicy("Watch", Read, User, Later, Refused, Lasting | Prepaid | EndsAtStop)),
        .. Service(
            "etcdserverpb.Lease",
            new("LeaseGrant", Write, User, Later, Stamped, NotOnStandby),
            new("LeaseRevoke", Write, User, Later, Stamped, NotOnStandby),
            new("LeaseKeepAlive", Read, User, Later, Refused, WhileStarting | NotOnStandby | Prepaid | EndsAtStop),
            new("LeaseTimeToLive", Read, User, OnArrival, Accepted),
            new("LeaseLeases", Read, User, Later, Accepted)),
        .. Service(
            "etcdserverpb.Cluster",
            new("MemberList", Read, User, Later, Accepted),
            new("MemberAdd", Admin, Root, Later, Refused),
            new("MemberRemove", Admin, Root, OnArrival, Refused),
            new("MemberUpdate", Admin, Root, OnArrival, Refused),
            new("MemberPromote", Admin, Root, OnArrival, Refused)),
        .. Service(
            "etcdserverpb.Maintenance",
            new("Status", Read, Anyone, OnArrival, Accepted, OnLearner | WhileStarting),
            new("Alarm", Admin, Root, Later, Stamped),
            new("Defragment", Admin, Root, OnArrival, Refused, FreesSpace),
            new("Hash", Read, Root, OnArrival, Accepted),
            new("HashKV", Read, Root, OnArrival, Accepted),
            new("Snapshot", Admin, Root, OnArrival, Accepted, OnLearner | Lasting | EndsAtStop),
            new("MoveLeader", Admin, Root, OnArrival, Refused),
            new("Downgrade", Admin, Root, OnArrival, Stamped)),
        .. Service(
            "etcdserverpb.Auth",
            new("AuthEnable", Admin, Root, Later, Stamped),
            new("AuthDisable", Admin, Root, Later, Stamped),
            new("AuthStatus", Read, Anyone, Later, Accepted),
            new("Authenticate", Write, Anyone, Later, Accepted),
            new("UserAdd", Admin, Root, AfterBarrier, Stamped),
            new("UserGet", Read, User, Later, Accepted),
            new("UserList", Read, Root, AfterBarrier, Accepted),
            new("UserDelete", Admin, Root, Later, Stamped),
            new("UserChangePassword", Admin, Root, AfterBarrier, Stamped),
            new("UserGrantRole", Admin, Root, Later, Stamped),
            new("UserRevokeRole", Admin, Root, Later, Stamped),
            new("RoleAdd", Admin, Root, Later, Stamped),
            new("RoleGet", Read, User, Later, Accepted),
            new("RoleList", Read, Root, AfterBarrier, Accepted),
            new("RoleDelete", Admin, Root, Later, Stamped),
            new("RoleGrantPermission", Admin, Root, Later, Stamped),
            new("RoleRevokePermission", Admin, Root, Later, Stamped)),
        .. Service(
            "v3lockpb.Lock",
            new("Lock", Write, User, Later, Refused, NotOnStandby | Lasting),
            new("Unlock", Write, User, Later, Refused, NotOnStandby)),
        .. Service(
            "v3electionpb.Election",
            new("Campaign", Write, User, Later, Refused, NotOnStandby | Lasting),
            new("Proclaim", Write, User, Later, Refused, NotOnStandby),
            new("Leader", Read, User, Later, Refused, NotOnStandby),
            new("Observe", Read, User, Later, Refused, Lasting | EndsAtStop),
            new("Resign", Write, User, Later, Refused, NotOnStandby)),
        .. Service(
            "raft.v1.Sessions",
            new("Open", Write, User, Later, Refused, NotOnStandby),
            new("KeepAlive", Write, User, Later, Refused),
            new("Close", Write, User, Later, Refused)),
        .. Service(
            "raft.v1.Tenants",
            new("Usage", Read, User, Later, Refused),
            new("Load", Read, Root, OnArrival, Refused),
            new("SetQuota", Admin, Root, OnArrival, Refused),
            new("ListQuotas", Read, Root, AfterBarrier, Refused)),
        .. Service(
            "raft.v1.Revisions",
            new("ListChanges", Read, User, Later, Refused),
            new("Locate", Read, Root, AfterBarrier, Refused)),
        .. Service(
            "raft.v1.Standby",
            new("Status", Read, Root, AfterBarrier, Refused),
            new("Change", Admin, Root, OnArrival, Refused),
            new("ReadPasswords", Admin, Root, AfterBarrier, Refused)),
        .. Service(
            "raft.v1.Archive",
            new("Snapshot", Admin, Root, AfterBarrier, Refused, Lasting | EndsAtStop),
            new("Position", Read, Root, AfterBarrier, Refused),
            new("ReadAccess", Admin, Root, AfterBarrier, Refused),
            new("Follow", Admin, Root, AfterBarrier, Refused, Lasting | EndsAtStop)),
        .. Service("raft.v1.Migration", new MethodPolicy("RaiseRevision", Admin, Root, Later, Refused, NotOnStandby)),
        .. Service("raft.v1.Passwords", new MethodPolicy("Ensure", Admin, Root, AfterBarrier, Refused)),
        .. Service(
            "raft.v1.MemberStatus",
            new MethodPolicy("Watch", Read, Anyone, OnArrival, Accepted, OnLearner | WhileStarting | Lasting | EndsAtStop)),
        .. Service(
            "raft.v1.Bootstrap",
            new("Identity", Read, Peer, OnArrival, Accepted, OnLearner),
            new("Initialize", Admin, Peer, OnArrival, Refused, OnLearner),
            new("InitializeFrom", Admin, Peer, OnArrival, Refused, OnLearner),
            new("Drain", Admin, Peer, OnArrival, Refused, OnLearner),
            new("RaiseClusterVersion", Admin, Peer, OnArrival, Refused, OnLearner),
            new("ForceNewCluster", Admin, Peer, OnArrival, Refused, OnLearner)),
        .. Service(
            "grpc.health.v1.Health",
            new("Check", Read, Anyone, OnArrival, Ignored, OnLearner | WhileStarting),
            new("Watch", Read, Anyone, OnArrival, Ignored, OnLearner | WhileStarting | Lasting | EndsAtStop)),
        .. Service("grpc.reflection.v1.ServerReflection", Reflection),
        .. Service("grpc.reflection.v1alpha.ServerReflection", Reflection),
    ];

    private static FrozenDictionary<(string, string), MethodPolicy> ByName { get; } =
        All.ToFrozenDictionary(static policy => (policy.Service, policy.Name));

    /// <exception cref="InvalidOperationException">The method has no row. The server then does not start.</exception>
    public static MethodPolicy Get(string service, string name) =>
        ByName.GetValueOrDefault((service, name))
        ?? throw new InvalidOperationException($"The method {service}/{name} has no row in the {nameof(MethodTable)}.");

    private static IEnumerable<MethodPolicy> Service(string name, params MethodPolicy[] methods) =>
        methods.Select(method => method with { Service = name, ShortName = $"{name.Split('.')[^1]}/{method.Name}" });
}
