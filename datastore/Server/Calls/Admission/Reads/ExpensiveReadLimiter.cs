// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Limits;

namespace Raft.Server.Calls.Admission.Reads;

/// <summary>
/// Runs expensive reads on dedicated threads and limits their concurrency. If these reads ran on the thread pool, a few clients could delay
/// all other requests, including health checks and peer traffic.
/// </summary>
/// <param name="getCommitIndex">Shows whether there are writes, for which the reads then leave one core.</param>
internal sealed class ExpensiveReadLimiter(LimitTable limits, Func<ulong> getCommitIndex, TimeProvider time)
{
    /// <summary>The most further threads for one read. More would read faster than one connection can send.</summary>
    private const int HelpersMax = 3;

    /// <summary>The cores that such threads leave while there are other clients: one for these, and one for sending.</summary>
    private const int ReservedCores = 2;

    /// <summary>
    /// The threads beyond the spare cores for a read whose values are not cached. Such a read mostly waits, for one block after another.
    /// </summary>
    private const int DiskThreads = 3;

    /// <summary>After this time, a read no longer keeps the next one from starting.</summary>
    private static readonly TimeSpan CoreTimeMax = TimeSpan.FromMilliseconds(200);

    private static readonly TimeSpan RecentTime = TimeSpan.FromSeconds(1);

    /// <summary>There are several for each core, so that a single long read cannot block the rest.</summary>
    private readonly FairLimiter _slots = new(limits.ExpensiveReads);

    private readonly FairLimiter _cores = new(limits.ReadCores);
    private readonly Lock _lock = new();
    private int _threads;
    private ulong _commitIndex;
    private long? _committedAt;

    public bool HasFreeSlot => !_slots.HasWaiters && _slots.Limit.Used < _slots.Limit.Capacity;

    /// <summary>Runs the read as soon as a slot is free and it is the user's turn.</summary>
    /// <exception cref="OperationCanceledException">The client canceled the call while the read was queued.</exception>
    public async Task<T> RunAsync<T>(Caller? caller, Func<T> read, CancellationToken cancellation)
    {
        using var slot = await _slots.AcquireAsync(caller, amount: 1, cancellation);
        Task<T> running;
        using (HasRecentWrites() ? await _cores.AcquireAsync(caller, amount: 1, cancellation) : null)
        {
            running = StartThread(read);
            await ((Task)running).WaitAsync(CoreTimeMax, time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return await running;
    }

    /// <summary>Runs the steps of a read on its own thread, and on further ones while cores are spare or it waits for the disk.</summary>
    /// <param name="onProgress">Called on the read's own thread after each step. It can throw to cancel the read.</param>
    public void RunSteps(int count, Action<int> step, Action onProgress, Func<bool> hasOtherClients)
    {
        var (taken, hasWrites, waitsForDisk) = (0, HasRecentWrites(), false);
        List<Task> helpers = [];
        try
        {
            for (AddHelpers(); TryStep(); AddHelpers())
            {
                onProgress();
            }
        }
        finally
        {
            // The steps use a view that the caller closes next.
            Volatile.Write(ref taken, count);
            Task.WhenAll(helpers).GetAwaiter().GetResult();
        }

        int SpareThreads() => Environment.ProcessorCount - Volatile.Read(ref _threads)
            - (hasWrites || hasOtherClients() ? ReservedCores : 0) + (Volatile.Read(ref waitsForDisk) ? DiskThreads : 0);

        void AddHelpers()
        {
            while (helpers.Count < Math.Min(HelpersMax, count - Volatile.Read(ref taken) - 1) && SpareThreads() > 0)
            {
                helpers.Add(StartThread(Help));
            }
        }

        bool Help()
        {
            var hasSteps = true;
            while (hasSteps && SpareThreads() >= 0)
            {
                hasSteps = TryStep();
            }

            return hasSteps;
        }

        bool TryStep()
        {
            var number = Interlocked.Increment(ref taken) - 1;
            if (number < count)
            {
                var sleeps = ThreadSleeps.Count();
                step(number);
                Volatile.Write(ref waitsForDisk, ThreadSleeps.Count() - sleeps > ThreadSleeps.WithoutDiskMax);
            }

            return number < count;
        }
    }

    private Task<T> StartThread<T>(Func<T> work)
    {
        Interlocked.Increment(ref _threads);
        return LongWork.RunAsync(Run, CancellationToken.None);

        T Run()
        {
            try
            {
                return work();
            }
            finally
            {
                Interlocked.Decrement(ref _threads);
            }
        }
    }

    private bool HasRecentWrites()
    {
        lock (_lock)
        {
            if (getCommitIndex() is var index && index != _commitIndex)
            {
                (_commitIndex, _committedAt) = (index, time.GetTimestamp());
            }

            return _committedAt is { } committed && time.GetElapsedTime(committed) < RecentTime;
        }
    }
}
