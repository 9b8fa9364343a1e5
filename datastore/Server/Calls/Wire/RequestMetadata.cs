// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Calls.Wire;

/// <summary>
/// Reads call metadata directly from the HTTP headers. Accessing <c>ServerCallContext.RequestHeaders</c> would copy all headers, which
/// costs more than reading a key from the store.
/// </summary>
internal static class RequestMetadata
{
    /// <summary>
    /// Returns the value of a metadata key, or null if the client has not sent it. As in etcd, the first of several values counts: with
    /// TLS, python-etcd3 sends its token twice.
    /// </summary>
    public static string? FindMetadata(this HttpContext context, string name) =>
        context.Request.Headers.TryGetValue(name, out var values) && values is [var first, ..] ? first : null;

    /// <summary>Returns the API version that etcd's Go client announces, such as 3.6, or null.</summary>
    public static string? FindClientVersion(this HttpContext context) => context.FindMetadata("client-api-version");

    /// <summary>Whether the client sent <c>hasleader: true</c>, so that its requests fail instead of waiting for a leader.</summary>
    public static bool RequiresLeader(this HttpContext context) => context.FindMetadata("hasleader") == "true";
}
