// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits.Pacing;

/// <summary>The CPU time of a slice of work, and its duration.</summary>
internal readonly record struct WorkSlice(TimeSpan Cpu, TimeSpan Elapsed);

/// <summary>Work on the whole store that keeps to the <see cref="StorePace"/>. Not thread-safe.</summary>
/// <param name="pay">Returns the pause after a slice of work.</param>
internal sealed class StoreJob(
    Func<WorkSlice, TimeSpan> pay, Func<TimeSpan> readThreadClock, TimeSpan yieldTime, TimeProvider time, CancellationToken cancellation)
{
    /// <summary>The rate at which sent files count as work. It includes the receiver, which may run on the same machine.</summary>
    private const double SentBytesPerSecond = 80 << 20;

    private static readonly TimeSpan Slice = TimeSpan.FromMilliseconds(5);

    private readonly long _started = time.GetTimestamp();
    private (TimeSpan Age, TimeSpan Cpu) _sliceStart;
    private TimeSpan _resumeAt;
    private long _unpaidBytes;

    private TimeSpan Age => time.GetElapsedTime(_started);

    private TimeSpan Pause => _resumeAt - Age is { Ticks: > 0 } pause ? pause : TimeSpan.Zero;

    /// <summary>Runs work on its own thread. Long work calls <see cref="Yield"/>. The time between two runs counts as a pause.</summary>
    public async Task<T> RunAsync<T>(Func<T> work)
    {
        await Task.Delay(Pause, time, cancellation);
        return await LongWork.RunAsync(
            () =>
            {
                _sliceStart = (Age, readThreadClock());
                var result = work();
                EndSlice();
                return result;
            },
            cancellation);
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(Action work) => RunAsync(() =>
    {
        work();
        return true;
    });

    /// <summary>Blocks for the pause that is due at the end of a slice. It is cheap enough to be called for each record.</summary>
    /// <exception cref="OperationCanceledException">The job has been canceled.</exception>
    public void Yield()
    {
        if (Age - _sliceStart.Age >= Slice)
        {
            EndSlice();
            cancellation.WaitHandle.WaitOne(Pause);
            _sliceStart = (Age, readThreadClock());
        }

        cancellation.ThrowIfCancellationRequested();
    }

    public Task YieldAfterSendingAsync(int bytes)
    {
        _unpaidBytes += bytes;
        if (TimeSpan.FromSeconds(_unpaidBytes / SentBytesPerSecond) is var work && work >= Slice)
        {
            Pay(new(work, work));
            _unpaidBytes = 0;
        }

        return Task.Delay(Pause, time, cancellation);
    }

    private void EndSlice() => Pay(new(readThreadClock() - _sliceStart.Cpu, Age - _sliceStart.Age));

    private void Pay(WorkSlice slice) => _resumeAt = Age < yieldTime ? Age + pay(slice) : TimeSpan.Zero;
}
