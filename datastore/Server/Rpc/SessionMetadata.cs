// SPDX-License-Identifier: Apache-2.0

using System.Collections.Frozen;
using System.Globalization;
using Grpc.Core;
using Raft.Protocol.V1;

namespace Raft.Server.Rpc;

/// <summary>
/// Reads the gRPC metadata that associates a request with a client session (see <c>docs/reference/client-sessions.md</c>). Supported writes
/// are stamped with the session, and reads are accepted because they are always safe to retry. Any other request with this metadata is
/// rejected, so that the exactly-once guarantee is never silently dropped.
/// </summary>
internal static class SessionMetadata
{
    private const string Session = "raft-session";
    private const string Sequence = "raft-sequence";
    private const string Acknowledged = "raft-acknowledged";

    /// <summary>Methods that propose exactly one command. Their services add the session stamp to that command.</summary>
    private static readonly FrozenSet<string> Stamped = Methods(
        ("etcdserverpb.KV", "Put DeleteRange Txn Compact"),
        ("etcdserverpb.Lease", "LeaseGrant LeaseRevoke"),
        ("etcdserverpb.Maintenance", "Alarm Downgrade"),
        ("etcdserverpb.Auth", "AuthEnable AuthDisable UserAdd UserDelete UserChangePassword UserGrantRole UserRevokeRole "
            + "RoleAdd RoleDelete RoleGrantPermission RoleRevokePermission"));

    /// <summary>Methods that are safe to retry without a session.</summary>
    private static readonly FrozenSet<string> Reads = Methods(
        ("etcdserverpb.KV", "Range RangeStream"),
        ("etcdserverpb.Lease", "LeaseTimeToLive LeaseLeases"),
        ("etcdserverpb.Cluster", "MemberList"),
        ("etcdserverpb.Maintenance", "Status Hash HashKV Snapshot"),
        ("etcdserverpb.Auth", "AuthStatus Authenticate UserGet UserList RoleGet RoleList"),
        ("raft.v1.Bootstrap", "Identity"),
        ("raft.v1.MemberStatus", "Watch"));

    /// <summary>Validates the session metadata. Must be called before each request.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the metadata is invalid, or the method does not support sessions.</exception>
    public static void Check(HttpContext context)
    {
        if (!IsSent(context.Request.Headers))
        {
            return;
        }

        // Exempt gRPC's built-in services, such as health and reflection, because clients attach their metadata to every call.
        var path = context.Request.Path.Value!;
        if (path.StartsWith("/grpc.", StringComparison.Ordinal))
        {
            return;
        }

        if (!Stamped.Contains(path) && !Reads.Contains(path))
        {
            throw Invalid(
                $"{path[1..]} does not support sessions; omit {Session}, {Sequence} and {Acknowledged}. "
                + "Supported methods: "
                + string.Join(
                    ", ", Stamped.Select(static method => method[(method.LastIndexOf('/') + 1)..]).Order(StringComparer.Ordinal)));
        }

        Stamp(context);
    }

    /// <summary>Returns the session stamp for the request's command, or null if the client does not use a session.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the metadata is invalid.</exception>
    public static SessionStamp? Stamp(HttpContext context)
    {
        var session = Number(context, Session, smallest: 1);
        var sequence = Number(context, Sequence, smallest: 1);
        var acknowledged = Number(context, Acknowledged, smallest: 0);
        return (session, sequence) switch
        {
            (null, null) when acknowledged is null => null,
            (null, _) => throw Invalid($"{Session} is missing: send the ID that raft.v1.Sessions/Open returned, or omit all three keys"),
            (_, null) => throw Invalid(
                $"{Sequence} is missing: number the requests of the session from 1; a retry has the number of the first attempt"),
            _ when acknowledged >= sequence => throw Invalid(
                $"{Acknowledged} must be less than {Sequence}: it confirms the responses up to this number"),
            _ => new SessionStamp { Session = session.Value, Sequence = sequence.Value, Acknowledged = acknowledged ?? 0 },
        };
    }

    private static bool IsSent(IHeaderDictionary headers) =>
        headers.ContainsKey(Session) || headers.ContainsKey(Sequence) || headers.ContainsKey(Acknowledged);

    private static ulong? Number(HttpContext context, string name, ulong smallest)
    {
        if (context.FindMetadata(name) is not { } text)
        {
            return null;
        }

        // Check the digits explicitly, because TryParse ignores trailing null characters.
        return !text.AsSpan().ContainsAnyExceptInRange('0', '9')
            && ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= smallest
            ? number
            : throw Invalid($"{name} must be sent once, as a decimal number from {smallest} to {ulong.MaxValue}");
    }

    private static FrozenSet<string> Methods(params (string Service, string Names)[] methods) =>
        methods.SelectMany(static service => service.Names.Split(' ').Select(name => $"/{service.Service}/{name}"))
            .ToFrozenSet(StringComparer.Ordinal);

    private static RpcException Invalid(string text) => new(new Status(StatusCode.InvalidArgument, "raftserver: " + text));
}
