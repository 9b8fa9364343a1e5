// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Connections;
using Raft.Server.Connections.Accepting;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Limits;
using Raft.Server.Settings;
using Raft.Transport;

namespace Raft.Server.Lifecycle.Stopping;

/// <summary>
/// The steps between the signal to stop and the end of the web server. The member serves every call that has arrived, because libraries
/// repeat only some refused calls: gRPC's C core those above a GOAWAY's ID, and Go those of up to 256 KiB.
/// </summary>
/// <remarks>Tested by <c>StopTests</c>, <c>EveryMethodStopTests</c> and <c>LastCallTests</c>.</remarks>
internal sealed class GracefulStop(
    MemberHost host, ListenSockets sockets, ConnectionLimiter ports, AcceptedConnections clients, StopSignals signals,
    StopProgress progress, PeerEndpoint peers, SilentConnections silent, ServerOptions options, TimeProvider time)
{
    /// <summary>The time after the shutdown timeout in which clients can still receive the errors of their calls.</summary>
    private static readonly TimeSpan ErrorDeliveryTime = TimeSpan.FromSeconds(2);

    public async Task RunAsync(IHost server)
    {
        var member = host.Failure is null ? host.Running : null;
        if (member is { Start.HasCaughtUp: true, Node.Status.Consensus.Configuration.Voters.Count: > 1 })
        {
            // The readiness checks now fail, but a Service or a load balancer sends new clients until it has noticed that.
            progress.Step = "waiting for the shutdown delay";
            await Task.Delay(options.ShutdownDelay, time);
        }

        using var timeout = new CancellationTokenSource(options.ShutdownTimeout, time);
        using var end = new CancellationTokenSource(options.ShutdownTimeout + ErrorDeliveryTime, time);
        if (member is not null)
            await ServeLastCallsAsync(member, timeout.Token);

        progress.Step = "ending the remaining calls";
        await signals.CloseAsync();
        peers.Close();
        silent.ResetAll();

        progress.Step = "closing the connections";
        clients.ResetAllSoon();
        await server.StopAsync(end.Token);
    }

    private async Task ServeLastCallsAsync(RunningMember member, CancellationToken timeout)
    {
        // The ports close first, so that no client returns to this member.
        progress.Step = "closing the client ports";
        await sockets.WaitForEmptyBacklogsAsync();
        await ports.CloseClientPortsAsync(timeout);

        progress.Step = "announcing the stop";
        var notice = clients.RedirectAllAsync(CancellationToken.None);
        clients.StartMeasuringSilence();

        // Grpc.Net.Client keeps sending calls to a member for as long as a stream holds a connection open.
        await signals.AnnounceAsync();
        await notice;

        // This does not wait for long calls, because a supervisor may kill the process before they end.
        progress.Step = "transferring the leadership";
        await member.ResignAsync(options.ShutdownTimeout / 2);

        progress.Step = "serving the last calls";
        await clients.WaitForLastCallsAsync(timeout);

        progress.Step = "waiting for the requests of the other members";
        await member.DrainAsync(timeout);
    }
}
