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
    private const int TcpInfo = 11, TcpRtoMaxMs = 44;

    /// <summary>The option exists from Linux 6.15 on.</summary>
    public static bool CanLimitBackoff { get; } = TryLimitBackoff();

    /// <summary>
    /// Whether the other kernel owes a response. Segments in flight do not suffice: a receiver that has run out of memory drops them, and
    /// responds to each retransmission without accepting it.
    /// </summary>
    public bool AwaitsResponse => Probes > 0 || (Unacknowledged > 0 && SinceSent < SinceAcknowledged);

    public static TcpState Read(Socket socket)
    {
        Span<byte> info = stackalloc byte[60];
        socket.GetRawSocketOption((int)SocketOptionLevel.Tcp, TcpInfo, info);
        var words = MemoryMarshal.Cast<byte, uint>(info);
        return new(info[3], words[6], TimeSpan.FromMilliseconds(words[11]), TimeSpan.FromMilliseconds(words[14]));
    }

    /// <summary>Limits the time between two retransmissions or probes, which otherwise doubles up to two minutes.</summary>
    public static void LimitBackoff(Socket socket, TimeSpan limit) => socket.SetRawSocketOption(
        (int)SocketOptionLevel.Tcp, TcpRtoMaxMs, BitConverter.GetBytes((int)Math.Clamp(limit.TotalMilliseconds, 1_000, 120_000)));

    private static bool TryLimitBackoff()
    {
        try
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            LimitBackoff(socket, TimeSpan.Zero);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
