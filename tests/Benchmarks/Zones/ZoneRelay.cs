// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Raft.Benchmarks.Http2;
using Raft.Processes;

namespace Raft.Benchmarks.Zones;

/// <summary>
/// Forwards connections to a local port, and delays each direction. Unlike <see cref="TcpRelay"/>, it keeps delays of a millisecond,
/// because each direction has a thread that sleeps in the kernel.
/// </summary>
internal sealed class ZoneRelay : IDisposable
{
    private const int BufferBytes = 64 * 1024;

    private readonly TcpListener _listener = new(IPAddress.Loopback, FreePort.Take());
    private readonly int _targetPort;
    private readonly TimeSpan _delay;

    public ZoneRelay(int targetPort, TimeSpan roundTrip)
    {
        _targetPort = targetPort;
        _delay = roundTrip / 2;
        _listener.Start();
        _ = RunOnThread(Accept);
    }

    public int Port => ((IPEndPoint)_listener.LocalEndpoint).Port;

    /// <summary>Stops accepting. A connection ends when one of its sides closes it.</summary>
    public void Dispose() => _listener.Dispose();

    /// <summary>The task fails when its socket is closed, which is how each of these threads ends.</summary>
    public static Task RunOnThread(Action work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private static unsafe bool WaitUntilReadable(Socket socket, TimeSpan? timeout)
    {
        var entry = new Posix.PollEntry { Socket = (int)socket.Handle, Requested = Posix.Readable };
        var limit = new Posix.Timeout(0, (long)Math.Max(0, timeout?.TotalNanoseconds ?? 0));
        return Posix.PollPrecisely(&entry, 1, timeout is null ? null : &limit) > 0;
    }

    private void Accept()
    {
        while (true)
        {
            var client = _listener.AcceptSocket();
            _ = RunOnThread(() => Forward(client));
        }
    }

    private void Forward(Socket accepted)
    {
        using var client = accepted;
        using var server = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        client.NoDelay = true;
        server.NoDelay = true;
        server.Connect(IPAddress.Loopback, _targetPort);
        Task.WaitAll(RunOnThread(() => Pump(client, server)), RunOnThread(() => Pump(server, client)));
    }

    /// <summary>Keeps reading while earlier bytes wait, so that the delay does not limit the throughput.</summary>
    private void Pump(Socket from, Socket to)
    {
        var clock = Stopwatch.StartNew();
        var buffer = new byte[BufferBytes];
        var inTransit = new Queue<(byte[] Bytes, TimeSpan Due)>();
        Posix.UsePreciseTimers();
        try
        {
            while (true)
            {
                if (WaitUntilReadable(from, inTransit.TryPeek(out var next) ? next.Due - clock.Elapsed : null))
                {
                    var count = from.Receive(buffer);
                    if (count == 0)
                        break;
                    inTransit.Enqueue((buffer[..count], clock.Elapsed + _delay));
                }

                while (inTransit.TryPeek(out next) && next.Due <= clock.Elapsed)
                    to.Send(inTransit.Dequeue().Bytes);
            }

            Thread.Sleep(_delay);
            foreach (var (bytes, _) in inTransit)
                to.Send(bytes);
        }
        finally
        {
            // This also ends the thread of the other direction.
            to.Shutdown(SocketShutdown.Both);
        }
    }
}
