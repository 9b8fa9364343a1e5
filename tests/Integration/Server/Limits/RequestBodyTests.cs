// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.IO.Pipelines;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Time.Testing;
using Raft.Protocol.Etcd;
using Raft.Server.Api.Gateway;
using Raft.Server.Calls.Admission.Requests;
using Raft.Server.Limits;

namespace Raft.Server.Tests.Limits;

/// <summary>Tests requests that arrive slowly, incompletely or in many parts.</summary>
public sealed class RequestBodyTests
{
    private static readonly string[] SingleRequestMethods =
        ["etcdserverpb.KV/Put", "etcdserverpb.Maintenance/Snapshot", "grpc.health.v1.Health/Watch"];

    private static readonly Limit Pause = new LimitTable(new()).RequestPause;
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(Pause.Capacity);

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Rejects_an_incomplete_body_after_a_timeout()
    {
        var (time, budget, pipe) = (new FakeTimeProvider(), CreateLimiter(), new Pipe());
        using (var permit = budget.CreatePermit(new(new FeatureCollection())))
        using (var body = new RequestBodyReader(pipe.Reader, permit, Pause, time))
        {
            await pipe.Writer.WriteAsync(new byte[8 * 1024], Stop);
            Assert.True(await body.TryReadAsync());
            Assert.Equal(8 * 1024, budget.Limit.Used);
            body.AdvanceTo(body.Buffer.Start);
            var more = body.TryReadAsync();
            Assert.False(more.IsCompleted);
            time.Advance(Interval);
            Assert.False(await more);
            Assert.Equal(StatusCode.DeadlineExceeded, body.Rejection.StatusCode);
        }

        Assert.Equal(0, budget.Limit.Used);
    }

    [Fact]
    public async Task Accepts_a_body_that_arrives_slowly()
    {
        var (time, pipe) = (new FakeTimeProvider(), new Pipe(new PipeOptions(pauseWriterThreshold: 0)));
        using var permit = CreateLimiter().CreatePermit(new(new FeatureCollection()));
        using var body = new RequestBodyReader(pipe.Reader, permit, Pause, time);
        for (var part = 1; part <= 20; part++)
        {
            time.Advance(Interval * 0.9);
            await pipe.Writer.WriteAsync(new byte[RequestBodyReader.IntervalBytesMin], Stop);
            Assert.True(await body.TryReadAsync());
            Assert.Equal(part * RequestBodyReader.IntervalBytesMin, body.Buffer.Length);
            body.AdvanceTo(body.Buffer.Start);
        }
    }

    [Fact]
    public async Task A_stream_reserves_memory_only_for_unconsumed_bytes()
    {
        var (time, budget, pipe) = (new FakeTimeProvider(), CreateLimiter(), new Pipe());
        using var permit = budget.CreatePermit(new(new FeatureCollection()));
        using var body = new RequestBodyReader(pipe.Reader, permit, Pause, time, isStream: true);
        await pipe.Writer.WriteAsync(new byte[16 * 1024], Stop);
        Assert.True(await body.TryReadAsync());
        Assert.Equal(16 * 1024, budget.Limit.Used);
        body.AdvanceTo(body.Buffer.GetPosition(11 * 1024));
        Assert.Equal(5 * 1024, budget.Limit.Used);
        var more = body.TryReadAsync();
        time.Advance(10 * Interval);
        await pipe.Writer.WriteAsync(new byte[1], Stop);
        Assert.True(await more);
    }

    /// <summary>A parser that restarted whenever a part arrived would read most parts thousands of times.</summary>
    [Fact]
    public async Task Parses_a_fragmented_JSON_body_in_linear_time()
    {
        var text = $$$"""{"compare":[{{{string.Join(',', Enumerable.Repeat("""{"key":"YQ=="}""", 1000))}}}]}""";
        var reader = new PartReader(text, bytesEach: 15);
        using var permit = CreateLimiter().CreatePermit(new(new FeatureCollection()));
        using var body = new RequestBodyReader(reader, permit, Pause, TimeProvider.System);
        var values = 0;
        await foreach (var value in GatewayJson.ReadValuesAsync(body, Protocol.Etcd.TxnRequest.Descriptor, 1 << 20))
        {
            Assert.Equal(Protocol.Etcd.TxnRequest.Parser.ParseJson(text), value.ToMessage(Protocol.Etcd.TxnRequest.Descriptor));
            values++;
        }

        Assert.Equal(1, values);
        Assert.InRange(reader.Reads, text.Length / 15, text.Length);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task Incomplete_requests_time_out_and_do_not_block_other_requests()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var member = cluster.Members[0];
        using var http = new HttpClient { Timeout = Timeout.InfiniteTimeSpan };
        var halfSent = Enumerable.Range(0, 70).Select(_ => new HalfSentMessage()).ToList();
        var calls = halfSent.ConvertAll(put => http.SendAsync(
            put.To(member, SingleRequestMethods[halfSent.IndexOf(put) % SingleRequestMethods.Length]),
            HttpCompletionOption.ResponseHeadersRead,
            Stop));
        await Task.WhenAll(halfSent.Select(put => put.IsHalfSent));

        var put = await new KV.KVClient(cluster.GetChannel(member)).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("a"), Value = UnsafeByteOperations.UnsafeWrap(new byte[1_000_000]) },
            cancellationToken: Stop);
        Assert.Equal(2, put.Header.Revision);
        foreach (var response in await Task.WhenAll(calls))
        {
            using (response)
            {
                Assert.Equal("4", Assert.Single(response.Headers.GetValues("grpc-status")));
            }
        }

        halfSent.ForEach(static put => put.Dispose());
    }

    /// <summary>Delivers a request body in parts and counts how often the parts are read.</summary>
    private sealed class PartReader(string text, int bytesEach) : PipeReader
    {
        private readonly byte[] _bytes = System.Text.Encoding.ASCII.GetBytes(text);
        private Segment? _first;
        private Segment? _last;
        private int _arrived;

        public int Reads { get; private set; }

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            if (_arrived < _bytes.Length)
            {
                var part = new Part(this, _bytes.AsMemory(_arrived, Math.Min(bytesEach, _bytes.Length - _arrived)));
                _last = new Segment(part.Memory, _arrived, _last);
                _first ??= _last;
                _arrived += _last.Memory.Length;
            }

            return new(
                new ReadResult(new(_first!, 0, _last!, _last!.Memory.Length), isCanceled: false, isCompleted: _arrived == _bytes.Length));
        }

        /// <summary>Keeps all parts, because the reader consumes the body only once it is complete.</summary>
        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
        }

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        public override void CancelPendingRead() => throw new NotSupportedException();

        public override void Complete(Exception? exception = null) => throw new NotSupportedException();

        public override bool TryRead(out ReadResult result) => throw new NotSupportedException();

        private sealed class Segment : ReadOnlySequenceSegment<byte>
        {
            public Segment(ReadOnlyMemory<byte> memory, long index, Segment? before)
            {
                (Memory, RunningIndex) = (memory, index);
                if (before is not null)
                {
                    before.Next = this;
                }
            }
        }

        private sealed class Part(PartReader reader, Memory<byte> bytes) : MemoryManager<byte>
        {
            public override Memory<byte> Memory => CreateMemory(bytes.Length);

            public override Span<byte> GetSpan()
            {
                reader.Reads++;
                return bytes.Span;
            }

            public override MemoryHandle Pin(int elementIndex = 0) => throw new NotSupportedException();

            public override void Unpin() => throw new NotSupportedException();

            protected override void Dispose(bool disposing)
            {
            }
        }
    }

    private static FairLimiter CreateLimiter() => new(new LimitTable(new()).RequestMemory);
}
