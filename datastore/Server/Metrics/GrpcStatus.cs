// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;

namespace Raft.Server.Metrics;

/// <summary>Reads the result of a gRPC call from its HTTP response.</summary>
internal static class GrpcStatus
{
    /// <summary>The size of the gRPC message prefix (compression flag and length), in bytes.</summary>
    private const int PrefixBytes = 5;

    /// <summary>
    /// Returns the status code that the client receives. The code is in the trailers, or in the headers if the response has no message.
    /// </summary>
    public static StatusCode Of(HttpContext context)
    {
        var response = context.Response;
        var status = response.HasStarted ? context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers.GrpcStatus : null;
        if (status is not { Count: > 0 })
        {
            status = response.Headers.GrpcStatus;
        }

        return int.TryParse(status.Value.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var code)
            && code is >= (int)StatusCode.OK and <= (int)StatusCode.Unauthenticated
                ? (StatusCode)code
                : StatusCode.Unknown;
    }

    /// <summary>
    /// Whether the client aborted the call because its deadline expired. An expired call looks the same as a canceled call, so only the
    /// duration distinguishes them. The duration can be slightly shorter than the timeout because of network latency.
    /// </summary>
    public static bool HasExpired(HttpContext context, TimeSpan duration) =>
        ParseTimeout(context.Request.Headers.GrpcTimeout.ToString()) is { } timeout && duration >= timeout * 0.9;

    /// <summary>Parses a <c>grpc-timeout</c> header value, such as <c>300m</c> for 300 milliseconds.</summary>
    private static TimeSpan? ParseTimeout(string text)
    {
        if (text.Length < 2 || !int.TryParse(text.AsSpan(..^1), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        return text[^1] switch
        {
            'H' => TimeSpan.FromHours(number),
            'M' => TimeSpan.FromMinutes(number),
            'S' => TimeSpan.FromSeconds(number),
            'm' => TimeSpan.FromMilliseconds(number),
            'u' => TimeSpan.FromMicroseconds(number),
            'n' => TimeSpan.FromTicks(number / TimeSpan.NanosecondsPerTick),
            _ => null,
        };
    }

    /// <summary>Returns the size of a unary response message, which gRPC leaves in the output buffer.</summary>
    public static long UnsentMessageBytes(HttpContext context) =>
        context.Response.BodyWriter is { CanGetUnflushedBytes: true, UnflushedBytes: > PrefixBytes and var bytes }
            ? bytes - PrefixBytes
            : 0;
}
