// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Text;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Raft.Benchmarks.Http2;

/// <summary>
/// An HTTP/2 connection to a member, shared by several clients. A single thread serves it, and requests do not allocate memory. If the
/// connection is lost, all its calls fail, and the next call reconnects.
/// </summary>
internal sealed unsafe class Connection : IDisposable
{
    // The windows are large so that flow control does not delay responses with many keys.
    private const int StreamWindowBytes = 4 * 1024 * 1024;
    private const int ConnectionWindowBytes = 64 * 1024 * 1024;

    private const int FrameBytesMax = 17 * 1024;

    private static readonly nint Callbacks = NewCallbacks();

    private readonly int _port;
    private readonly IPAddress? _source;
    private readonly List<LoadCall> _calls = [];
    private readonly GCHandle _self;
    private readonly RequestHeaders _headers;
    private readonly byte[] _unsent = GC.AllocateUninitializedArray<byte>(128 * 1024, pinned: true);
    private Socket? _socket;
    private nint _session;
    private bool _mayHaveFrames;
    private int _unsentFrom;
    private int _unsentTo;
    private Exception? _callbackError;

    /// <param name="source">The client's own address, or null to let the kernel choose it.</param>
    /// <param name="token">The token that all calls carry, or null.</param>
    public Connection(int port, IPAddress? source = null, string? token = null)
    {
        (_port, _source) = (port, source);
        _headers = new($"127.0.0.1:{port}", token);
        _self = GCHandle.Alloc(this);
    }

    public Socket? Socket => _socket;

    /// <summary>The file descriptor of the socket, or -1 while the connection is closed.</summary>
    public int Descriptor { get; private set; } = -1;

    /// <summary>Whether data remains that the socket has not accepted yet.</summary>
    public bool HasUnsent => _unsentTo > 0;

    public void Add(LoadCall call)
    {
        call.Slot = _calls.Count;
        _calls.Add(call);
    }

    /// <summary>Starts a call. The next <see cref="Flush"/> sends it.</summary>
    public void Start(LoadCall call)
    {
        call.Begin();
        if (_socket is null && !Open())
        {
            call.End(0);
            return;
        }

        var data = new Nghttp2.DataProvider { Source = call.Slot, Read = &OnRead };
        var stream = Nghttp2.SubmitRequest(_session, 0, _headers.For(call.Path), _headers.Count, &data, call.Slot + 1);
        ThrowOnError(stream);
        _mayHaveFrames = true;
    }

    /// <summary>Processes received data. Completed calls may be restarted from their callbacks.</summary>
    public void Receive(byte[] buffer)
    {
        _mayHaveFrames = true;
        nint length;
        var bytes = (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(buffer)); // The array is pinned.
        do
        {
            length = Posix.Receive(Descriptor, bytes, (nuint)buffer.Length);
            if (length < 0 && Marshal.GetLastPInvokeError() == Posix.WouldBlock)
            {
                return;
            }

            var taken = length <= 0 ? -1 : Nghttp2.Receive(_session, bytes, (nuint)length);
            if (_callbackError is { } thrown)
            {
                throw new InvalidOperationException(thrown.Message, thrown);
            }

            if (taken < 0 || Nghttp2.IsRequestAllowed(_session) == 0)
            {
                Abort();
                return;
            }
        }
        while (length == buffer.Length);
    }

    /// <summary>Sends all pending data, usually with a single system call.</summary>
    public void Flush()
    {
        if (!_mayHaveFrames)
        {
            return;
        }

        var unsent = (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_unsent)); // The array is pinned.
        while (_socket is not null && FillUnsent() > 0)
        {
            var sent = Posix.Send(Descriptor, unsent + _unsentFrom, (nuint)(_unsentTo - _unsentFrom));
            if (sent < 0)
            {
                if (Marshal.GetLastPInvokeError() != Posix.WouldBlock)
                {
                    Abort();
                }

                return;
            }

            _unsentFrom += (int)sent;
            if (_unsentFrom == _unsentTo)
            {
                (_unsentFrom, _unsentTo) = (0, 0);
            }
        }

        _mayHaveFrames = false;
    }

    public void Dispose()
    {
        Close();
        _self.Free();
    }

    private int FillUnsent()
    {
        while (_unsentTo + FrameBytesMax <= _unsent.Length)
        {
            var length = (int)Nghttp2.Send(_session, out var frame);
            ThrowOnError(length);
            if (length == 0)
            {
                break;
            }

            new ReadOnlySpan<byte>(frame, length).CopyTo(_unsent.AsSpan(_unsentTo));
            _unsentTo += length;
        }

        return _unsentTo - _unsentFrom;
    }

    private bool Open()
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            if (_source is not null)
                socket.Bind(new IPEndPoint(_source, 0));
            socket.Connect(IPAddress.Loopback, _port);
        }
        catch (SocketException)
        {
            socket.Dispose();
            return false;
        }

        (_socket, Descriptor) = (socket, (int)socket.Handle);
        ThrowOnError(Nghttp2.NewClient(out _session, Callbacks, GCHandle.ToIntPtr(_self)));
        var settings = stackalloc Nghttp2.Setting[]
        {
            new() { Id = Nghttp2.SettingEnablePush, Value = 0 },
            new() { Id = Nghttp2.SettingInitialWindowSize, Value = StreamWindowBytes },
        };
        ThrowOnError(Nghttp2.SubmitSettings(_session, 0, settings, 2));
        ThrowOnError(Nghttp2.SetLocalWindow(_session, 0, 0, ConnectionWindowBytes));
        return true;
    }

    private void Close()
    {
        if (_socket is null)
        {
            return;
        }

        _socket.Dispose();
        Nghttp2.DeleteSession(_session);
        (_socket, _session, Descriptor, _unsentFrom, _unsentTo) = (null, 0, -1, 0, 0);
    }

    private void Abort()
    {
        Close();
        foreach (var call in _calls)
        {
            if (call.IsInFlight)
            {
                call.End(0);
            }
        }
    }

    // nghttp2 calls the following functions while it processes received data or creates frames.
    private static nint NewCallbacks()
    {
        ThrowOnError(Nghttp2.NewCallbacks(out var callbacks));
        Nghttp2.SetOnHeader(callbacks, &OnHeader);
        Nghttp2.SetOnData(callbacks, &OnData);
        Nghttp2.SetOnStreamClosed(callbacks, &OnStreamClosed);
        return callbacks;
    }

    private static Connection Of(nint userData) => (Connection)GCHandle.FromIntPtr(userData).Target!;

    private LoadCall? CallOf(int stream) =>
        Nghttp2.StreamUserData(_session, stream) is var data and not 0 ? _calls[(int)data - 1] : null;

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnHeader(
        nint session, Nghttp2.FrameHeader* frame, byte* name, nuint nameLength, byte* value, nuint valueLength, byte flags, nint userData)
    {
        var header = new ReadOnlySpan<byte>(name, (int)nameLength);
        var isHttp = header.SequenceEqual(":status"u8);
        if ((isHttp || header.SequenceEqual("grpc-status"u8))
            && Utf8Parser.TryParse(new ReadOnlySpan<byte>(value, (int)valueLength), out int status, out _)
            && Of(userData).CallOf(frame->Stream) is { } call)
        {
            _ = isHttp ? call.HttpStatus = status : call.GrpcStatus = status;
        }

        return 0;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnData(nint session, byte flags, int stream, byte* data, nuint length, nint userData)
    {
        var connection = Of(userData);
        try
        {
            connection.CallOf(stream)?.Receive(new ReadOnlySpan<byte>(data, (int)length));
            return 0;
        }
#pragma warning disable CA1031 // Exceptions must not pass through C code. Receive rethrows the exception.
        catch (Exception thrown)
#pragma warning restore CA1031
        {
            connection._callbackError = thrown;
            return Nghttp2.CallbackFailed;
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnStreamClosed(nint session, int stream, uint error, nint userData)
    {
        var connection = Of(userData);
        try
        {
            connection.CallOf(stream)?.End(error);
            return 0;
        }
#pragma warning disable CA1031 // Exceptions must not pass through C code.
        catch (Exception thrown)
#pragma warning restore CA1031
        {
            connection._callbackError = thrown;
            return Nghttp2.CallbackFailed;
        }
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static nint OnRead(nint session, int stream, byte* buffer, nuint length, uint* flags, nint* source, nint userData)
    {
        var call = Of(userData)._calls[(int)*source];
        var rest = call.Request.AsSpan(call.SentBytes);
        var part = rest[..Math.Min(rest.Length, (int)length)];
        part.CopyTo(new Span<byte>(buffer, (int)length));
        call.SentBytes += part.Length;
        if (part.Length == rest.Length)
        {
            *flags |= Nghttp2.DataIsComplete | (call.StaysOpen ? Nghttp2.StreamStaysOpen : 0);
        }

        return part.Length;
    }

    private static void ThrowOnError(int result)
    {
        if (result < 0)
        {
            throw new InvalidOperationException($"nghttp2 returned the error {result}");
        }
    }
}
