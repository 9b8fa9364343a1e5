// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using Raft.Consensus;
using Raft.InMemory;
using Raft.Node.Ports;
using Raft.Storage.Log;

namespace Raft.Storage.Tests;

public sealed class WriteAheadLogTests
{
    private static readonly LogIdentity Identity = new(1, new(1));
    private static readonly LogOptions Options = new() { SegmentBytes = 64 * 1024, ZeroAhead = false };

    private readonly InMemoryDisk _disk = new();

    public WriteAheadLogTests() => SegmentedLog.Create(_disk, Options, Identity);

    [Fact]
    public void Writes_queued_during_a_sync_share_the_next_sync()
    {
        const int Writes = 1000;
        var (log, _) = WriteAheadLog.Open(_disk, Options, Identity);
        using var busy = new ManualResetEventSlim();
        using var resume = new ManualResetEventSlim();
        _disk.OnSync = () =>
        {
            busy.Set();
            resume.Wait();
        };
        var done = new ConcurrentQueue<ulong>();
        var before = _disk.Syncs;
        log.Append(Write(1), (write, _) => done.Enqueue(write.Sequence));
        busy.Wait(TestContext.Current.CancellationToken);
        for (ulong i = 2; i <= Writes; i++)
        {
            log.Append(Write(i), (write, error) => done.Enqueue(error is null ? write.Sequence : 0));
        }

        Assert.Empty(done); // no write is acknowledged before its sync
        resume.Set();
        log.Dispose();
        Assert.Equal(Enumerable.Range(1, Writes).Select(i => (ulong)i), done);
        Assert.InRange(_disk.Syncs - before, 2, 5); // one for the first write, one for the rest, up to two for new segments
        Assert.Equal(Writes, SegmentedLog.Open(_disk, Options, Identity).Recovered.Entries.Count);
    }

    [Fact]
    public void After_a_disk_error_all_later_writes_fail_in_order()
    {
        var (log, _) = WriteAheadLog.Open(_disk, Options, Identity);
        var acknowledged = new ConcurrentQueue<ulong>();
        var rejected = new ConcurrentQueue<ulong>();
        using var failed = new ManualResetEventSlim();
        _disk.OperationsUntilFailure = 6;
        for (ulong i = 1; i <= 20; i++)
        {
            using var completed = new ManualResetEventSlim();
            log.Append(Write(i), (write, error) =>
            {
                (error is null ? acknowledged : rejected).Enqueue(write.Sequence);
                Assert.True(error is null or LogFailedException);
                completed.Set();
            });
            completed.Wait(TestContext.Current.CancellationToken);
        }

        _disk.OperationsUntilFailure = int.MaxValue; // the disk works again, but may have lost data
        log.Append(Write(21), (write, error) => rejected.Enqueue(error is LogFailedException ? write.Sequence : 0));
        log.Dispose();
        Assert.Equal([1UL, 2UL, 3UL], acknowledged);
        Assert.Equal(Enumerable.Range(4, 18).Select(i => (ulong)i), rejected);
        var (_, recovered) = SegmentedLog.Open(_disk.Crash(new Random(5).Next), Options, Identity);
        Assert.InRange(recovered.Entries.Count, 3, 4);
    }

    [Fact]
    public void A_full_disk_fails_new_writes_without_losing_acknowledged_writes()
    {
        _disk.CapacityBytes = 3 * Options.SegmentBytes;
        var (log, _) = WriteAheadLog.Open(_disk, Options, Identity);
        var acknowledged = 0UL;
        LogFailedException? failure = null;
        for (ulong i = 1; failure is null; i++)
        {
            using var completed = new ManualResetEventSlim();
            log.Append(Write(i, 5000), (write, error) =>
            {
                failure = (LogFailedException?)error;
                acknowledged = error is null ? write.Sequence : acknowledged;
                completed.Set();
            });
            completed.Wait(TestContext.Current.CancellationToken);
        }

        log.Dispose();
        Assert.Contains("No space", failure.Message, StringComparison.Ordinal);
        var (_, recovered) = SegmentedLog.Open(_disk.Crash(new Random(5).Next), Options, Identity);
        Assert.Equal(acknowledged, (ulong)recovered.Entries.Count);
    }

    [Fact]
    public void Creates_new_segments_in_the_background_and_deletes_compacted_ones()
    {
        var (log, _) = WriteAheadLog.Open(_disk, Options with { ZeroAhead = true }, Identity);
        for (ulong i = 1; i <= 100; i++)
        {
            using var completed = new ManualResetEventSlim();
            Exception? failure = null;
            log.Append(Write(i, 5000), (_, error) =>
            {
                failure = error;
                completed.Set();
            });
            completed.Wait(TestContext.Current.CancellationToken);
            Assert.Null(failure);
            log.CompactUpTo(new(new(1), new(i)));
        }

        log.Dispose();
        Assert.InRange(_disk.List().Count, 1, 3);
        var (_, recovered) = SegmentedLog.Open(_disk, Options, Identity);
        Assert.Equal(100UL, recovered.Base.Index.Value + (ulong)recovered.Entries.Count);
    }

    [Fact]
    public async Task Writes_complete_while_a_segment_is_being_deleted()
    {
        var (log, _) = WriteAheadLog.Open(_disk, Options, Identity);
        var deleting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var resume = new ManualResetEventSlim();
        _disk.OnDelete = name =>
        {
            if (LogFormat.SegmentNumber(name) is null)
                return;
            deleting.TrySetResult();
            resume.Wait();
        };
        await FillSegmentAsync(log, 1);
        await FillSegmentAsync(log, 2);
        log.CompactUpTo(new(new(1), new(1)));
        await deleting.Task;

        await FillSegmentAsync(log, 3);
        await FillSegmentAsync(log, 4);
        var crashed = _disk.Crash(new Random(5).Next);
        resume.Set();
        log.Dispose();

        Assert.Equal(3, _disk.List().Count(static name => LogFormat.SegmentNumber(name) is not null));
        foreach (var disk in new[] { _disk, crashed })
        {
            var entries = SegmentedLog.Open(disk, Options, Identity).Recovered.Entries;
            Assert.Equal([2UL, 3UL, 4UL], entries.Select(entry => entry.Id.Index.Value));
        }
    }

    [Fact]
    public async Task A_failed_deletion_fails_the_log_and_does_not_leave_a_gap_between_segments()
    {
        var (log, _) = WriteAheadLog.Open(_disk, Options, Identity);
        var deletions = 0;
        _disk.OnDelete = name =>
        {
            if (LogFormat.SegmentNumber(name) is null)
                return;
            if (++deletions == 1) throw new IOException("deletion failed");
        };
        ulong last = 0;
        var failure = await Assert.ThrowsAsync<LogFailedException>(async () =>
        {
            while (true)
            {
                await FillSegmentAsync(log, ++last);
                log.CompactUpTo(new(new(1), new(last - 1)));
            }
        });
        log.Dispose();

        Assert.Contains("deletion failed", failure.Message, StringComparison.Ordinal);
        Assert.Equal(1, deletions);
        Assert.Equal(last - 1, SegmentedLog.Open(_disk, Options, Identity).Recovered.Entries[^1].Id.Index.Value);
    }

    [Fact]
    public void Inline_writes_complete_on_the_calling_thread_and_in_order()
    {
        var (log, _) = WriteAheadLog.Open(_disk, Options, Identity);
        var done = new List<(ulong Sequence, int Thread)>();
        ulong last = 0;
        var isInline = false;
        while (!isInline)
        {
            if (!log.TryWriteInline())
            {
                WriteAndWait(log, ++last, done); // inline writes are disabled after a slow write
                continue;
            }

            for (var i = 0; i < 3; i++)
            {
                log.Append(Write(++last), (write, _) => Done(done, write.Sequence));
            }

            log.WritePending();
            WriteAndWait(log, ++last, done);
            isInline = done[^4..^1].TrueForAll(static write => write.Thread == Environment.CurrentManagedThreadId);
            Assert.InRange(last, 1UL, 10_000UL); // bounds the retries; the writer thread rarely wins the race
        }

        log.Dispose();
        Assert.Equal(Enumerable.Range(1, (int)last).Select(i => (ulong)i), done.Select(write => write.Sequence));
        Assert.Equal((int)last, SegmentedLog.Open(_disk, Options, Identity).Recovered.Entries.Count);
    }

    [Fact]
    public void Writes_appended_by_other_threads_during_an_inline_write_are_completed()
    {
        const int Writes = 500;
        var (log, _) = WriteAheadLog.Open(_disk, Options, Identity);
        using var all = new CountdownEvent(2 * Writes);
        var appending = new Thread(() =>
        {
            for (var i = 0; i < Writes; i++)
            {
                log.Append(new LogWrite(0, new HardState(new((ulong)i + 1), default, default), [], null), (_, _) => all.Signal());
            }
        });
        appending.Start();
        for (var i = 0; i < Writes; i++)
        {
            var writesInline = log.TryWriteInline();
            log.Append(Write((ulong)i + 1), (_, _) => all.Signal());
            if (writesInline)
            {
                log.WritePending();
            }
        }

        Assert.True(all.Wait(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
        appending.Join();
        log.Dispose();
        Assert.Equal(Writes, SegmentedLog.Open(_disk, Options, Identity).Recovered.Entries.Count);
    }

    [Fact]
    public void After_a_failed_inline_write_later_writes_also_fail()
    {
        var (log, _) = WriteAheadLog.Open(_disk, Options, Identity);
        Exception? failure = null;
        using var failed = new ManualResetEventSlim();
        Assert.True(log.TryWriteInline());
        _disk.OperationsUntilFailure = 0;
        log.Append(Write(1), (_, error) =>
        {
            failure = error;
            failed.Set();
        });
        log.WritePending();
        failed.Wait(TestContext.Current.CancellationToken);
        _disk.OperationsUntilFailure = int.MaxValue;
        Exception? later = null;
        log.Append(Write(2), (_, error) => later = error);
        log.Dispose();
        Assert.IsType<LogFailedException>(failure);
        Assert.IsType<LogFailedException>(later);
    }

    [Fact]
    public void Does_not_write_inline_while_the_disk_is_slow()
    {
        var (log, _) = WriteAheadLog.Open(_disk, Options, Identity);
        _disk.OnSync = static () =>
        {
            var started = Stopwatch.StartNew();
            SpinWait.SpinUntil(() => started.ElapsedMilliseconds > 5);
        };
        WriteAndWait(log, 1, []);
        Assert.False(log.TryWriteInline());
        log.Dispose();
    }

    /// <summary>Writes an entry that is too large to share a segment with another one.</summary>
    private static Task FillSegmentAsync(WriteAheadLog log, ulong index)
    {
        var completed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        log.Append(Write(index, 40_000), (_, error) =>
        {
            if (error is null) completed.SetResult();
            else completed.SetException(error);
        });
        return completed.Task.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken);
    }

    private static void WriteAndWait(WriteAheadLog log, ulong index, List<(ulong Sequence, int Thread)> done)
    {
        using var completed = new ManualResetEventSlim();
        log.Append(Write(index), (write, _) =>
        {
            Done(done, write.Sequence);
            completed.Set();
        });
        completed.Wait(TestContext.Current.CancellationToken);
    }

    private static void Done(List<(ulong Sequence, int Thread)> done, ulong sequence) =>
        done.Add((sequence, Environment.CurrentManagedThreadId));

    private static LogWrite Write(ulong index, int bytes = 50) =>
        new(index, null, [new(new(new(1), new(index)), EntryKind.Command, new byte[bytes])], null);
}
