// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;

namespace Raft.Transport.Connections;

/// <summary>
/// A socket stream that is read by a dedicated thread, which blocks in the kernel until data arrives. An asynchronous read would pass each
/// message through up to three threads; under low load, those handoffs cost more than processing the message.
/// </summary>
internal sealed class PeerSocketStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    /// <summary>How long to wait for the peer to close its side of the connection after this side is closed.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    private volatile int _readerThread;
    private volatile bool _isClosing;

    /// <summary>
    /// Runs a read loop on a new thread. The loop stays on that thread until it awaits something other than a read from this stream.
    /// </summary>
    public Task ReadOnDedicatedThreadAsync(Func<Task> read)
    {
        var reading = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        var thread = new Thread(() =>
        {
            _readerThread = Environment.CurrentManagedThreadId;
            var result = read();
            _readerThread = 0;
            reading.SetResult(result);
        });
        (thread.IsBackground, thread.Name) = (true, "peer");
        thread.Start();
        return reading.Task.Unwrap();
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_readerThread != Environment.CurrentManagedThreadId)
        {
            return base.ReadAsync(buffer, cancellationToken);
        }

        try
        {
            // Poll first in order to block in the kernel. With Socket.Receive alone, .NET would emulate blocking on a non-blocking socket
            // and wake this thread from another thread.
            int received;
            do
            {
                Socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead);
                received = Socket.Receive(buffer.Span);
            }
            while (_isClosing && received > 0);
            return new(received);
        }
        catch (SocketException error)
        {
            return ValueTask.FromException<int>(new IOException(error.Message, error));
        }
        catch (ObjectDisposedException error)
        {
            return ValueTask.FromException<int>(error);
        }
    }

    /// <summary>
    /// Closes this side of the connection, and discards incoming data until the peer closes its side. Linux would reset the connection if
    /// data were left unread.
    /// </summary>
    public void Abort()
    {
        _isClosing = true;
        Shutdown(SocketShutdown.Send);
        _ = ShutdownAfterTimeoutAsync();
    }

    private async Task ShutdownAfterTimeoutAsync()
    {
        await Task.Delay(CloseTimeout).ConfigureAwait(false);
        Shutdown(SocketShutdown.Both);
    }

    private void Shutdown(SocketShutdown how)
    {
        try
        {
            Socket.Shutdown(how);
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            // The connection is already closed.
        }
    }
}
