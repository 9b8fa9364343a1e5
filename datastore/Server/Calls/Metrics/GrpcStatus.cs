// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Calls.Metrics;

/// <summary>Reads the result of a gRPC call from its HTTP response.</summary>
internal static class GrpcStatus
{
    /// <summary>Returns the status code that the client receives.</summary>
    public static StatusCode Of(HttpContext context) =>
        int.TryParse(FieldsOf(context).GrpcStatus.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var code)
        && code is >= (int)StatusCode.OK and <= (int)StatusCode.Unauthenticated
            ? (StatusCode)code
            : StatusCode.Unknown;

    public static string MessageOf(HttpContext context) => Uri.UnescapeDataString(FieldsOf(context).GrpcMessage.ToString());

    /// <summary>
    /// Whether the client aborted the call because its deadline expired. An expired call looks the same as a canceled call, so only the
    /// duration distinguishes them. The duration can be slightly shorter than the timeout because of network latency.
    /// </summary>
    public static bool HasExpired(HttpContext context, TimeSpan duration) =>
        CallDeadline.Parse(context.Request.Headers.GrpcTimeout.ToString()) is { } timeout && duration >= timeout * 0.9;

    /// <summary>Returns the size of a unary response message, which gRPC leaves in the output buffer.</summary>
    public static long UnsentMessageBytes(HttpContext context) =>
        context.Response.BodyWriter is { CanGetUnflushedBytes: true, UnflushedBytes: > MessageFrame.PrefixBytes and var bytes }
            ? bytes - MessageFrame.PrefixBytes
            : 0;

    /// <summary>The status is in the trailers, or in the headers if the response has no message.</summary>
    public static IHeaderDictionary FieldsOf(HttpContext context) =>
        context.Response.HasStarted && context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers is { GrpcStatus.Count: > 0 } trailers
            ? trailers
            : context.Response.Headers;
}
