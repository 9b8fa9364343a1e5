// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics;
using System.IO.Pipelines;
using Google.Protobuf;

namespace Raft.Transport.Connections;

/// <summary>
/// A connection between two members. After the preface, both sides send frames: the length of the frame (four bytes, big-endian), followed
/// by a protobuf message of that length.
/// </summary>
/// <remarks>
/// While idle, each member sends an empty frame every <see cref="PeerOptions.KeepAliveInterval"/>. A member that is waiting for a frame and
/// receives no data for <see cref="PeerOptions.KeepAliveTimeout"/> closes the connection.
/// </remarks>
internal sealed class PeerConnection : IDisposable
{
    /// <summary>The first bytes of a connection: the protocol name and version.</summary>
    public const string PrefaceText = "RAFT/1\r\n";

    private const int LengthBytes = 4;
    private const int ReadBufferBytes = 64 * 1024;

    /// <summary>How long to wait for the peer's rejection reason after a write has failed.</summary>
    private static readonly TimeSpan RejectionTimeout = TimeSpan.FromSeconds(1);

    private readonly PipeReader _input;
    private readonly PipeWriter _output;
    private readonly Action _abort;
    private readonly PeerOptions _options;
    private readonly PeerSocketStream? _socket;
    private readonly SemaphoreSlim _writing = new(1, 1);
    private readonly CancellationTokenSource _ended = new();
    private long _lastSent = Stopwatch.GetTimestamp();
    private int _isAborted;

    /// <summary>Time at which the current read started, or 0 while a received frame is being processed.</summary>
    private long _waitingSince;

    /// <param name="input">The received data, after the preface.</param>
    /// <param name="output">The writer for outgoing data.</param>
    /// <param name="abort">Cancels the current read and write.</param>
    /// <param name="socket">The underlying socket, if frames are read by a dedicated thread.</param>
    public PeerConnection(PipeReader input, PipeWriter output, Action abort, PeerOptions options, PeerSocketStream? socket = null) =>
        (_input, _output, _abort, _options, _socket, Ended) = (input, output, abort, options, socket, _ended.Token);

    /// <summary>The bytes of <see cref="PrefaceText"/>.</summary>
    public static ReadOnlySpan<byte> Preface => "RAFT/1\r\n"u8;

    /// <summary>Canceled when the connection closes.</summary>
    public CancellationToken Ended { get; }

    /// <summary>Size of the last received frame, in bytes.</summary>
    public int ReadBytes { get; private set; }

    /// <summary>Called whenever data has arrived that does not complete a frame.</summary>
    public Action? Receiving { get; set; }

    /// <summary>Null for an incoming connection.</summary>
    public DialResult? Dialed { get; set; }

    /// <summary>Creates a connection over a stream.</summary>
    public static PeerConnection Over(Stream stream, PeerOptions options)
    {
        var socket = stream as PeerSocketStream;
        return new(
            PipeReader.Create(stream, new(bufferSize: ReadBufferBytes)), PipeWriter.Create(stream),
            socket is null ? stream.Dispose : socket.Abort,
            options, socket);
    }

    /// <summary>Reads the next non-empty frame. Returns null if the peer has closed the connection.</summary>
    /// <param name="parser">Parses the frame payload.</param>
    /// <param name="bytesMax">Maximum frame size in bytes. The configured limit applies instead if it is lower.</param>
    /// <exception cref="InvalidDataException">The frame is too large or incomplete.</exception>
    /// <exception cref="InvalidProtocolBufferException">The frame does not contain the expected message.</exception>
    /// <exception cref="IOException">The connection has failed.</exception>
    public async ValueTask<T?> ReadAsync<T>(MessageParser<T> parser, int bytesMax = int.MaxValue)
        where T : class, IMessage<T>
    {
        while (true)
        {
            StartWaiting();
            var read = await _input.ReadAsync().ConfigureAwait(false);
            StopWaiting(read);
            var buffer = read.Buffer;
            var length = ReadLength(buffer);
            var allowed = Math.Min(bytesMax, _options.ReceivedFrameBytesMax);
            if (length > allowed)
            {
                _input.AdvanceTo(buffer.End);
                throw new InvalidDataException($"a frame has {length} bytes, but at most {allowed} are allowed");
            }

            if (buffer.Length >= LengthBytes + length)
            {
                var frame = buffer.Slice(LengthBytes, length);
                try
                {
                    ReadBytes = (int)length;
                    if (ReadBytes > 0)
                    {
                        return parser.ParseFrom(frame);
                    }
                }
                finally
                {
                    _input.AdvanceTo(frame.End);
                }
            }
            else if (read.IsCompleted)
            {
                _input.AdvanceTo(buffer.End);
                return buffer.IsEmpty ? null : throw new InvalidDataException("the connection was closed in the middle of a frame");
            }
            else
            {
                _input.AdvanceTo(buffer.Start, buffer.End);
                Receiving?.Invoke();
            }
        }
    }

    /// <summary>
    /// Discards incoming data until the peer closes the connection. Closing first could cause the peer to lose the last frame sent to it.
    /// </summary>
    public async Task DiscardAsync()
    {
        while (true)
        {
            StartWaiting();
            var read = await _input.ReadAsync().ConfigureAwait(false);
            StopWaiting(read);
            _input.AdvanceTo(read.Buffer.End);
            if (read.IsCompleted)
            {
                return;
            }
        }
    }

    /// <summary>Sends a message in one frame, or an empty keepalive frame if the message is null. Thread-safe.</summary>
    /// <returns>The size of the message in bytes.</returns>
    /// <exception cref="IOException">The connection has failed.</exception>
    public async ValueTask<int> WriteAsync(IMessage? message, bool withPreface = false)
    {
        var bytes = message?.CalculateSize() ?? 0;
        await _writing.WaitAsync().ConfigureAwait(false);
        try
        {
            if (withPreface)
            {
                _output.Write(Preface);
            }

            WriteFrame(message, bytes);
            Volatile.Write(ref _lastSent, Stopwatch.GetTimestamp());
            var flushed = await _output.FlushAsync().ConfigureAwait(false);
            return flushed.IsCompleted || flushed.IsCanceled ? throw new IOException("the peer has closed the connection") : bytes;
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>
    /// Sends and receives until <paramref name="receive"/> completes or the connection fails, and then closes the connection.
    /// </summary>
    /// <param name="send">Sends frames. Its token is canceled when the connection closes.</param>
    /// <param name="receive">Reads frames.</param>
    public async Task RunAsync(Func<CancellationToken, Task> send, Func<Task> receive)
    {
        var (sending, keepingAlive) = (send(Ended), KeepAliveAsync());
        var receiving = _socket?.ReadOnDedicatedThreadAsync(receive) ?? receive();
        var first = await Task.WhenAny(sending, receiving, keepingAlive).ConfigureAwait(false);
        if (first == sending)
        {
            // A write fails if the peer has closed the connection. Wait briefly for the peer's last frame, which contains the reason for
            // closing.
            var others = Task.WhenAny(receiving, keepingAlive);
            var hasOther = sending.IsCompletedSuccessfully
                || await Task.WhenAny(others, Task.Delay(RejectionTimeout, Ended)).ConfigureAwait(false) == others;
            first = hasOther ? await others.ConfigureAwait(false) : sending;
        }

        Abort();
        await Task.WhenAll(sending, receiving, keepingAlive).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first.ConfigureAwait(false);
    }

    /// <summary>Closes the connection immediately. Thread-safe and idempotent.</summary>
    public void Abort()
    {
        if (Interlocked.Exchange(ref _isAborted, 1) == 0)
        {
            _ended.Cancel();
            _abort();
        }
    }

    /// <remarks>
    /// The semaphore and the token source are intentionally not disposed, because a keepalive write may still be in progress.
    /// </remarks>
    public void Dispose() => Abort();

    /// <summary>Sends empty frames while the connection is idle, and throws an exception if the peer no longer responds.</summary>
    private async Task KeepAliveAsync()
    {
        while (true)
        {
            await Task.Delay(_options.KeepAliveInterval / 2, Ended).ConfigureAwait(false);

            // The timeout applies only while a read is pending. No data is read while a frame is being processed, for example while a
            // snapshot chunk is written to a slow disk.
            var waitingSince = Volatile.Read(ref _waitingSince);
            if (waitingSince != 0 && Stopwatch.GetElapsedTime(waitingSince) >= _options.KeepAliveTimeout)
            {
                throw new TimeoutException($"received nothing for {_options.KeepAliveTimeout.TotalSeconds} s");
            }

            // Skip the keepalive if a write is already in progress. Do not await the keepalive, because it may never complete if the peer
            // stops reading.
            if (Stopwatch.GetElapsedTime(Volatile.Read(ref _lastSent)) >= _options.KeepAliveInterval / 2 && _writing.CurrentCount > 0)
            {
                _ = SendEmptyFrameAsync();
            }
        }
    }

    private async Task SendEmptyFrameAsync()
    {
        try
        {
            await WriteAsync(null).ConfigureAwait(false);
        }
        catch (Exception)
        {
            // The connection has closed; RunAsync reports the error.
        }
    }

    private void StartWaiting() => Volatile.Write(ref _waitingSince, Stopwatch.GetTimestamp());

    private void StopWaiting(ReadResult read)
    {
        Volatile.Write(ref _waitingSince, 0);
        if (read.IsCanceled)
        {
            throw new OperationCanceledException("this member has closed the connection");
        }
    }

    /// <summary>Returns the length of the first frame, or 0 if the length prefix is still incomplete.</summary>
    private static long ReadLength(ReadOnlySequence<byte> buffer)
    {
        if (buffer.Length < LengthBytes)
        {
            return 0;
        }

        Span<byte> length = stackalloc byte[LengthBytes];
        buffer.Slice(0, LengthBytes).CopyTo(length);
        return BinaryPrimitives.ReadUInt32BigEndian(length);
    }

    private void WriteFrame(IMessage? message, int bytes)
    {
        var span = _output.GetSpan(LengthBytes + bytes)[..(LengthBytes + bytes)];
        BinaryPrimitives.WriteUInt32BigEndian(span, (uint)bytes);
        message?.WriteTo(span[LengthBytes..]);
        _output.Advance(span.Length);
    }
}
