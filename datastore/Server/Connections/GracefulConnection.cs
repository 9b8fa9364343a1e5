// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;

namespace Raft.Server.Connections;

/// <summary>
/// A connection that closes gracefully: the server sends all responses, shuts down its sending side, and waits briefly for the client to do
/// the same.
/// </summary>
/// <remarks>
/// Kestrel resets a connection if the client closes it while a request is open, and Linux resets a connection that is closed before all
/// data has been read. The client then reports ECONNRESET and may lose the last responses. etcd avoids both kinds of reset in the same way
/// (grpc-go <c>http2_server.go</c>, Go <c>net/http</c> <c>closeWriteAndWait</c>). Kestrel's transport cannot half-close a connection, so
/// this class sends the output itself.
/// <para>
/// A client may close its side right after a request and still read the response (RFC 9112, section 9.6), as <c>nc -N</c> does. Kestrel
/// would abort the request, so <see cref="ConnectionClosed"/> is delayed to give the request time to complete.
/// </para>
/// <para>Tested by <c>CloseTests</c>.</para>
/// </remarks>
internal sealed class GracefulConnection : ConnectionContext, IDuplexPipe
{
    /// <summary>Maximum size of the output buffer, in bytes. This is Kestrel's default.</summary>
    private const int OutputBytesMax = 64 * 1024;

    /// <summary>
    /// Timeout for each step of closing a connection. grpc-go uses the same timeout when waiting for the client to close its side.
    /// </summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long in-flight HTTP/1.1 requests may continue after the client has half-closed the connection. A timeout is needed because the
    /// server cannot distinguish a half-close from a full close.
    /// </summary>
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    private readonly ConnectionContext _connection;
    private readonly Socket _socket;
    private readonly Pipe _output;
    private readonly Task _sending;
    private readonly TaskCompletionSource _ended = new();
    private readonly CancellationTokenSource _closed = new();
    private int _isAborted;
    private long _sentBytes;

    private GracefulConnection(ConnectionContext connection, Socket socket)
    {
        _connection = connection;
        _socket = socket;
        _output = new(new(
            connection.Features.Get<IMemoryPoolFeature>()?.MemoryPool, PipeScheduler.ThreadPool, PipeScheduler.ThreadPool, OutputBytesMax,
            OutputBytesMax / 2, useSynchronizationContext: false));
        Transport = this;
        ConnectionClosed = _closed.Token;
        connection.ConnectionClosed.UnsafeRegister(
            static closed => ((CancellationTokenSource)closed!).CancelAfter(RequestTimeout), _closed);
        _sending = SendAsync();
    }

    /// <summary>The bytes that have crossed the link or, outside Linux, those that the socket has accepted. Thread-safe.</summary>
    public Traffic Traffic =>
        OperatingSystem.IsLinux() && _socket.AddressFamily != AddressFamily.Unix && TcpState.TryRead(_socket) is { } state
            ? state.Traffic
            : new(Received: 0, Volatile.Read(ref _sentBytes));

    public override IDuplexPipe Transport { get; set; }

    public override string ConnectionId
    {
        get => _connection.ConnectionId;
        set => _connection.ConnectionId = value;
    }

    public override IFeatureCollection Features => _connection.Features;

    public override IDictionary<object, object?> Items
    {
        get => _connection.Items;
        set => _connection.Items = value;
    }

    public override CancellationToken ConnectionClosed { get; set; }

    public override EndPoint? LocalEndPoint
    {
        get => _connection.LocalEndPoint;
        set => _connection.LocalEndPoint = value;
    }

    public override EndPoint? RemoteEndPoint
    {
        get => _connection.RemoteEndPoint;
        set => _connection.RemoteEndPoint = value;
    }

    PipeReader IDuplexPipe.Input => _connection.Transport.Input;

    PipeWriter IDuplexPipe.Output => _output.Writer;

    /// <summary>Serves a connection and closes it. No earlier middleware may wrap the connection.</summary>
    public static async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        var socket = connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket;
        var graceful = new GracefulConnection(connection, socket);
        connection.Features.Set(graceful);
        try
        {
            await next(graceful);
        }
        finally
        {
            await graceful.CloseAsync();
        }
    }

    /// <summary>
    /// Starts closing the connection. Kestrel is expected to finish the open requests and return to <see cref="ServeAsync"/>. The
    /// connection is reset only if the requests do not finish in time, for example because the client has stopped reading.
    /// </summary>
    public override void Abort(ConnectionAbortedException abortReason)
    {
        if (Interlocked.Exchange(ref _isAborted, 1) == 0)
        {
            _ = EndAsync();
        }
    }

    /// <summary>Resets the connection after the <see cref="CloseTimeout"/>, without waiting for the client any further.</summary>
    public async Task ResetSoonAsync()
    {
        await Task.Delay(CloseTimeout);
        await ResetAsync();
    }

    private Task ResetAsync()
    {
        _connection.Abort();
        return _closed.CancelAsync();
    }

    private async Task EndAsync()
    {
        if (await HasEndedAsync())
        {
            return;
        }

        // Kestrel is still waiting for the client. Shut down the sending side, so that the client reads EOF and closes the connection.
        _output.Reader.CancelPendingRead();
        if (!await HasEndedAsync())
        {
            await ResetAsync();
        }
    }

    private async Task<bool> HasEndedAsync()
    {
        await _ended.Task.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _ended.Task.IsCompleted;
    }

    private async Task CloseAsync()
    {
        await _output.Writer.CompleteAsync();

        // A client that was asked to leave is owed its last responses, even over a slow link.
        var lifetime = Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
        var isRedirected = lifetime.ConnectionClosedRequested.IsCancellationRequested;
        if (isRedirected)
        {
            await WaitDuringTrafficAsync(_sending);
        }

        Abort();
        await _sending;
        _ended.SetResult();

        using var timeout = new CancellationTokenSource();
        var discarding = DiscardInputAsync(timeout.Token);
        if (isRedirected)
        {
            await WaitDuringTrafficAsync(discarding);
        }

        timeout.CancelAfter(isRedirected ? TimeSpan.Zero : CloseTimeout);
        await discarding;
    }

    /// <summary>Waits until a task completes, or the connection has carried no data for the <see cref="CloseTimeout"/>.</summary>
    private async Task WaitDuringTrafficAsync(Task task)
    {
        while (!task.IsCompleted)
        {
            var before = Traffic;
            await task.WaitAsync(CloseTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!Traffic.HasAdvancedSince(before))
            {
                return;
            }
        }
    }

    /// <summary>Reads until the client closes its side.</summary>
    private async Task DiscardInputAsync(CancellationToken timeout)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(4096);
        try
        {
            while (await _socket.ReceiveAsync(buffer, timeout) > 0)
            {
                // Discard data that the client sent before it noticed the shutdown.
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The client has reset the connection, or did not close it in time.
        }

        ArrayPool<byte>.Shared.Return(buffer);
    }

    /// <summary>
    /// Copies Kestrel's output to the socket until the pipe completes, then shuts down the sending side. Sending runs in the background, so
    /// that several responses can be sent in one system call.
    /// </summary>
    private async Task SendAsync()
    {
        var reader = _output.Reader;
        var segments = new List<ArraySegment<byte>>();
        try
        {
            while (true)
            {
                var read = await reader.ReadAsync();
                if (read.Buffer.IsSingleSegment)
                {
                    await _socket.SendAsync(read.Buffer.First);
                }
                else
                {
                    segments.Clear();
                    foreach (var memory in read.Buffer)
                    {
                        MemoryMarshal.TryGetArray(memory, out var segment);
                        segments.Add(segment);
                    }

                    await _socket.SendAsync(segments);
                }

                Volatile.Write(ref _sentBytes, _sentBytes + read.Buffer.Length);
                reader.AdvanceTo(read.Buffer.End);
                if (read.IsCompleted || read.IsCanceled)
                {
                    _socket.Shutdown(SocketShutdown.Send);
                    break;
                }
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            _connection.Abort(new("The client has closed the connection.", error));
            await _closed.CancelAsync(); // the responses in flight cannot be delivered
        }

        await reader.CompleteAsync();
    }
}
