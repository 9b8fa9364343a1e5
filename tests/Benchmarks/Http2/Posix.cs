// SPDX-License-Identifier: Apache-2.0

using System.Runtime.InteropServices;

namespace Raft.Benchmarks.Http2;

/// <summary>System calls for sockets, without the overhead of the <see cref="System.Net.Sockets.Socket"/> class.</summary>
internal static unsafe partial class Posix
{
    public const short Readable = 1;
    public const short Writable = 4;
    public const int WouldBlock = 11;

    /// <summary>The socket option IP_MINTTL.</summary>
    public const int MinimumTtl = 21;

    private const int DoNotWait = 0x40;
    private const int NoSignal = 0x4000;
    private const int SetTimerSlack = 29;

    /// <returns>The number of sockets that are ready.</returns>
    [LibraryImport("libc", EntryPoint = "poll", SetLastError = true)]
    public static partial int Poll(PollEntry* sockets, nuint count, int timeoutMs);

    /// <summary>Like <see cref="Poll(PollEntry*, nuint, int)"/>, but with a timeout in nanoseconds. Null waits forever.</summary>
    [LibraryImport("libc", EntryPoint = "ppoll", SetLastError = true)]
    public static partial int PollPrecisely(PollEntry* sockets, nuint count, Timeout* timeout, nint signalMask = 0);

    /// <summary>Stops the kernel from delaying this thread's timers in order to merge them.</summary>
    public static void UsePreciseTimers() => _ = ControlThread(SetTimerSlack, 1);

    /// <returns>The number of received bytes, 0 if the server has closed the connection, or -1 after an error.</returns>
    public static nint Receive(int socket, byte* bytes, nuint length) => Receive(socket, bytes, length, DoNotWait);

    /// <returns>The number of sent bytes, or -1 after an error.</returns>
    public static nint Send(int socket, byte* bytes, nuint length) => Send(socket, bytes, length, DoNotWait | NoSignal);

    [LibraryImport("libc", EntryPoint = "recv", SetLastError = true)]
    private static partial nint Receive(int socket, byte* bytes, nuint length, int flags);

    [LibraryImport("libc", EntryPoint = "send", SetLastError = true)]
    private static partial nint Send(int socket, byte* bytes, nuint length, int flags);

    [LibraryImport("libc", EntryPoint = "prctl")]
    private static partial int ControlThread(int option, nuint value);

    public readonly record struct Timeout(long Seconds, long Nanoseconds);

    [StructLayout(LayoutKind.Sequential)]
    public struct PollEntry
    {
        /// <summary>The file descriptor. Negative values are ignored.</summary>
        public int Socket;
        public short Requested;
        public short Returned;
    }
}
