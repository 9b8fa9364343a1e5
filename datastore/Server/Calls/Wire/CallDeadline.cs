// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Globalization;
using Grpc.Core;
using Raft.Node.Ports;

namespace Raft.Server.Calls.Wire;

/// <summary>
/// The end of a client's wait for a call: the <c>grpc-timeout</c> header, counted from the call's arrival, or a cancellation.
/// <see cref="HttpContext.RequestAborted"/> alone is not enough, because the server no longer signals it once it has answered that the
/// deadline has passed.
/// </summary>
/// <remarks>Tested by <c>GrpcHeaderTests</c> and <c>ExpiredCallTests.A_deadline_ends_a_watch_only_after_its_current_message</c>.</remarks>
internal sealed class CallDeadline : ICaller
{
    public static readonly Status Exceeded = new(StatusCode.DeadlineExceeded, "Deadline Exceeded");

    /// <summary>
    /// The client must notice its deadline first: etcd's Go client resends a write that gets DEADLINE_EXCEEDED any earlier. The margin
    /// covers a client whose clock runs slower. gRPC for ASP.NET Core adds a similar one.
    /// </summary>
    public static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(10);

    private readonly long _arrived = Stopwatch.GetTimestamp();
    private readonly CancellationToken _aborted;

    public CallDeadline(HttpContext context)
    {
        _aborted = context.RequestAborted;
        Timeout = context.Request.Headers.GrpcTimeout is [{ } text] && Parse(text) is { TotalMilliseconds: < int.MaxValue / 2 } timeout
            ? timeout
            : null;
    }

    /// <summary>Null if the client has sent no timeout, or one that is invalid or too long for a timer.</summary>
    public TimeSpan? Timeout { get; }

    public TimeSpan? Remaining => Timeout - Stopwatch.GetElapsedTime(_arrived);

    public bool HasLeft => _aborted.IsCancellationRequested || Remaining <= TimeSpan.Zero;

    /// <summary>Whether the call's further writes clean up after a client that has left. They neither wait nor are dropped.</summary>
    public bool IsCleaningUp { get; set; }

    /// <summary>
    /// Middleware for a method that writes its response itself, and enforces its own deadline. gRPC for ASP.NET Core would complete the
    /// response from a timer, possibly during a write. The call's deadline has started by then.
    /// </summary>
    public static Task HideFromGrpcAsync(HttpContext context, RequestDelegate next)
    {
        context.Request.Headers.GrpcTimeout = default;
        return next(context);
    }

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

    /// <summary>Cancels a source once the deadline and its margin have passed.</summary>
    public void CancelAtEnd(CancellationTokenSource source)
    {
        if (Remaining + Margin is { } remaining)
        {
            source.CancelAfter(remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero);
        }
    }

    /// <summary>Runs a wait that ends when the client leaves, or when another token is canceled.</summary>
    /// <exception cref="OperationCanceledException">The client has canceled the call, or the other token was canceled.</exception>
    /// <exception cref="RpcException">The deadline has passed.</exception>
    public async ValueTask<T> WaitAsync<T>(Func<CancellationToken, ValueTask<T>> wait, CancellationToken other = default)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(_aborted, other);
        CancelAtEnd(ended);
        try
        {
            return await wait(ended.Token);
        }
        catch (OperationCanceledException) when (!_aborted.IsCancellationRequested && !other.IsCancellationRequested)
        {
            throw new RpcException(Exceeded);
        }
    }
}
