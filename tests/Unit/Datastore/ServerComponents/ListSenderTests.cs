// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Text;
using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;
using Raft.KeyValue;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Tests;
using Raft.Limits.Tests;
using Raft.Protocol.Etcd;
using Raft.Server.Api.Gateway;
using Raft.Server.Api.Lists;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Wire;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.ServerComponents.Tests;

/// <summary>Sends lists of 40 parts, each with one value, with a budget that has turns for two parts.</summary>
public sealed class ListSenderTests
{
    private const int Keys = 40;
    private const int ValueBytes = 200_000;
    private const int PartBytes = ValueBytes + 2_000;

    private static readonly RangeRequest All = new() { Key = Bytes("k"), RangeEnd = Bytes("l") };

    private readonly FakeTimeProvider _time = new();
    private readonly TestStore _store = new();
    private readonly ConcurrentQueue<StoreView> _views = [];
    private readonly ResponseBudget _budget;
    private readonly ReadScheduler _reads;
    private readonly RangeResponse _expected;

    public ListSenderTests()
    {
        var limits = TestLimits.WithResponseBytes(8 * PartBytes);
        _budget = new(limits, _time);
        limits.ExpensiveReads.Size = 1;
        _reads = new(limits, _budget, TimeProvider.System);
        for (var key = 0; key < Keys; key++)
            _store.Put($"k{key:00}", new string((char)('A' + key), ValueBytes));
        _expected = _store.Range(All);
    }

    private bool HasOpenView => _views.Any(static view => Record.Exception(() => view.Downgrade) is null);

    [Fact]
    public async Task A_client_that_pauses_holds_one_part_and_then_no_view_but_can_continue()
    {
        var client = new Client();
        var sending = SendAsync(client, client.Call);
        await client.WaitForPartAsync();
        Assert.True(_budget.ReservedBytes > PartBytes);

        await _time.AdvanceUntilAsync(() => _budget.ReservedBytes <= PartBytes, stepSeconds: 0.1);
        Assert.True(HasOpenView);
        await _time.AdvanceUntilAsync(() => !HasOpenView, stepSeconds: 10);
        _store.Delete("k", "l");

        Assert.Equal(_expected, await client.ReadAllAsync(sending));
        Assert.Equal((0, false), (_budget.ReservedBytes, HasOpenView));
    }

    [Fact]
    public async Task A_client_that_trickles_cannot_keep_its_first_view_for_ever()
    {
        var (client, started) = (new Client(), _time.GetTimestamp());
        var sending = SendAsync(client, client.Call);
        while (_views.Count < 2 && await client.WaitForPartAsync())
        {
            _time.Advance(ListSender.IdleViewTimeMax * 0.9);
            await client.TakePartAsync();
        }

        Assert.InRange(_time.GetElapsedTime(started), ListSender.ViewTimeMax, ListSender.ViewTimeMax * 1.5);
        Assert.Equal(_expected, await client.ReadAllAsync(sending));
    }

    [Fact]
    public async Task A_stopping_member_gets_its_view_back_at_once()
    {
        using var stopping = new CancellationTokenSource();
        var client = new Client();
        var sending = SendAsync(client, client.Call, stopping: stopping.Token);
        await client.WaitForPartAsync();

        await stopping.CancelAsync();

        await _time.AdvanceUntilAsync(() => !HasOpenView, stepSeconds: 0);
        Assert.Equal(_expected, await client.ReadAllAsync(sending));
    }

    [Fact]
    public async Task More_lists_than_turns_all_complete_within_the_budget()
    {
        var clients = Enumerable.Range(0, 12).Select(number => new Client((byte)(number % 3))).ToList();
        var peak = 0L;

        var lists = await Task.WhenAll(clients.Select((client, number) => client.ReadAllAsync(
            SendAsync(client, client.Call, new(All) { SortTarget = (RangeRequest.Types.SortTarget)(number % 2 * 3) }),
            onPart: () => Volatile.Write(ref peak, Math.Max(Volatile.Read(ref peak), _budget.ReservedBytes)))));

        Assert.All(lists, list => Assert.Equal(_expected, list));
        Assert.InRange(peak, ValueBytes, 6 * PartBytes);
        Assert.Equal(0, _budget.ReservedBytes);
    }

    /// <summary>Regression test: the outlines of later parts used up the turn of the first, and the list scanned them for ever.</summary>
    [Fact]
    public async Task Lists_complete_with_any_amount_of_spare_memory()
    {
        for (var key = 0; key < 2_000; key++)
            _store.Put($"m{key:0000}", new string('m', key % 10 == 0 ? 100 : 520));
        var request = new RangeRequest { Key = Bytes("k39"), RangeEnd = Bytes("n") };
        var expected = _store.Range(request);

        for (var taken = 4 * PartBytes; taken > 0; taken -= PartBytes / 2)
        {
            using var other = await _budget.ReserveMessageAsync(new FakeCall(7).Context, taken, TimeSpan.Zero);
            var (client, json) = (new Client(), new FakeCall());
            using var body = new MemoryStream();
            json.Context.Response.Body = body;
            using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            await using var ending = limit.Token.Register(() => Array.ForEach([client.Call, json], static call => call.Abort()));

            Assert.Equal(expected, await client.ReadAllAsync(SendAsync(client, client.Call, request)));
            await SendAsync(new JsonListWriter(json.Context), json, request);

            Assert.Equal(expected, RangeResponse.Parser.ParseJson(Encoding.UTF8.GetString(body.ToArray())));
            Assert.Equal(taken, _budget.ReservedBytes);
        }
    }

    [Fact]
    public async Task Clients_that_have_stopped_delay_no_short_response_and_are_ended_when_a_list_needs_their_memory()
    {
        var stopped = new List<Task>();
        for (var client = new Client(0); stopped.Count < 5; client = new((byte)stopped.Count))
        {
            stopped.Add(SendAsync(client, client.Call));
            await client.WaitForPartAsync();
            await _time.AdvanceUntilAsync(() => _budget.ReservedBytes <= stopped.Count * PartBytes, stepSeconds: 0.1);
        }

        var (get, reader) = (new Client(), new Client());
        var one = await get.ReadAllAsync(SendAsync(get, get.Call, new() { Key = Bytes("k07") }));
        Assert.Equal(_expected.Kvs[7], Assert.Single(one.Kvs));
        Assert.DoesNotContain(stopped, static list => list.IsCompleted);

        reader.Call.Context.Request.Headers.GrpcTimeout = "1H"; // otherwise, it would give up while the test's clock runs ahead
        var waiting = reader.ReadAllAsync(SendAsync(reader, reader.Call));
        await _time.AdvanceUntilAsync(() => stopped.Exists(static list => list.IsCompleted));
        Assert.Equal(_expected, await waiting);
        Assert.DoesNotContain(stopped, static list => list.IsCompletedSuccessfully);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_unary_list_that_fails_midway_is_padded_to_a_valid_message_and_ends_with_the_error(int extraBytes)
    {
        _store.Put("k99", new string('x', 1_000 + extraBytes));
        var (call, pipe) = (new FakeCall(), new Pipe());
        call.Context.Features.Set<IHttpResponseBodyFeature>(new StreamResponseBodyFeature(pipe.Writer.AsStream()));
        var sending = SendAsync(new UnaryListWriter(call.Context), call);
        await PauseAndCompactAsync(pipe.Reader);

        using var received = new MemoryStream();
        var copying = pipe.Reader.CopyToAsync(received, TestContext.Current.CancellationToken);
        Assert.Equal(StatusCode.OutOfRange, (await Assert.ThrowsAsync<RpcException>(() => sending)).StatusCode);
        await pipe.Writer.CompleteAsync();
        await copying;

        Assert.True(MessageFrame.IsSingleUncompressed(new(received.ToArray())));
        Assert.True(RangeResponse.Parser.ParseFrom(received.ToArray().AsSpan(MessageFrame.PrefixBytes)).More);
    }

    [Fact]
    public async Task A_JSON_list_that_fails_midway_breaks_the_response()
    {
        var (call, pipe) = (new FakeCall(), new Pipe());
        call.Context.Response.Body = pipe.Writer.AsStream();
        var sending = SendAsync(new JsonListWriter(call.Context), call);
        await PauseAndCompactAsync(pipe.Reader);

        using var received = new MemoryStream();
        var copying = pipe.Reader.CopyToAsync(received, TestContext.Current.CancellationToken);
        await Assert.ThrowsAsync<RpcException>(() => sending);
        await pipe.Writer.CompleteAsync();
        await copying;

        Assert.True(call.RequestAborted.IsCancellationRequested);
        Assert.ThrowsAny<System.Text.Json.JsonException>(() => System.Text.Json.JsonDocument.Parse(received.ToArray()));
    }

    [Theory]
    [InlineData("k", "l", 0)]
    [InlineData("k", "l", 3)]
    [InlineData("k00", "", 0)]
    [InlineData("a", "b", 0)]
    public async Task A_JSON_list_has_the_text_of_the_whole_response(string key, string end, int limit)
    {
        var (call, request) = (new FakeCall(), new RangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), Limit = limit });
        using var body = new MemoryStream();
        call.Context.Response.Body = body;

        await SendAsync(new JsonListWriter(call.Context), call, request);

        Assert.Equal(
            Encoding.UTF8.GetString(JsonResponse.Format(_store.Range(request), isStreamed: false).Span), Encoding.UTF8.GetString(body.ToArray()));
    }

    private async Task PauseAndCompactAsync(PipeReader response)
    {
        response.AdvanceTo((await response.ReadAsync(TestContext.Current.CancellationToken)).Buffer.Start);
        await _time.AdvanceUntilAsync(() => !HasOpenView, stepSeconds: 10);
        _store.Delete("k", "l");
        _store.Compact(_store.Revision);
    }

    private Task SendAsync(ListWriter writer, FakeCall call, RangeRequest? request = null, CancellationToken stopping = default)
    {
        var list = new RangeList(OpenView, request ?? All);
        return new ListSender(new(list, static header => header, static () => 0, stopping), writer, call.Context, _budget, _reads, _time)
            .SendAsync();

        StoreView OpenView()
        {
            lock (_store)
            {
                var view = _store.Store.OpenView();
                _views.Enqueue(view);
                return view;
            }
        }
    }

    /// <summary>A client that takes each part only when the test says so.</summary>
    private sealed class Client(byte address = 100) : ListWriter
    {
        private readonly Channel<TaskCompletionSource> _writes = Channel.CreateUnbounded<TaskCompletionSource>();
        private readonly RangeResponse _received = new();

        public FakeCall Call { get; } = new(address);

        public override Task StartAsync(ResponseHeader header, long bytes)
        {
            _received.Header = header;
            return Task.CompletedTask;
        }

        public override Task WriteAsync(ReadOnlyMemory<byte> bytes, RangeResponse? tail, CancellationToken aborted)
        {
            Assert.InRange(bytes.Length, 1, ListPart.BytesMax);
            _received.MergeFrom(bytes.Span);
            _received.MergeFrom(tail);
            var taken = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            _writes.Writer.TryWrite(taken);
            if (tail is not null)
                _writes.Writer.Complete();
            return taken.Task.WaitAsync(aborted);
        }

        public override Task FailAsync()
        {
            _writes.Writer.TryComplete();
            return Task.CompletedTask;
        }

        /// <summary>Returns false after the last part.</summary>
        public Task<bool> WaitForPartAsync() => _writes.Reader.WaitToReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));

        public async Task TakePartAsync() => (await _writes.Reader.ReadAsync()).SetResult();

        public async Task<RangeResponse> ReadAllAsync(Task sending, Action? onPart = null)
        {
            while (await WaitForPartAsync())
            {
                onPart?.Invoke();
                await TakePartAsync();
            }

            await sending;
            return _received;
        }
    }
}
