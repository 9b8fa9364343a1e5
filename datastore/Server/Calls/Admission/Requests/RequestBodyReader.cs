// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.IO.Pipelines;
using Grpc.Core;
using Raft.Node;
using Raft.Server.Calls.Wire;
using Raft.Server.Limits;

namespace Raft.Server.Calls.Admission.Requests;

/// <summary>
/// Reads a request body as it arrives. Reserves memory for the bytes that have arrived, not for the declared length, and rejects the
/// request if the client stops sending. A stalled request would otherwise hold its permit forever.
/// </summary>
/// <param name="permit">The request's permit. The caller disposes it after sending the response.</param>
/// <param name="pause">The limit on the time for each <see cref="IntervalBytesMin"/>.</param>
/// <param name="isStream">
/// Whether the body is a stream of requests. A stream has no timeout, and reserves memory only for bytes that have not been consumed yet.
/// </param>
/// <param name="stopping">Canceled when the member stops.</param>
internal sealed class RequestBodyReader(
    PipeReader body, Permit permit, Limit pause, TimeProvider time, bool isStream = false, CancellationToken stopping = default)
    : IDisposable
{
    /// <summary>
    /// Minimum size of a request that needs a permit, in bytes. <see cref="CallLimiter"/> limits the number of smaller requests.
    /// </summary>
    public const int LargeBytes = 4 * 1024;

    /// <summary>Minimum number of bytes that a client must send in each interval until the request is complete.</summary>
    public const int IntervalBytesMin = 16 * 1024;

    private readonly CancellationTokenSource _ended = isStream ? new() : new(TimeSpan.FromSeconds(pause.Capacity), time);
    private long _intervalStartedAt = time.GetTimestamp();
    private long _consumedBytes;
    private long _examinedBytes;
    private long _intervalStart;
    private bool _isReading;

    /// <summary>The reason why <see cref="TryReadAsync"/> returned false.</summary>
    public Status Rejection { get; private set; }

    /// <summary>The bytes that have been received but not yet consumed.</summary>
    public ReadOnlySequence<byte> Buffer { get; private set; }

    public bool IsCompleted { get; private set; }

    /// <summary>Waits for more bytes. Returns false if the request must be rejected (see <see cref="Rejection"/>).</summary>
    public async ValueTask<bool> TryReadAsync()
    {
        ReadResult read;

        // Cancel with CancelPendingRead. Passing a cancellation token to ReadAsync would leave an HTTP/1.1 connection in a state in which
        // Kestrel cannot drain the rest of the body.
        await using (_ended.Token.UnsafeRegister(static body => ((PipeReader)body!).CancelPendingRead(), body))
        await using (stopping.UnsafeRegister(static ended => ((CancellationTokenSource)ended!).Cancel(), _ended))
        {
            using var wait = permit.Caller?.Work?.WaitForClient();
            read = await body.ReadAsync();
        }

        (Buffer, IsCompleted, _isReading) = (read.Buffer, read.IsCompleted, true);
        if (_ended.IsCancellationRequested)
        {
            Rejection = stopping.IsCancellationRequested ? RpcErrors.Create(NodeError.Stopped).Status
                : isStream ? RpcErrors.Canceled().Status
                : pause.Refuse(permit.Caller!, LimitErrors.RequestTooSlow(IntervalBytesMin, pause.Capacity)).Status;
            return false;
        }

        var receivedBytes = _consumedBytes + Buffer.Length;
        if (!isStream && receivedBytes - _intervalStart >= IntervalBytesMin)
        {
            pause.Allows((long)time.GetElapsedTime(_intervalStartedAt).TotalSeconds); // the timer has enforced it
            (_intervalStart, _intervalStartedAt) = (receivedBytes, time.GetTimestamp());
            _ended.CancelAfter(TimeSpan.FromSeconds(pause.Capacity));
        }

        return TryReserve(isStream ? Buffer.Length : receivedBytes);
    }

    /// <summary>Increases the permit to the given size. Returns false if there is not enough memory.</summary>
    public bool TryReserve(long bytes)
    {
        if (bytes < LargeBytes || permit.TryGrow(bytes - permit.Amount))
        {
            return true;
        }

        Rejection = permit.Limit.Refuse(permit.Caller!, LimitErrors.NoMemoryForRequest).Status;
        return false;
    }

    /// <summary>Consumes the bytes up to the given position. The next read waits for new data.</summary>
    public void AdvanceTo(SequencePosition consumed)
    {
        var remainingBytes = Buffer.Slice(consumed).Length;
        _consumedBytes += Buffer.Length - remainingBytes;
        _examinedBytes = remainingBytes;
        AdvanceTo(consumed, Buffer.End);
        if (isStream)
        {
            permit.Release(permit.Amount - (remainingBytes < LargeBytes ? 0 : remainingBytes));
        }
    }

    /// <summary>Leaves the buffered bytes unconsumed, so that the next reader of the pipe receives them immediately.</summary>
    public void LeaveInPipe() => AdvanceTo(Buffer.Start, Buffer.GetPosition(Math.Min(_examinedBytes, Buffer.Length)));

    public void Cancel() => _ended.Cancel();

    public void Dispose()
    {
        if (_isReading)
        {
            AdvanceTo(Buffer.End, Buffer.End);
        }

        _ended.Dispose();
    }

    private void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        _isReading = false;
        body.AdvanceTo(consumed, examined);
    }
}
