// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using Google.Protobuf;

namespace Raft.Benchmarks.Http2;

/// <summary>
/// A gRPC call. Each client reuses the same object for all its calls, one at a time. Responses are not decoded, which keeps the load
/// generator's CPU usage low.
/// </summary>
internal abstract class LoadCall
{
    private const int PrefixBytes = 5;

    private const int Unknown = -1;
    private const int HttpOk = 200;

    private int _prefixBytes;
    private int _messageBytes;
    private int _missingBytes;
    private uint _resetBy;
    private long _begun;

    /// <summary>The index of this call in its connection's call list.</summary>
    public int Slot { get; set; }

    /// <summary>The method path as a pinned array; see <see cref="PathOf"/>.</summary>
    public abstract byte[] Path { get; }

    /// <summary>The request with its gRPC prefix; see <see cref="Frame"/>. It must not change during the call.</summary>
    public abstract byte[] Request { get; }

    /// <summary>Whether the client keeps its side of the stream open after the request.</summary>
    public virtual bool StaysOpen => false;

    public bool IsInFlight { get; private set; }

    /// <summary>The time since the start of the call, in stopwatch ticks.</summary>
    public long Elapsed => Stopwatch.GetTimestamp() - _begun;

    /// <summary>The number of request bytes sent so far.</summary>
    public int SentBytes { get; set; }

    public int HttpStatus { get; set; }

    /// <summary>The gRPC status code, or a negative value if the call ended without a status.</summary>
    public int GrpcStatus { get; set; }

    /// <summary>The reason for the last failure.</summary>
    public string Failure => GrpcStatus switch
    {
        Unknown when _resetBy != 0 => $"stream reset by HTTP/2 error {_resetBy}",
        Unknown when HttpStatus is not Unknown and not HttpOk => $"HTTP status {HttpStatus}",
        Unknown => "connection lost",
        0 => "invalid response",
        _ => string.Create(CultureInfo.InvariantCulture, $"grpc-status {GrpcStatus}"),
    };

    /// <summary>The last byte of a message that has been received so far.</summary>
    protected byte LastByte { get; private set; }

    public static byte[] PathOf(string service, string method) => Pinned($"/etcdserverpb.{service}/{method}");

    public static byte[] Pinned(string text)
    {
        var bytes = GC.AllocateUninitializedArray<byte>(text.Length, pinned: true);
        Encoding.ASCII.GetBytes(text, bytes);
        return bytes;
    }

    public static byte[] Frame(IMessage message)
    {
        var size = message.CalculateSize();
        var frame = new byte[PrefixBytes + size];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), size);
        message.WriteTo(frame.AsSpan(PrefixBytes));
        return frame;
    }

    public void Begin()
    {
        (IsInFlight, SentBytes, HttpStatus, GrpcStatus) = (true, 0, Unknown, Unknown);
        (_prefixBytes, _messageBytes, _missingBytes, _resetBy) = (0, 0, 0, 0);
        _begun = Stopwatch.GetTimestamp();
    }

    public void Receive(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            for (; _prefixBytes < PrefixBytes && !data.IsEmpty; data = data[1..])
            {
                // The first byte is the compression flag, which is 0 because the client does not support compression. The other four bytes
                // hold the message length.
                _messageBytes = _prefixBytes++ == 0 ? 0 : (_messageBytes << 8) | data[0];
                _missingBytes = _messageBytes;
            }

            var part = Math.Min(_missingBytes, data.Length);
            _missingBytes -= part;
            LastByte = part > 0 ? data[part - 1] : LastByte;
            data = data[part..];
            if (_prefixBytes == PrefixBytes && _missingBytes == 0)
            {
                _prefixBytes = 0;
                OnMessage(_messageBytes);
            }
        }
    }

    /// <summary>Called when the stream is closed.</summary>
    /// <param name="resetBy">The HTTP/2 error code, or 0.</param>
    public void End(uint resetBy)
    {
        (IsInFlight, _resetBy) = (false, resetBy);
        OnEnd(resetBy == 0 && HttpStatus == HttpOk && GrpcStatus == 0);
    }

    /// <summary>Called when a message is complete.</summary>
    protected abstract void OnMessage(int bytes);

    /// <summary>
    /// Called when the call completes. The next call may start immediately after a success, but must be delayed after a failure.
    /// </summary>
    protected abstract void OnEnd(bool succeeded);
}
