// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Raft.Protocol.V1;
using Raft.Server.Calls.Methods;

namespace Raft.Server.Calls.Wire;

/// <summary>
/// Reads the gRPC metadata that associates a request with a client session (see <c>docs/reference/client-sessions.md</c>).
/// </summary>
internal static class SessionMetadata
{
    private const string Session = "raft-session";
    private const string Sequence = "raft-sequence";
    private const string Acknowledged = "raft-acknowledged";

    /// <summary>Validates the session metadata. Returns the stamp for the call's command, or null if that gets none.</summary>
    /// <exception cref="RpcException">INVALID_ARGUMENT: the metadata is invalid, or the method does not support sessions.</exception>
    public static SessionStamp? Read(HttpContext context, MethodPolicy method)
    {
        if (method.Sessions == SessionUse.Ignored || !IsSent(context.Request.Headers))
        {
            return null;
        }

        if (method.Sessions == SessionUse.Refused)
        {
            var stamped = MethodTable.All.Where(static one => one.Sessions == SessionUse.Stamped).Select(static one => one.Name);
            throw Invalid(
                $"{method.Service}/{method.Name} does not support sessions; omit {Session}, {Sequence} and {Acknowledged}. "
                + $"Supported methods: {string.Join(", ", stamped.Order(StringComparer.Ordinal))}");
        }

        var stamp = Parse(context);
        return method.Sessions == SessionUse.Stamped ? stamp : null;
    }

    private static SessionStamp? Parse(HttpContext context)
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
        if (!context.Request.Headers.TryGetValue(name, out var values))
        {
            return null;
        }

        // Several values are joined with commas, and so are rejected.
        var text = values.ToString();

        // Check the digits explicitly, because TryParse ignores trailing null characters.
        return !text.AsSpan().ContainsAnyExceptInRange('0', '9')
            && ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= smallest
            ? number
            : throw Invalid($"{name} must be sent once, as a decimal number from {smallest} to {ulong.MaxValue}");
    }

    private static RpcException Invalid(string text) => new(new Status(StatusCode.InvalidArgument, "raftserver: " + text));
}
