// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Raft.Server.Connections;

/// <summary>
/// The input of an HTTP/2 connection, without the resets of streams that the client has never opened. gRPC's C core sends one if a deadline
/// passes just as a call starts. grpc-go ignores it, whereas Kestrel would close the connection (RFC 9113, section 6.4).
/// </summary>
/// <remarks>
/// Nothing is copied: the frame gets an unknown type in place, which Kestrel must discard (section 5.5). The start of a frame's header is
/// therefore held back until the rest has arrived.
/// <para>Tested by <c>UnsentResetFilterTests</c> and <c>ExpiredCallTests.The_reset_of_a_call_that_was_never_sent_is_ignored</c>.</para>
/// </remarks>
internal sealed class UnsentResetFilter(IDuplexPipe transport, TimeProvider time) : PipeReader, IDuplexPipe
{
    /// <summary>One of the types that are reserved for experiments.</summary>
    public const byte DiscardedType = 0xff;

    /// <summary>Further resets in one second are a flood. They reach Kestrel, which closes the connection.</summary>
    public const int ResetsPerSecondMax = 10_000;

    private const int PrefaceBytes = 24, HeaderBytes = 9, TypeOffset = 3, StreamOffset = 5, ResetBytes = 4;
    private const byte Headers = 1, Reset = 3;

    private readonly PipeReader _input = transport.Input;
    private ReadOnlySequence<byte> _received;
    private SequencePosition _passedEnd;

    /// <summary>The offset of the first header that has not been examined. It can lie beyond the received bytes.</summary>
    private long _nextHeader = PrefaceBytes;

    private int _highestStream;
    private bool _isRewinding;
    private (long StartedAt, int Resets) _second;

    public bool HasSeenRequest => _highestStream > 0;

    public PipeReader Input => this;

    public PipeWriter Output => transport.Output;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        Filter(await _input.ReadAsync(cancellationToken));

    public override bool TryRead(out ReadResult result)
    {
        var isRead = _input.TryRead(out result);
        result = isRead ? Filter(result) : result;
        return isRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        // A reader that has seen all passed bytes must wait for new ones, although some may be held back.
        var examinedEnd = _received.GetOffset(examined) == _received.GetOffset(_passedEnd) ? _received.End : examined;
        _nextHeader -= _received.Slice(0, consumed).Length;
        (_received, _passedEnd) = (default, default);
        _input.AdvanceTo(consumed, examinedEnd);
    }

    /// <summary>Makes the next read return the unconsumed bytes at once, although an earlier reader has examined them.</summary>
    public void Rewind()
    {
        // A canceled read returns these bytes. Kestrel must not see the cancellation, because it would close the connection.
        _isRewinding = true;
        _input.CancelPendingRead();
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    private ReadResult Filter(ReadResult read)
    {
        _received = read.Buffer;
        var reader = new SequenceReader<byte>(_received);
        Span<byte> header = stackalloc byte[HeaderBytes];
        while (_nextHeader + HeaderBytes <= reader.Length)
        {
            reader.Advance(_nextHeader - reader.Consumed);
            _ = reader.TryCopyTo(header);
            var bytes = BinaryPrimitives.ReadUInt32BigEndian(header) >> 8;
            var stream = BinaryPrimitives.ReadInt32BigEndian(header[StreamOffset..]) & int.MaxValue;
            if (header[TypeOffset] == Headers)
            {
                _highestStream = Math.Max(_highestStream, stream);
            }
            else if (header[TypeOffset] == Reset && bytes == ResetBytes && stream > _highestStream && stream % 2 == 1 && TryCountReset())
            {
                reader.Advance(TypeOffset);
                MemoryMarshal.GetReference(reader.UnreadSpan) = DiscardedType;
            }

            _nextHeader += HeaderBytes + bytes;
        }

        // No header can be completed after the end, so everything passes.
        _nextHeader = read.IsCompleted ? reader.Length : _nextHeader;
        var passed = _nextHeader < reader.Length ? _received.Slice(0, _nextHeader) : _received;
        _passedEnd = passed.End;
        var isCanceled = read.IsCanceled && !_isRewinding;
        _isRewinding = false;
        return new(passed, isCanceled, read.IsCompleted);
    }

    private bool TryCountReset()
    {
        if (_second.Resets == 0 || time.GetElapsedTime(_second.StartedAt) >= TimeSpan.FromSeconds(1))
            _second = (time.GetTimestamp(), 0);
        return ++_second.Resets <= ResetsPerSecondMax;
    }
}
