// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.IO.Pipelines;

namespace Raft.Server.Connections;

/// <summary>
/// Reports EOF on an HTTP/1.1 connection separately from the preceding data. If a request body and EOF arrive in the same read, Kestrel
/// rejects the request as incomplete even though the body is complete.
/// </summary>
/// <remarks>Tested by <c>CloseTests.An_http_1_client_receives_the_response_after_a_half_close</c>.</remarks>
internal sealed class HalfClosedInput(IDuplexPipe transport) : PipeReader, IDuplexPipe
{
    private readonly PipeReader _input = transport.Input;
    private ReadOnlySequence<byte> _buffer;

    /// <summary>Number of bytes that were read but not consumed.</summary>
    private long _remainingBytes;

    private bool _hasConsumed;

    public PipeReader Input => this;

    public PipeWriter Output => transport.Output;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        DeferEnd(await _input.ReadAsync(cancellationToken));

    public override bool TryRead(out ReadResult result)
    {
        var isRead = _input.TryRead(out result);
        result = isRead ? DeferEnd(result) : result;
        return isRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _remainingBytes = _buffer.Slice(consumed).Length;
        _hasConsumed = _remainingBytes < _buffer.Length;
        _buffer = default;
        _input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _input.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _input.Complete(exception);

    /// <summary>Hides EOF until the reader has examined all buffered data and can make no further progress.</summary>
    private ReadResult DeferEnd(ReadResult result)
    {
        _buffer = result.Buffer;
        var isKnown = _buffer.IsEmpty || (!_hasConsumed && _buffer.Length == _remainingBytes);
        return result.IsCompleted && !isKnown ? new ReadResult(_buffer, result.IsCanceled, isCompleted: false) : result;
    }
}
