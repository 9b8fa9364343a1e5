// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;

namespace Raft.Processes;

/// <summary>
/// Allocates ports for test servers. The ports are below the ephemeral range, so an outgoing connection cannot take a port before the
/// server listens on it.
/// </summary>
public static class FreePort
{
    private const int First = 10_000;
    private const int Blocks = 200;
    private const int BlockSize = 100;

    /// <summary>The block with ports of <c>make run</c>.</summary>
    private const int LocalRunBlock = 22_300;

    /// <summary>A process owns a block of TCP ports while it has bound the UDP port at its start.</summary>
    private static readonly List<Socket> Claims = [];

    private static int _next;

    /// <summary>Returns a free port. No other call in a running process returns the same port.</summary>
    public static int Take()
    {
        lock (Claims)
        {
            while (true)
            {
                if (_next % BlockSize == 0)
                    _next = ClaimBlock();
                using var probe = TryBind(SocketType.Stream, _next++);
                if (probe is not null)
                    return _next - 1;
            }
        }
    }

    private static int ClaimBlock()
    {
        foreach (var start in Enumerable.Range(0, Blocks).Shuffle().Select(block => First + (block * BlockSize)).Except([LocalRunBlock]))
        {
            if (TryBind(SocketType.Dgram, start) is not { } claim)
                continue;
            Claims.Add(claim);
            return start;
        }

        throw new InvalidOperationException("The running tests have used up all ports.");
    }

    private static Socket? TryBind(SocketType type, int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, type == SocketType.Stream ? ProtocolType.Tcp : ProtocolType.Udp);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            socket.Dispose();
            return null;
        }
    }
}
