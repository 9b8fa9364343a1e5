// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Raft.Server.Connections;

/// <summary>Resets a connection whose other kernel has stopped responding, so that a vanished client does not keep its capacity.</summary>
/// <remarks>
/// A ping needs the client's process, which may be paused for minutes. <c>TCP_USER_TIMEOUT</c> would also end a paused client once its
/// window is full. On an idle connection, a ping or TCP keep-alive gives the other kernel something to respond to.
/// </remarks>
internal sealed class DeadClientDetector(TimeSpan timeout)
{
    /// <summary>Each sample is a system call on Kestrel's heartbeat thread, which serves all connections.</summary>
    private const int SamplesPerTimeout = 4;

    private TimeSpan? _awaitingSince;

    /// <summary>Call this before any middleware wraps the connection. It has no effect on Unix sockets, or outside Linux.</summary>
    /// <param name="timeout">Zero disables the detection.</param>
    public static void Use(ListenOptions listen, TimeSpan timeout)
    {
        if (OperatingSystem.IsLinux() && listen.EndPoint is IPEndPoint && timeout > TimeSpan.Zero)
        {
            listen.Use(next => connection =>
            {
                Watch(connection, timeout);
                return next(connection);
            });
        }
    }

    /// <summary>Records a sample, and returns whether the client has responded to nothing for the whole timeout.</summary>
    public bool IsDead(TcpState state, TimeSpan now)
    {
        if (now - _awaitingSince is not { } waited || state.SinceAcknowledged < waited || !state.AwaitsResponse)
        {
            _awaitingSince = state.AwaitsResponse ? now : null;
            return false;
        }

        // The backoff can exceed the timeout, and one lost packet must not end the connection.
        var hasRetried = state.Probes > 1 || state.SinceSent < waited;
        return waited >= timeout && hasRetried;
    }

    private static void Watch(ConnectionContext connection, TimeSpan timeout)
    {
        var socket = connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
        var (detector, interval) = (new DeadClientDetector(timeout), timeout / SamplesPerTimeout);
        var due = Now() + interval;
        var limitsBackoff = TcpState.CanLimitBackoff;
        connection.Features.GetRequiredFeature<IConnectionHeartbeatFeature>().OnHeartbeat(_ => Sample(), connection);

        void Sample()
        {
            var now = Now();
            if (now < due)
                return;

            due = now + interval;
            try
            {
                // Otherwise, a machine that dies long after its window has filled is not probed for minutes.
                if (limitsBackoff)
                    TcpState.LimitBackoff(socket, interval);
                limitsBackoff = false;

                if (detector.IsDead(TcpState.Read(socket), now))
                    connection.Abort(new("The client's machine has stopped responding."));
            }
            catch (Exception error) when (error is ObjectDisposedException or SocketException)
            {
                // The connection is closing. An exception would end this heartbeat for all other connections.
            }
        }

        static TimeSpan Now() => TimeSpan.FromMilliseconds(Environment.TickCount64);
    }
}
