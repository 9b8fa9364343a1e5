// SPDX-License-Identifier: Apache-2.0

using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Connections;
using Raft.Server.Lifecycle.Starting;

namespace Raft.Server.Lifecycle;

/// <summary>
/// Withholds HTTP/2's SETTINGS while the member catches up after its start. Most gRPC libraries use a connection only after that frame, so
/// they send their calls to the other members, as with etcd. A client that sends a request anyway, such as the operator, is served.
/// </summary>
/// <remarks>Tested by <c>RestartTests.A_member_completes_a_handshake_only_once_it_has_caught_up_or_got_a_request</c>.</remarks>
internal sealed class HandshakeHold(MemberHost host) : IHandshakeHold
{
    /// <summary>The frames before a first request are far smaller. A client that sends more is left to Kestrel and its limits.</summary>
    private const int OpeningBytesMax = 4096;

    public async Task<bool> WaitAsync(ConnectionContext connection, UnsentResetFilter input)
    {
        if (host.Running?.Start is not { IsCatchingUp: true } start)
            return true;

        var closing = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>().ConnectionClosedRequested;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(host.Stopping, closing);
        var client = connection.Features.GetRequiredFeature<AcceptedConnection>();
        client.IsHeld = true;
        var reading = WaitForRequestAsync(input, ended.Token);
        await Task.WhenAny(reading, start.WaitForChangeAsync(StartPhase.CatchingUp, ended.Token));
        await ended.CancelAsync();
        if (!await reading || closing.IsCancellationRequested)
            return false;

        client.IsHeld = false;
        input.Rewind();
        return true;
    }

    /// <returns>False if the client has left.</returns>
    private static async Task<bool> WaitForRequestAsync(UnsentResetFilter input, CancellationToken cancellation)
    {
        try
        {
            while (true)
            {
                var read = await input.ReadAsync(cancellation);
                var bytes = read.Buffer.Length;
                input.AdvanceTo(read.Buffer.Start, read.Buffer.End);
                if (read.IsCompleted || input.HasSeenRequest || bytes > OpeningBytesMax)
                    return !read.IsCompleted;
            }
        }
        catch (Exception error) when (error is IOException or OperationCanceledException)
        {
            return cancellation.IsCancellationRequested;
        }
    }
}
