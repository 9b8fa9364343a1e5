// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Rpc;

/// <summary>
/// Reads call metadata directly from the HTTP headers. Accessing <c>ServerCallContext.RequestHeaders</c> would copy all headers, which
/// costs more than reading a key from the store.
/// </summary>
internal static class RequestMetadata
{
    /// <summary>Returns the value of a metadata key, or null if the client has not sent it.</summary>
    public static string? FindMetadata(this HttpContext context, string name) =>
        context.Request.Headers.TryGetValue(name, out var value) ? value.ToString() : null;

    /// <summary>Returns the API version that etcd's Go client announces, such as 3.6, or null.</summary>
    public static string? FindClientVersion(this HttpContext context) => context.FindMetadata("client-api-version");

    /// <summary>
    /// Whether the client sent <c>hasleader: true</c>, which makes requests fail instead of waiting when there is no leader. As in etcd,
    /// only the first value is used if the client sends several.
    /// </summary>
    public static bool RequiresLeader(this HttpContext context) =>
        context.Request.Headers.TryGetValue("hasleader", out var values) && values is ["true", ..];
}
