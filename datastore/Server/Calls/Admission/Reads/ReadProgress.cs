// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue.Ports;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Limits;

namespace Raft.Server.Calls.Admission.Reads;

/// <summary>Tracks the cost of a running read and reserves memory as its response grows.</summary>
internal sealed class ReadProgress(LimitTable limits, ResponseBudget budget, HttpContext context, TimeProvider time, bool isExpensive)
    : IReadObserver, IDisposable
{
    /// <summary>Estimated memory overhead per key-value pair, in bytes.</summary>
    public const int PartOverheadBytes = 128;

    /// <summary>The limits for a cheap read. A read within these limits takes up to about two milliseconds.</summary>
    private const int CheapPartsMax = 2_000;
    private const int CheapBytesMax = 4 * 1024 * 1024;

    /// <summary>
    /// Extra memory added to each permit, in bytes, so that a growing response does not have to reserve memory for every part.
    /// </summary>
    private const int StepBytes = 256 * 1024;

    private readonly CancellationToken _aborted = context.RequestAborted;
    private int? _copies;
    private int _parts;
    private long _bytes;
    private ResponsePermits? _permits;
    private IDisposable? _kept;

    /// <summary>The time of the first progress report of the current attempt. Waiting in a queue does not count.</summary>
    private long? _started;

    /// <summary>The memory that the call had already reserved before this read started, in bytes.</summary>
    private long _earlierBytes;

    /// <summary>Whether the read has exceeded the limits of a cheap read.</summary>
    public bool IsExpensive { get; private set; } = isExpensive;

    /// <summary>Whether the memory is for the index of a list. It is held for as long as the list takes, so it is never short.</summary>
    public bool IsIndex { get; set; }

    /// <summary>Whether the read can continue where it has stopped (see <see cref="Keep"/>).</summary>
    public bool CanContinue => _kept is not null;

    private long NeededBytes => _bytes * (_copies ??= ResponseBudget.GetCopies(context));

    private bool IsShort => !IsIndex && _bytes + (_earlierBytes / (_copies ?? 1)) <= budget.ShortBytesMax;

    private long ReservedBytes => _permits is null ? 0 : _permits.ReadBytes - _earlierBytes;

    /// <summary>Whether a response of this size can be produced on the thread pool.</summary>
    public static bool IsCheap(int parts, long bytes) => parts < CheapPartsMax && bytes <= CheapBytesMax;

    /// <summary>
    /// Returns the state of a read that can continue after it has moved to the background. The state is disposed of when the read ends or
    /// has to restart.
    /// </summary>
    /// <param name="begin">Creates the state, unless an earlier attempt has left one.</param>
    public T Keep<T>(Func<T> begin)
        where T : class, IDisposable => (T)(_kept ??= begin());

    /// <summary>Moves a long read to the background, and ends it there after its time limit.</summary>
    /// <inheritdoc cref="OnPart" path="/exception"/>
    public void OnWork()
    {
        ContinueAsExpensive();
        if (!limits.ReadDuration.Allows((long)Math.Ceiling(time.GetElapsedTime(_started ??= time.GetTimestamp()).TotalSeconds)))
        {
            throw Refuse(limits.ReadDuration, LimitErrors.ReadTooSlow);
        }
    }

    /// <summary>Reserves memory for the next part of the response.</summary>
    /// <exception cref="ExpensiveReadException">The read must run in the background.</exception>
    /// <exception cref="BudgetExceededException">There is not enough memory for the response.</exception>
    /// <exception cref="RpcException">
    /// RESOURCE_EXHAUSTED: the read exceeds its time limit, or the response would be too large even if no other call needed memory.
    /// </exception>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public void OnPart(int bytes)
    {
        if (IsExpensive || !IsCheap(_parts, _bytes))
        {
            ContinueAsExpensive();
        }

        // Each pair consists of several objects. With 14 million pairs, the garbage collector pauses the member for a second.
        if (!limits.ResponsePairs.Allows(++_parts))
        {
            throw Refuse(limits.ResponsePairs, LimitErrors.TooManyPairs);
        }

        _bytes += bytes + PartOverheadBytes;
        if (_bytes < ResponseBudget.SmallBytes)
        {
            return;
        }

        var needed = NeededBytes;
        if (!limits.ResponseSize.Allows(needed))
        {
            throw Refuse(limits.ResponseSize, LimitErrors.ResponseTooLarge);
        }

        if (needed >= ResponseBudget.LargeBytes && needed > ReservedBytes
            && !GetPermits().TryGrow(needed - ReservedBytes + StepBytes, IsShort))
        {
            throw new BudgetExceededException();
        }
    }

    /// <summary>Releases the unused part of the permits.</summary>
    public void Complete() => _permits?.Release(ReservedBytes - (NeededBytes < ResponseBudget.LargeBytes ? 0 : NeededBytes));

    /// <summary>Discards the partial response and releases its memory.</summary>
    public void Restart()
    {
        (_bytes, _parts, _started) = (0, 0, null);
        _permits?.Release(ReservedBytes);
        DiscardKept();
    }

    /// <summary>
    /// Discards the partial response, then waits until enough memory can be reserved for a retry: 1.5 times the amount that the read has
    /// needed so far.
    /// </summary>
    /// <inheritdoc cref="ResponseBudget.AwaitTurnAsync" path="/exception"/>
    public Task RestartWithMemoryAsync()
    {
        var (bytes, memory) = (NeededBytes + (NeededBytes / 2), IsShort ? GetPermits().Short : GetPermits().Large);
        Restart();
        return budget.AwaitTurnAsync(context, memory, bytes);
    }

    public void Dispose() => DiscardKept();

    private void DiscardKept()
    {
        _kept?.Dispose();
        _kept = null;
    }

    private RpcException Refuse(Limit limit, Func<long, Status> describe) =>
        limit.Refuse(Call.Of(context).Caller, describe(limit.Capacity));

    private void ContinueAsExpensive()
    {
        if (!IsExpensive)
        {
            IsExpensive = true;
            throw new ExpensiveReadException();
        }

        _aborted.ThrowIfCancellationRequested();
    }

    private ResponsePermits GetPermits()
    {
        if (_permits is null)
        {
            _permits = budget.GetPermits(context);
            _earlierBytes = _permits.ReadBytes;
        }

        return _permits;
    }
}

/// <summary>Thrown when a read response does not fit into the <see cref="ResponseBudget"/>.</summary>
internal sealed class BudgetExceededException : Exception;

/// <summary>Thrown when a read turns out to be expensive and must move to the background.</summary>
internal sealed class ExpensiveReadException : Exception;
