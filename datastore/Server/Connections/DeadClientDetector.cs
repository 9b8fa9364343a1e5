// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Server.Connections;

/// <summary>
/// Watches one connection for a client whose kernel has stopped responding. It first offers the connection to the limits that need its
/// capacity, and resets it only much later: a reset during an outage is lost too, so a client that only listens would never learn of it.
/// </summary>
/// <remarks>
/// A ping needs the client's process, which may be paused for minutes. <c>TCP_USER_TIMEOUT</c> would also end a paused client once its
/// window is full. On an idle connection, a ping or TCP keep-alive gives the other kernel something to respond to.
/// </remarks>
internal sealed class DeadClientDetector(ConnectionContext connection, ServerOptions options, SilentConnections silent) : ISilentConnection
{
    /// <summary>Each sample is a system call on Kestrel's heartbeat thread, which serves all connections.</summary>
    private const int SamplesPerSilence = 4;

    private readonly Socket _socket = connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
    private readonly SilenceMeter _meter = new();
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TimeSpan _sampledAt = Now;

    /// <summary>Exists while the connection is marked as silent, and completes when that ends.</summary>
    private volatile TaskCompletionSource? _silence;

    public ConnectionAccount? Account { get; } = connection.Features.Get<ConnectionAccount>();

    public bool IsStillSilent => TcpState.TryRead(_socket)?.SinceAcknowledged >= options.SilentClientTime;

    public Task Ended => _ended.Task;

    private static TimeSpan Now => TimeSpan.FromMilliseconds(Environment.TickCount64);

    /// <summary>Call this before any middleware wraps the connection. It has no effect on Unix sockets, or outside Linux.</summary>
    public static void Use(ListenOptions listen, ServerOptions options, SilentConnections silent)
    {
        if (OperatingSystem.IsLinux() && listen.EndPoint is IPEndPoint && options.DeadClientTimeout > TimeSpan.Zero)
            listen.Use(next => connection => new DeadClientDetector(connection, options, silent).ServeAsync(next));
    }

    public void Reset()
    {
        connection.Abort(new("The client's machine has stopped responding."));
        _silence?.TrySetResult();
    }

    private async Task ServeAsync(ConnectionDelegate next)
    {
        connection.Features.GetRequiredFeature<IConnectionHeartbeatFeature>().OnHeartbeat(_ => Sample(), connection);
        try
        {
            await next(connection);
            await OutlastSilenceAsync();
        }
        finally
        {
            _ended.SetResult();
            silent.Unmark(this);
        }
    }

    /// <summary>
    /// Kestrel closes a connection without calls as idle, even if its last response, such as a lock, has not arrived. The kernel soon stops
    /// retransmitting on a socket that no process holds.
    /// </summary>
    private async Task OutlastSilenceAsync()
    {
        var stopping = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;
        if (_silence is { } silence)
            await silence.Task.WaitAsync(stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Sample()
    {
        var now = Now;
        if (now - _sampledAt < options.SilentClientTime / SamplesPerSilence)
            return;

        _sampledAt = now;
        var silence = TcpState.TryRead(_socket) is { } state ? _meter.Add(state, now) : TimeSpan.Zero;
        if (silence >= options.SilentClientTime)
        {
            _silence ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            silent.Mark(this);
        }
        else if (_silence is { } ended)
        {
            silent.Unmark(this);
            _silence = null;
            ended.TrySetResult();
        }

        if (silence >= options.DeadClientTimeout)
            silent.Close(this, neededBy: null);
    }
}
