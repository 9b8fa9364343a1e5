// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Raft.Server.Connections;

/// <summary>Linux's view of the acknowledgements on a connection (<c>struct tcp_info</c> in <c>linux/tcp.h</c>).</summary>
/// <param name="Probes">Consecutive probes without a response, of a full window or of an idle connection.</param>
/// <param name="Unacknowledged">Segments in flight.</param>
/// <param name="SinceSent">Time since data was sent or retransmitted. Probes carry no data.</param>
/// <param name="SinceAcknowledged">Time since the last acknowledgement, even if it only repeated an earlier one.</param>
internal readonly record struct TcpState(int Probes, uint Unacknowledged, TimeSpan SinceSent, TimeSpan SinceAcknowledged)
{
    private const int TcpInfo = 11;

    /// <summary>The bytes that have arrived, and those that the other kernel has acknowledged.</summary>
    public Traffic Traffic { get; init; }

    /// <summary>
    /// Whether the other kernel owes a response. Segments in flight do not suffice: a receiver that has run out of memory drops them, and
    /// responds to each retransmission without accepting it.
    /// </summary>
    public bool AwaitsResponse => Probes > 0 || (Unacknowledged > 0 && SinceSent < SinceAcknowledged);

    /// <summary>Returns null if the connection is closing.</summary>
    public static TcpState? TryRead(Socket socket)
    {
        Span<byte> info = stackalloc byte[136];
        try
        {
            socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info);
        }
        catch (Exception error) when (error is ObjectDisposedException or SocketException)
        {
            return null;
        }

        var words = MemoryMarshal.Cast<byte, uint>(info);
        var counts = MemoryMarshal.Cast<byte, long>(info);
        return new(info[3], words[6], TimeSpan.FromMilliseconds(words[11]), TimeSpan.FromMilliseconds(words[14]))
        {
            Traffic = new(Received: counts[16], Sent: counts[15]),
        };
    }
}
