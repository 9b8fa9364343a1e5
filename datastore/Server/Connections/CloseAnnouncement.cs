// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Raft.Server.Connections;

/// <summary>
/// Closes an HTTP/2 connection in two steps (RFC 9113, section 6.8). It first sends a GOAWAY that refuses no call, and tells Kestrel to
/// close only once the calls in flight have arrived. Kestrel alone would refuse them, and gRPC's C core can then hang.
/// </summary>
/// <remarks>Tested by <c>StopTests.A_write_that_crosses_the_announcement_of_a_stop_is_served</c>.</remarks>
internal sealed class CloseAnnouncement(IConnectionLifetimeNotificationFeature connection) : IConnectionLifetimeNotificationFeature
{
    /// <summary>The time for the last calls to arrive. A client without an open call closes the connection sooner.</summary>
    public static readonly TimeSpan Notice = TimeSpan.FromSeconds(1);

    /// <summary>A GOAWAY frame with the highest possible stream ID, and without an error.</summary>
    private static readonly byte[] GoAway = [0, 0, 8, 7, 0, 0, 0, 0, 0, 0x7f, 0xff, 0xff, 0xff, 0, 0, 0, 0];

    /// <summary>Canceled when the notice has ended.</summary>
    public CancellationToken ConnectionClosedRequested { get; set; }

    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var lifetime = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
        var transport = connection.Transport;
        var output = new SharedOutput(transport, connection.Features.Get<ISslStreamFeature>()?.SslStream);
        using var noticeEnded = new CancellationTokenSource();
        connection.Transport = output;
        connection.Features.Set<IConnectionLifetimeNotificationFeature>(
            new CloseAnnouncement(lifetime) { ConnectionClosedRequested = noticeEnded.Token });
        try
        {
            using var registration = lifetime.ConnectionClosedRequested.Register(Announce);
            await next(connection);
        }
        finally
        {
            connection.Features.Set(lifetime);
            await output.EndAsync();
        }

        void Announce()
        {
            output.Insert(GoAway);
            noticeEnded.CancelAfter(Notice);
        }
    }

    public void RequestClose() => connection.RequestClose();
}
