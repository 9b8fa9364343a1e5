// SPDX-License-Identifier: Apache-2.0

using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Raft.Server.Connections;

/// <summary>
/// The output of an HTTP/2 connection, into which another thread can insert one frame. Kestrel flushes only whole frames, so the frame is
/// sent between the end of a flush and Kestrel's next write.
/// </summary>
/// <remarks>No test checks that behaviour of Kestrel directly. The tests of <see cref="CloseAnnouncement"/> depend on it.</remarks>
/// <param name="tls">The stream below the transport, if the connection uses TLS.</param>
internal sealed class SharedOutput(IDuplexPipe transport, Stream? tls) : PipeWriter, IDuplexPipe
{
    private readonly PipeWriter _output = transport.Output;
    private readonly Lock _lock = new();

    /// <summary>Whether Kestrel has the output. It has it at first, because its SETTINGS must be the first frame.</summary>
    private bool _isTaken = true;

    private byte[]? _waitingFrame;
    private Task _inserting = Task.CompletedTask;

    public PipeReader Input => transport.Input;

    public PipeWriter Output => this;

    public override bool CanGetUnflushedBytes => _output.CanGetUnflushedBytes;

    public override long UnflushedBytes => _output.UnflushedBytes;

    /// <summary>Sends a frame as soon as Kestrel is not writing. Thread-safe.</summary>
    public void Insert(byte[] frame)
    {
        lock (_lock)
        {
            _waitingFrame = frame;
            SendWaitingFrame();
        }
    }

    /// <summary>Completes when this class no longer writes.</summary>
    public Task EndAsync()
    {
        Take();
        return _inserting;
    }

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        Take();
        return _output.GetMemory(sizeHint);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes) => _output.Advance(bytes);

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Take();
        await _inserting;
        var result = await _output.FlushAsync(cancellationToken);
        lock (_lock)
        {
            _isTaken = false;
            SendWaitingFrame();
        }

        return result;
    }

    public override void CancelPendingFlush() => _output.CancelPendingFlush();

    public override void Complete(Exception? exception = null)
    {
        Take();
        _output.Complete(exception);
    }

    private void Take()
    {
        // Only Kestrel's own calls change the flag, so they can read it without the lock.
        if (_isTaken)
            return;
        lock (_lock)
            _isTaken = true;
    }

    private void SendWaitingFrame()
    {
        if (_isTaken || _waitingFrame is not { } frame)
            return;
        _waitingFrame = null;
        _inserting = SendAsync(frame);
    }

    private async Task SendAsync(byte[] frame)
    {
        try
        {
            // Kestrel may write again before this write completes. A pipe permits that, but the writer above TLS does not.
            if (tls is null)
                await _output.WriteAsync(frame);
            else
                await tls.WriteAsync(frame);
        }
        catch (Exception error) when (error is IOException or InvalidOperationException)
        {
            // The connection has ended.
        }
    }
}
