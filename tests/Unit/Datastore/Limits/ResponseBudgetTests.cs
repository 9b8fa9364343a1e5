// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Tests;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Limits;

namespace Raft.Limits.Tests;

/// <summary>Tests how responses reserve memory, with 1,000,000 bytes for large responses, and as much for writes.</summary>
public sealed class ResponseBudgetTests
{
    /// <summary>The memory for one part of a response, including its overhead.</summary>
    private const int PartBytes = 100_000;

    private readonly FakeTimeProvider _time = new();
    private readonly LimitTable _limits = TestLimits.WithResponseBytes(2_000_000);
    private readonly ResponseBudget _budget;
    private readonly ReadScheduler _reads;

    public ResponseBudgetTests()
    {
        _budget = new(_limits, _time);
        _reads = new(_limits, _budget, _time);
    }

    [Fact]
    public async Task A_response_keeps_its_reservation_until_the_call_has_ended()
    {
        var call = new FakeCall();
        Assert.Equal(6, await ReadAsync(call, 6));
        Assert.Equal(6 * PartBytes, _budget.ReservedBytes);
        await call.EndAsync();
        Assert.Equal(0, _budget.ReservedBytes);
    }

    /// <summary>Most responses are small and should not incur the overhead of a reservation.</summary>
    [Fact]
    public async Task Small_responses_do_not_need_a_reservation()
    {
        const int SmallBytesMax = ResponseBudget.LargeBytes - ReadProgress.PartOverheadBytes - 1;
        var call = new FakeCall();
        Assert.Equal(1, await _reads.RunAsync(call.Context, SmallBytesMax, static (bytes, read) => Parts(1, read, bytes)));
        await _budget.ReserveForReadAsync(call.Context, ResponseBudget.LargeBytes - 1);
        Assert.Equal((0, 0), (_budget.ReservedBytes, call.PendingCallbacks));
    }

    [Fact]
    public async Task Limits_the_write_responses_that_wait_for_memory()
    {
        var writes = Enumerable.Range(0, 20)
            .Select(_ => WriteAsync(new FakeCall(), 600_000).AsTask()).ToList();

        Assert.Equal(4, writes.Count(static write => !write.IsCompleted));
        Assert.Equal(StatusCode.AlreadyExists, (await Assert.ThrowsAsync<RpcException>(() => writes[^1])).StatusCode);
    }

    [Fact]
    public async Task Retries_the_read_when_another_call_releases_memory()
    {
        var (first, second) = (new FakeCall(), new FakeCall());
        await ReadAsync(first, 5);
        var reported = 0;
        var waiting = _reads.RunAsync(
            second.Context, 5, (count, read) => Parts(count, new TestObserver(onPart: bytes => read.OnPart(Count(bytes))))).AsTask();
        Assert.False(waiting.IsCompleted);
        Assert.InRange(reported, 1, 4 * PartBytes);
        Assert.Equal(5 * PartBytes, _budget.ReservedBytes);

        await first.EndAsync();
        Assert.Equal(5, await waiting);
        Assert.Equal(5 * PartBytes, _budget.ReservedBytes);

        int Count(int bytes)
        {
            reported += bytes;
            return bytes;
        }
    }

    [Fact]
    public async Task A_write_that_waits_too_long_for_memory_gets_an_error_after_which_no_client_resends_it()
    {
        await WriteAsync(new FakeCall(), 7 * PartBytes);
        var written = WriteAsync(new FakeCall(), 5 * PartBytes).AsTask();
        Assert.False(written.IsCompleted);

        _time.Advance(ResponseBudget.WriteTimeout);

        Assert.Equal(StatusCode.AlreadyExists, (await Assert.ThrowsAsync<RpcException>(() => written)).StatusCode);
        Assert.Equal(7 * PartBytes, _budget.ReservedBytes);
    }

    [Fact]
    public async Task A_read_without_a_deadline_fails_only_if_its_queue_stands_still()
    {
        var holder = await _budget.ReserveMessageAsync(new FakeCall().Context, 10 * PartBytes, TimeSpan.Zero);
        var waiting = ReadAsync(new FakeCall(), 5).AsTask();
        for (var move = 0; move < 10; move++)
        {
            holder.Release(1);
            var until = _time.GetUtcNow() + (_budget.StandstillMax / 2);
            await _time.AdvanceUntilAsync(() => _time.GetUtcNow() >= until, stepSeconds: 10);
        }

        Assert.False(waiting.IsCompleted);
        await _time.AdvanceUntilAsync(() => waiting.IsCompleted, stepSeconds: 10);
        Assert.Equal(LimitErrors.NoMemoryForResponse, (await Assert.ThrowsAsync<RpcException>(() => waiting)).Status);
        Assert.Equal(holder.Amount, _budget.ReservedBytes);
    }

    [Fact]
    public async Task A_read_with_a_deadline_waits_until_then()
    {
        var (holder, patient, hasty) = (new FakeCall(), new FakeCall(), new FakeCall());
        (patient.Context.Request.Headers.GrpcTimeout, hasty.Context.Request.Headers.GrpcTimeout) = ("5H", "20m");
        await ReadAsync(holder, 10);
        var waiting = ReadAsync(patient, 5).AsTask();
        _time.Advance(TimeSpan.FromHours(1));

        Assert.Equal(StatusCode.DeadlineExceeded, (await Assert.ThrowsAsync<RpcException>(() => ReadAsync(hasty, 5).AsTask())).StatusCode);
        await holder.EndAsync();
        Assert.Equal(5, await waiting);
    }

    [Fact]
    public async Task A_read_that_exhausts_the_budget_does_not_delay_a_short_response()
    {
        await ReadAsync(new FakeCall(), 50);

        Assert.True(ReadAsync(new FakeCall(), 2).AsTask().IsCompletedSuccessfully);
        Assert.True(_budget.TryReserve(new FakeCall().Context, PartBytes));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_client_that_has_stopped_reading_is_ended_only_when_another_call_needs_its_memory(bool isEvent)
    {
        var stalled = new FakeCall();
        await _budget.ReserveForReadAsync(stalled.Context, 10 * PartBytes);
        var write = Task.Delay(Timeout.Infinite, stalled.RequestAborted);
        var sending = isEvent
            ? _budget.AwaitEventAsync(write, stalled.Context, 10 * PartBytes)
            : _budget.AwaitSendAsync(write, stalled.Context, 10 * PartBytes);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.False(sending.IsCompleted);

        var waiting = ReadAsync(new FakeCall(), 5).AsTask();
        _time.Advance(Permit.StallCheckInterval);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
        await stalled.EndAsync();

        Assert.Equal(5, await waiting);
    }

    [Fact]
    public async Task The_unread_response_to_a_write_gives_its_memory_to_another_write()
    {
        var stalled = new FakeCall();
        await WriteAsync(stalled, 7 * PartBytes);
        Stall(stalled);

        var written = WriteAsync(new FakeCall(), 5 * PartBytes).AsTask();
        _time.Advance(Permit.StallCheckInterval);

        await written.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        Assert.True(stalled.RequestAborted.IsCancellationRequested);
    }

    [Theory]
    [InlineData(1, 1)] // waits only for its own three quarters
    [InlineData(3, 4)] // would not fit without the paused reader either
    public async Task A_paused_reader_stays_if_its_memory_would_not_help_the_waiter(byte client, int parts)
    {
        var paused = new FakeCall(client: 2);
        await _budget.ReserveMessageAsync(paused.Context, 2 * PartBytes, TimeSpan.Zero);
        await WaitAsync(client: 1, parts: 7);
        Stall(paused);

        var waiting = WaitAsync(client, parts);
        await _time.AdvanceUntilAsync(() => waiting.IsCompleted, stepSeconds: 0.25);

        await Assert.ThrowsAsync<RpcException>(() => waiting);
        Assert.False(paused.RequestAborted.IsCancellationRequested);
    }

    /// <summary>Streams reserve one at a time. If each had to wait again before it ends a paused reader, the last would time out.</summary>
    [Fact]
    public async Task A_stream_that_has_queued_ends_a_paused_reader_without_a_further_wait()
    {
        var paused = new FakeCall(client: 1);
        await _budget.ReserveForReadAsync(paused.Context, 7 * PartBytes);
        Stall(paused);

        await _budget.ReserveMessageAsync(new FakeCall(client: 2).Context, 4 * PartBytes, TimeSpan.MaxValue, Permit.StallCheckInterval)
            .AsTask().WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);

        Assert.True(paused.RequestAborted.IsCancellationRequested);
    }

    [Fact]
    public void The_metrics_forget_the_need_of_a_single_call_after_some_minutes()
    {
        using var metrics = new Server.Monitoring.Metrics.LimitMetrics(_limits, _time);
        _limits.ResponseSize.Allows(1_000);
        _time.Advance(TimeSpan.FromMinutes(2));
        _limits.ResponseSize.Allows(10);
        Assert.Equal(1_000, _limits.ResponseSize.Used);

        _time.Advance(TimeSpan.FromMinutes(2));
        Assert.Equal(10, _limits.ResponseSize.Used);
    }

    [Fact]
    public async Task Of_several_paused_readers_only_as_many_are_ended_as_the_waiter_needs()
    {
        FakeCall[] paused = [new(client: 1), new(client: 2), new(client: 3)];
        foreach (var (call, parts) in paused.Zip([3, 4, 3]))
        {
            await _budget.ReserveForReadAsync(call.Context, parts * PartBytes);
            Stall(call);
        }

        var waiting = WaitAsync(client: 4, parts: 4);
        _time.Advance(Permit.StallCheckInterval);

        await waiting;
        Assert.Equal([false, true, false], paused.Select(static call => call.RequestAborted.IsCancellationRequested));
    }

    [Theory]
    [InlineData(false, StatusCode.ResourceExhausted)]
    [InlineData(true, StatusCode.AlreadyExists)]
    public async Task Only_a_transaction_that_has_written_is_reported_as_applied(bool hasPut, StatusCode code)
    {
        var range = new ResponseOp { ResponseRange = new() { Kvs = { new Protocol.Etcd.KeyValue { Value = Zeros(5 * PartBytes) } } } };
        var response = new TxnResponse { Responses = { range, hasPut ? new ResponseOp { ResponsePut = new() } : new ResponseOp() } };
        await WriteAsync(new FakeCall(), 7 * PartBytes);

        var reserving = _budget.ReserveForWriteAsync(new FakeCall().Context, response).AsTask();
        _time.Advance(ResponseBudget.WriteTimeout);

        Assert.Equal(code, (await Assert.ThrowsAsync<RpcException>(() => reserving)).StatusCode);
    }

    [Fact]
    public async Task A_read_that_exhausts_the_budget_does_not_delay_the_response_to_a_write()
    {
        await ReadAsync(new FakeCall(), 50);

        Assert.True(WriteAsync(new FakeCall(), PartBytes).AsTask().IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_write_transaction_with_a_large_range_does_not_delay_the_responses_to_other_writes()
    {
        await WriteAsync(new FakeCall(), 50 * PartBytes);

        Assert.True(WriteAsync(new FakeCall(), PartBytes).AsTask().IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_single_response_can_exceed_the_budget()
    {
        var call = new FakeCall();
        Assert.Equal(50, await ReadAsync(call, 50));
        await _budget.ReserveForReadAsync(call.Context, 100 * PartBytes);
        Assert.Equal(150 * PartBytes, _budget.ReservedBytes);
    }

    /// <summary>Regression test: calls reserved memory for the response first and for its JSON later, and blocked each other.</summary>
    [Fact]
    public async Task A_JSON_stream_reserves_memory_for_all_of_its_copies_up_front()
    {
        var (first, second, third) = (new FakeCall(), new FakeCall(), new FakeCall());
        foreach (var call in new[] { first, second, third })
        {
            _budget.UseJsonStream(call.Context);
        }

        await ReadAsync(first, 1);
        var all = _budget.ReservedBytes;
        Assert.InRange(all, 6 * PartBytes, 8 * PartBytes);
        await _budget.EnsureReservedAsync(first.Context, new Protocol.Etcd.KeyValue { Value = Zeros(PartBytes - 4) });
        Assert.Equal(all, _budget.ReservedBytes);

        var waiting = ReadAsync(second, 1).AsTask();
        Assert.False(waiting.IsCompleted);
        Assert.Equal(all, _budget.ReservedBytes);
        await first.EndAsync();
        Assert.Equal(1, await waiting);
    }

    [Fact]
    public async Task Runs_an_expensive_read_outside_the_thread_pool()
    {
        var isPooled = await _reads.RunAsync(new FakeCall().Context, 0, static (_, read) =>
        {
            read.OnWork(); // a range also reports keys that it scans but does not return
            return Thread.CurrentThread.IsThreadPoolThread;
        });
        Assert.False(isPooled);
    }

    [Fact]
    public async Task Aborts_an_expensive_read_when_its_client_cancels_the_call()
    {
        using var canceled = new CancellationTokenSource();
        var call = new FakeCall();
        call.Context.RequestAborted = canceled.Token;
        var reports = 0;
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await _reads.RunAsync<int, int>(call.Context, 0, (_, read) =>
        {
            while (true)
            {
                read.OnWork();
                if (++reports == 3)
                {
                    canceled.Cancel();
                }
            }
        }));
        Assert.Equal(3, reports);
    }

    [Fact]
    public async Task Does_not_start_a_read_whose_client_has_canceled_the_call()
    {
        var call = new FakeCall();
        call.Context.RequestAborted = new CancellationToken(canceled: true);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
            await _reads.RunAsync<int, int>(call.Context, 0, static (_, _) => throw new InvalidOperationException()));
    }

    private static ByteString Zeros(int bytes) => UnsafeByteOperations.UnsafeWrap(new byte[bytes]);

    private ValueTask WriteAsync(FakeCall call, int bytes) =>
        _budget.ReserveForWriteAsync(call.Context, new PutResponse { PrevKv = new() { Value = Zeros(bytes) } });

    /// <summary>Lets a call send for an hour without progress. Its memory is released when it is ended.</summary>
    private void Stall(FakeCall call)
    {
        _ = _budget.AwaitSendAsync(Task.Delay(Timeout.Infinite, call.RequestAborted), call.Context, bytes: 0)
            .ContinueWith(_ => call.EndAsync(), TaskScheduler.Default);
        _time.Advance(TimeSpan.FromHours(1));
    }

    /// <summary>Starts a call that waits for the memory of large responses.</summary>
    private Task<Permit> WaitAsync(byte client, int parts) =>
        _budget.ReserveMessageAsync(new FakeCall(client).Context, parts * PartBytes, TimeSpan.FromSeconds(5)).AsTask();

    private ValueTask<int> ReadAsync(FakeCall call, int parts) =>
        _reads.RunAsync(call.Context, parts, static (count, read) => Parts(count, read));

    private static int Parts(int count, IReadObserver read, int bytesEach = PartBytes - ReadProgress.PartOverheadBytes)
    {
        for (var part = 0; part < count; part++)
        {
            read.OnPart(bytesEach);
        }

        return count;
    }
}
