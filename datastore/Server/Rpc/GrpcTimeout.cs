// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;

namespace Raft.Server.Rpc;

/// <summary>The <c>grpc-timeout</c> header, in which a client sends the time until its deadline.</summary>
internal static class GrpcTimeout
{
    public static readonly Status Exceeded = new(StatusCode.DeadlineExceeded, "Deadline Exceeded");

    /// <summary>The client must notice its deadline first (see <see cref="UnaryFastPath{TRequest, TResponse}"/>).</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Ends a wait when the client cancels the call, or its timeout passes. <see cref="HttpContext.RequestAborted"/> alone is not enough,
    /// because the server no longer signals it once it has answered that the deadline has passed.
    /// </summary>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    /// <exception cref="RpcException">The timeout has passed.</exception>
    public static async ValueTask<T> WaitAsync<T>(HttpContext context, Func<CancellationToken, ValueTask<T>> wait)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        if (Parse(context.Request.Headers.GrpcTimeout.ToString()) is { TotalMilliseconds: < int.MaxValue } timeout)
        {
            ended.CancelAfter(timeout + Margin);
        }

        try
        {
            return await wait(ended.Token);
        }
        catch (OperationCanceledException) when (!context.RequestAborted.IsCancellationRequested)
        {
            throw new RpcException(Exceeded);
        }
    }

    /// <summary>
    /// Whether the deadline had passed when the client sent the call, as in a retry after a timeout. gRPC for ASP.NET Core would run such
    /// a call without any deadline.
    /// </summary>
    public static bool HasExpired(IHeaderDictionary headers) => headers.GrpcTimeout is [{ } text] && Parse(text) == TimeSpan.Zero;

    /// <summary>Parses a value such as <c>300m</c> for 300 milliseconds. Returns null if it is invalid or out of range.</summary>
    public static TimeSpan? Parse(string text)
    {
        if (text.Length < 2 || !int.TryParse(text.AsSpan(..^1), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
        {
            return null;
        }

        return text[^1] switch
        {
            'H' when number < TimeSpan.MaxValue.TotalHours => TimeSpan.FromHours(number),
            'M' => TimeSpan.FromMinutes(number),
            'S' => TimeSpan.FromSeconds(number),
            'm' => TimeSpan.FromMilliseconds(number),
            'u' => TimeSpan.FromMicroseconds(number),
            'n' => TimeSpan.FromTicks(number / TimeSpan.NanosecondsPerTick),
            _ => null,
        };
    }
}
