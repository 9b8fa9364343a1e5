// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Raft.Server.Connections;

/// <summary>
/// Postpones the requested close of a connection that has just been opened or used, because its next request may be in flight. HTTP/1
/// can announce a close only in a response, so that request is served, and its response is the last. Thread-safe.
/// </summary>
/// <remarks>Tested by <c>LastCallTests.A_json_client_that_reuses_its_connection_is_told_to_leave_in_a_response</c>.</remarks>
internal sealed class ReuseNotice(IConnectionLifetimeNotificationFeature connection, TimeProvider time)
    : IConnectionLifetimeNotificationFeature
{
    private readonly IConnectionLifetimeNotificationFeature _connection = connection;
    private long _usedAt = time.GetTimestamp();

    /// <summary>Canceled when the notice has ended.</summary>
    public CancellationToken ConnectionClosedRequested { get; set; }

    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next, TimeProvider time)
    {
        var lifetime = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
        using var ended = new CancellationTokenSource(Timeout.InfiniteTimeSpan, time);
        var notice = new ReuseNotice(lifetime, time) { ConnectionClosedRequested = ended.Token };
        connection.Features.Set<IConnectionLifetimeNotificationFeature>(notice);
        try
        {
            using var registration = lifetime.ConnectionClosedRequested.Register(() => ended.CancelAfter(notice.GetRemainingTime()));
            await next(connection);
        }
        finally
        {
            connection.Features.Set(lifetime);
        }
    }

    /// <summary>Call this for a connection with HTTP/2, which has a <see cref="CloseAnnouncement"/> instead.</summary>
    public static void Remove(ConnectionContext connection)
    {
        if (connection.Features.Get<IConnectionLifetimeNotificationFeature>() is ReuseNotice notice)
            connection.Features.Set(notice._connection);
    }

    /// <summary>Makes the response to a request announce a requested close, or else count as a use of the connection.</summary>
    public static void Observe(HttpContext context)
    {
        if (context.Features.Get<IConnectionLifetimeNotificationFeature>() is ReuseNotice notice)
            context.Response.OnStarting(() => notice.OnResponseAsync(context.Response));
    }

    public void RequestClose() => _connection.RequestClose();

    private Task OnResponseAsync(HttpResponse response)
    {
        Interlocked.Exchange(ref _usedAt, time.GetTimestamp());
        if (_connection.ConnectionClosedRequested.IsCancellationRequested)
            response.Headers.Connection = "close";
        return Task.CompletedTask;
    }

    private TimeSpan GetRemainingTime()
    {
        var remaining = CloseAnnouncement.Notice - time.GetElapsedTime(Volatile.Read(ref _usedAt));
        return remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero;
    }
}
