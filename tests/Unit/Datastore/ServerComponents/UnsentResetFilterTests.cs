// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Connections;

namespace Raft.ServerComponents.Tests;

public sealed class UnsentResetFilterTests
{
    private const byte Headers = 1, Reset = 3;

    private static readonly byte[] Preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray();

    private readonly FakeTimeProvider _time = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>Payloads imitate resets, the input can end anywhere, and both sides use random pieces.</summary>
    [Fact]
    public async Task Only_the_type_of_a_valid_reset_of_an_unopened_stream_changes()
    {
        var discarded = 0;
        for (var seed = 0; seed < 2_000; seed++)
        {
            var random = new Random(seed);
            List<byte> sent = [.. Preface], expected = [.. Preface];
            var (highest, end) = (0, random.Next(1_000));
            while (sent.Count < end)
            {
                var (type, stream) = (random.Next(2) == 0 ? Reset : (byte)random.Next(11), random.Next(highest + 6));
                byte[] payload = random.Next(3) switch
                {
                    0 => Frame(Reset, highest + 1, new byte[4]),
                    1 => random.GetItems<byte>([0, 1, 3, 4, 255], random.Next(40)),
                    _ => new byte[4],
                };
                var frame = Frame(type, stream | (random.Next(8) == 0 ? int.MinValue : 0), payload);
                sent.AddRange(frame);
                highest = type == Headers ? Math.Max(highest, stream) : highest;
                if (type == Reset && payload.Length == 4 && stream > highest && stream % 2 == 1 && expected.Count + 9 <= end)
                    (frame[3], discarded) = (UnsentResetFilter.DiscardedType, discarded + 1);
                expected.AddRange(frame);
            }

            Assert.True(expected[..end].SequenceEqual(await PassAsync([.. sent[..end]], random)), $"seed {seed}");
        }

        Assert.True(discarded > 1_000);
    }

    [Fact]
    public async Task Random_bytes_pass_unchanged()
    {
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            var sent = random.GetItems<byte>([0, 0, 0, 0, 1, 2, 3, 5, 9], random.Next(2_000));
            Assert.Equal(sent, await PassAsync(sent, random));
        }
    }

    [Fact]
    public async Task The_resets_of_a_flood_reach_Kestrel_but_the_count_starts_again_each_second()
    {
        var pipe = new Pipe(new(pauseWriterThreshold: 0));
        var filter = new UnsentResetFilter(new PipeEnds(pipe.Reader, pipe.Writer), _time);
        await pipe.Writer.WriteAsync(Preface, Stop);
        filter.AdvanceTo((await filter.ReadAsync(Stop)).Buffer.End);

        Assert.Equal(0, await CountPassedAsync(UnsentResetFilter.ResetsPerSecondMax));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(5, await CountPassedAsync(UnsentResetFilter.ResetsPerSecondMax + 5));

        async Task<int> CountPassedAsync(int resets)
        {
            var frames = Enumerable.Repeat(Frame(Reset, 1, new byte[4]), resets);
            await pipe.Writer.WriteAsync(frames.SelectMany(frame => frame).ToArray(), Stop);
            var passed = (await filter.ReadAsync(Stop)).Buffer;
            var count = passed.ToArray().Chunk(13).Count(frame => frame[3] == Reset);
            filter.AdvanceTo(passed.End);
            return count;
        }
    }

    private static byte[] Frame(byte type, int stream, byte[] payload)
    {
        byte[] frame = [0, 0, (byte)payload.Length, type, 0, 0, 0, 0, 0, .. payload];
        BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(5), stream);
        return frame;
    }

    /// <summary>A filter that kept reporting the bytes that it holds back would never leave the inner loop.</summary>
    private async Task<List<byte>> PassAsync(byte[] sent, Random random)
    {
        var pipe = new Pipe(new(pauseWriterThreshold: 0, minimumSegmentSize: 16));
        var filter = new UnsentResetFilter(new PipeEnds(pipe.Reader, pipe.Writer), _time);
        List<byte> received = [];
        for (var (at, length) = (0, 0); at < sent.Length; at += length)
        {
            length = Math.Min(sent.Length - at, 1 + random.Next(random.Next(2) == 0 ? 5 : 100));
            await pipe.Writer.WriteAsync(sent.AsMemory(at, length), Stop);
            while (filter.TryRead(out var read))
                Take(read.Buffer);
        }

        await pipe.Writer.CompleteAsync();
        while ((await filter.ReadAsync(Stop)).Buffer is { IsEmpty: false } rest)
            Take(rest);
        return received;

        void Take(ReadOnlySequence<byte> buffer)
        {
            var taken = buffer.Slice(0, random.Next((int)buffer.Length + 1));
            received.AddRange(taken.ToArray());
            filter.AdvanceTo(taken.End, random.Next(2) == 0 ? taken.End : buffer.End);
        }
    }

    private sealed record PipeEnds(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
