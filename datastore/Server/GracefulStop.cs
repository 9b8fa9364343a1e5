// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Connections;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;
using Raft.Server.Limits.Connections;
using Raft.Server.Options;
using Raft.Transport;

namespace Raft.Server;

/// <summary>The steps between the signal to stop and the end of the web server. Clients move away before any call is refused.</summary>
internal sealed class GracefulStop(
    MemberHost host, ConnectionLimiter ports, ClientRedirection clients, StopSignals signals, PeerEndpoint peers,
    SilentConnections silent, ServerOptions options, TimeProvider time)
{
    public async Task RunAsync(IHost server)
    {
        if (host.Failure is null && host.Running is { } member)
        {
            // The readiness checks now fail, but a Service or a load balancer sends new clients until it has noticed that.
            if (member.Start.HasCaughtUp && member.Node.Status.Consensus.Configuration.Voters.Count > 1)
                await Task.Delay(options.ShutdownDelay, time);

            // The ports close first, so that no client returns to this member.
            await ports.CloseClientPortsAsync();
            var leaving = clients.RedirectAllAsync(CancellationToken.None);

            // Grpc.Net.Client keeps sending calls to a member for as long as a stream holds a connection open.
            signals.Announce();
            await leaving;
            await member.PrepareShutdownAsync(options.ShutdownTimeout / 2);
        }

        signals.Announce();
        signals.Close();
        peers.Close();
        silent.ResetAll();

        // Kestrel notices at its next heartbeat that a silent client has no calls left, and its own stop ends that heartbeat.
        using var timeout = new CancellationTokenSource(options.ShutdownTimeout, time);
        await clients.CloseAllAsync(timeout.Token);
        await server.StopAsync(timeout.Token);
    }
}
