// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Api.Lists;

/// <summary>
/// Sends one list at the pace of its client, in rounds. A round reserves memory, scans, and sends its parts while it loads their values.
/// The client takes about <see cref="RoundTime"/> for a round. A list that waits for its client holds no thread.
/// </summary>
internal sealed class ListSender(
    ListSource source, ListWriter writer, HttpContext context, ResponseBudget budget, ReadScheduler reads, TimeProvider time)
{
    /// <summary>A client that keeps a round waiting for this long loses what has been read ahead.</summary>
    public static readonly TimeSpan SlowTime = TimeSpan.FromSeconds(1);

    /// <summary>
    /// A list releases its view after one wait of this length, and after <see cref="ViewTimeMax"/> in any case. An open view prevents the
    /// store from purging deleted entries, which slow down scans and take space.
    /// </summary>
    public static readonly TimeSpan IdleViewTimeMax = TimeSpan.FromMinutes(1);

    public static readonly TimeSpan ViewTimeMax = TimeSpan.FromMinutes(20);

    private const long RoundBytesMax = 64 * ListPart.BytesMax;

    private static readonly TimeSpan RoundTime = SlowTime / 4;

    private readonly RangeList _list = source.List;
    private readonly ListMemory _memory = new(budget, context);
    private long _viewOpened = time.GetTimestamp();
    private long _roundBytes = RoundBytesMax;

    /// <summary>The size of the pairs and the tail, if the writer needs it.</summary>
    private long _announcedBytes;

    /// <summary>Whether the list has left the thread pool. Only one that is short enough for a cheap read stays there.</summary>
    private bool _isExpensive;

    /// <summary>The last part that has been written.</summary>
    private ListPart? _written;

    /// <summary>Null until the first part is ready.</summary>
    public ResponseHeader? Header { get; private set; }

    /// <summary>The size of the response so far, as Protobuf encodes it.</summary>
    public long SentBytes { get; private set; }

    /// <summary>How long the list has waited for its client.</summary>
    public TimeSpan ClientTime { get; private set; }

    private ReadAhead Ahead => field ??= new(_memory, writer);

    /// <summary>Sends the list, and releases all that it holds.</summary>
    /// <exception cref="RpcException">The store has rejected the request, a limit has ended it, or the client has left.</exception>
    public async Task SendAsync()
    {
        try
        {
            await SendRoundsAsync();
        }
        catch
        {
            await writer.FailAsync();
            throw;
        }
    }

    private async Task SendRoundsAsync()
    {
        try
        {
            while (_written?.Tail is null)
            {
                if (Ahead.IsEmpty)
                {
                    await ScanAsync();
                }

                await (Ahead.TakeRound(_roundBytes) is { Count: > 0 } parts ? SendRoundAsync(parts) : AwaitTurnAsync());
            }
        }
        finally
        {
            Ahead.Discard();
            _memory.ReleaseAll();
            _list.Dispose();
        }
    }

    private async Task ScanAsync()
    {
        var isFirst = Header is null;
        var (error, bytes) = await reads.RunAsync(
            context, (Sender: this, IsFirst: isFirst), static (scan, progress) => scan.Sender.Scan(scan.IsFirst, progress), !isFirst);
        RpcErrors.ThrowIfError(error);
        if (isFirst)
        {
            (Header, _announcedBytes) = (source.CompleteHeader(new() { Revision = _list.HeaderRevision }), bytes);
        }
    }

    private (StoreError? Error, long Bytes) Scan(bool isFirst, ReadProgress progress)
    {
        (progress.IsIndex, _isExpensive) = (true, progress.IsExpensive);

        // A scan that measures visits every pair anyway, so it keeps as many parts as there is memory for.
        var (measures, isSlow) = (isFirst && writer.NeedsLength, _roundBytes <= ListPart.BytesMax);
        try
        {
            return _list.Scan(_written?.Next ?? default, Take, measures, progress);
        }
        catch
        {
            Ahead.Discard();
            throw;
        }

        bool Take(ListPart part) => Ahead.TryAdd(part, isSlow) && (measures || Ahead.Length < _roundBytes);
    }

    private async Task AwaitTurnAsync()
    {
        Ahead.Discard();
        _memory.ReleasePart();
        await AwaitIdleAsync(_memory.ReservePartAsync(Ahead.NextBytes));
    }

    private async Task SendRoundAsync(List<ListPart> parts)
    {
        var (round, sentBefore, waitedBefore) = (StartRound(parts), SentBytes, ClientTime);
        try
        {
            while (!round.IsOver)
            {
                await SendPartAsync(round, slowAt: waitedBefore + SlowTime);
            }
        }
        finally
        {
            _memory.Free(await round.EndAsync());
        }

        // A round at most doubles, because a slow client seems fast until its socket is full. A stopping member reads nothing ahead.
        var isStopping = source.Stopped.IsCancellationRequested;
        var growth = isStopping ? 0 : Math.Min(2, RoundTime / (ClientTime - waitedBefore));
        _roundBytes = (long)Math.Min((SentBytes - sentBefore) * growth, RoundBytesMax);
        var isViewOld = isStopping || time.GetElapsedTime(_viewOpened) > ViewTimeMax;
        if (!_memory.ReleasePart() || _roundBytes < RoundBytesMax || isViewOld)
        {
            Ahead.Discard();
        }

        if (isViewOld)
        {
            ReleaseView();
        }
    }

    private ListRound StartRound(List<ListPart> parts)
    {
        var (gaps, bytes) = (parts.Sum(static part => part.Gaps), parts.Sum(writer.SizeOf));
        _isExpensive |= parts[^1].Tail is null || !ReadProgress.IsCheap(parts.Sum(static part => part.Pairs) + gaps, bytes);
        var round = new ListRound(parts, writer, _written is null ? Header : null);
        var needsThread = _isExpensive && (gaps > 0 || writer.Converts);
        round.Start(_list, step => reads.RunStepsAsync(context, parts.Count, step, needsThread, source.GetRequests));
        return round;
    }

    /// <param name="slowAt">The <see cref="ClientTime"/> at which the rest of the round is given up.</param>
    private async Task SendPartAsync(ListRound round, TimeSpan slowAt)
    {
        var (part, bytes) = await round.TakeAsync();
        Task sending;
        using (part)
        {
            context.RequestAborted.ThrowIfCancellationRequested();
            if (_written is null)
            {
                await writer.StartAsync(Header!, _announcedBytes);
                SentBytes = new RangeResponse { Header = Header }.CalculateSize();
            }

            sending = writer.WriteAsync(bytes, part.Tail, context.RequestAborted);
            (_written, SentBytes) = (part, SentBytes + part.Length + (part.Tail?.CalculateSize() ?? 0));
        }

        if (!sending.IsCompleted)
        {
            var started = time.GetTimestamp();
            if (!await CompletesAsync(sending, slowAt - ClientTime))
            {
                _memory.Free(await round.EndAsync());
                Ahead.Discard();
                await AwaitIdleAsync(AwaitSlowClientAsync(sending));
            }

            ClientTime += time.GetElapsedTime(started);
        }

        await sending;
        _memory.Free(writer.SizeOf(part));
    }

    private async Task AwaitSlowClientAsync(Task sending)
    {
        var guarded = budget.AwaitSendAsync(sending, context, bytes: 0);
        try
        {
            await Call.Of(context).Deadline.WaitAsync(async ended =>
            {
                await guarded.WaitAsync(ended);
                return true;
            });
        }
        catch
        {
            // The write must not outlive the call.
            context.Abort();
            await guarded.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Awaits a task while the list has no scanned parts, and can therefore do without its view.</summary>
    private async Task AwaitIdleAsync(Task waiting)
    {
        if (!await CompletesAsync(waiting, IdleViewTimeMax))
        {
            ReleaseView();
        }

        await waiting;
    }

    /// <summary>Returns false if the time passes first, or if the member is stopping.</summary>
    private async ValueTask<bool> CompletesAsync(Task task, TimeSpan timeout)
    {
        await task.WaitAsync(timeout > TimeSpan.Zero ? timeout : TimeSpan.Zero, time, source.Stopped)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return task.IsCompleted;
    }

    private void ReleaseView()
    {
        _list.ReleaseView();
        _viewOpened = time.GetTimestamp();
    }
}
