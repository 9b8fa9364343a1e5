// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Raft.Consensus;
using Raft.InMemory;
using Raft.Node.Ports;
using Raft.Storage.Log;

namespace Raft.Storage.Tests;

public sealed class SegmentedLogTests
{
    private static readonly LogIdentity Identity = new(0xC0FFEE, new(7));
    private static readonly LogOptions Small = new() { SegmentBytes = 4096, FrameBytesMax = 2000, ZeroAhead = false };

    [Theory]
    [InlineData(1_000, true)]
    [InlineData(50_000, false)]
    public void Fills_the_next_segment_with_zeros_only_if_frames_are_small(int entryBytes, bool fills)
    {
        using var log = SegmentedLog.Open(NewDisk(), new() { SegmentBytes = 200_000 }, Identity).Log;
        for (var index = 1UL; index <= (ulong)(150_000 / entryBytes); index++)
            log.Append([new(index, null, [new(new(new(1), new(index)), EntryKind.Command, new byte[entryBytes])], null)]);

        Assert.Equal(fills, log.NeedsNextSegment);
    }

    [Fact]
    public void Recovers_an_empty_log()
    {
        var (_, recovered) = Reopen(NewDisk());
        Assert.Equal(default, recovered.HardState);
        Assert.Equal(EntryId.Zero, recovered.Base);
        Assert.Empty(recovered.Entries);
    }

    [Fact]
    public void Recovers_the_log_after_random_writes_conflicts_snapshots_and_compactions() =>
        Gen.Int.Seeded().Sample(seed =>
        {
            var random = new Random(seed);
            var disk = NewDisk();
            var (log, _) = Reopen(disk);
            var model = LogModel.Empty;
            for (ulong sequence = 1; sequence < 60; sequence++)
            {
                var batch = NextBatch(random, ref sequence, ref model, out _);
                log.Append(batch);
                if (random.Next(4) == 0)
                {
                    log.CompactUpTo(model.IdAt(model.Committed));
                }

                if (random.Next(6) == 0)
                {
                    log.PrepareNextSegment();
                }

                if (random.Next(6) == 0)
                {
                    log.Dispose();
                    (log, var recovered) = Reopen(disk);
                    Assert.True(model.Matches(recovered));
                }
            }

            log.Dispose();
            Assert.True(model.Matches(Reopen(disk).Recovered));
        }, iter: 500);

    [Fact]
    public void A_crash_at_any_operation_leaves_a_log_prefix_that_includes_all_acknowledged_writes() =>
        Gen.Int.Seeded().Sample(seed =>
        {
            var random = new Random(seed);
            var disk = NewDisk();
            var model = LogModel.Empty;
            for (var run = 0; run < 4; run++)
            {
                var (log, _) = Reopen(disk);
                disk.OperationsUntilFailure = random.Next(60);
                var possible = new List<LogModel> { model };
                try
                {
                    for (ulong sequence = 1; ; sequence++)
                    {
                        var batch = NextBatch(random, ref sequence, ref model, out possible);
                        log.Append(batch);
                        possible = [model];
                        if (random.Next(4) == 0)
                        {
                            log.CompactUpTo(model.IdAt(model.Committed));
                        }
                    }
                }
                catch (IOException)
                {
                    disk = random.Next(3) == 0 ? disk.Copy() : disk.Crash(random.Next);
                }

                var (reopened, recovered) = Reopen(disk);
                reopened.Dispose();
                model = possible.FirstOrDefault(candidate => candidate.Matches(recovered))
                    ?? throw new InvalidOperationException("The recovered log matches no prefix of the writes.");
            }
        }, iter: 1000);

    [Fact]
    public void Removes_a_last_frame_that_was_torn_at_any_byte_and_accepts_new_writes()
    {
        var (disk, ends) = ThreeFrames();
        for (var cut = ends[1]; cut < ends[2]; cut++)
        {
            var torn = disk.Copy();
            var content = torn[Segment(1)];
            torn[Segment(1)] = [.. content[..cut], .. new byte[content.Length - cut]];
            var (log, recovered) = Reopen(torn);
            Assert.Equal(2, recovered.Entries.Count);
            log.Append([Write(3, 3, 100)]);
            log.Dispose();
            Assert.Equal(3, Reopen(torn).Recovered.Entries.Count);
        }
    }

    [Fact]
    public void Clears_invalid_data_after_the_last_frame()
    {
        var (disk, ends) = ThreeFrames();
        new Random(1).NextBytes(disk[Segment(1)].AsSpan(ends[2]));
        Assert.Equal(3, Reopen(disk).Recovered.Entries.Count);
        Assert.Equal(-1, disk[Segment(1)].AsSpan(ends[2]).IndexOfAnyExcept((byte)0));
    }

    [Fact]
    public void Rejects_a_flipped_bit_before_the_last_frame_and_changes_nothing()
    {
        var (disk, ends) = ThreeFrames();
        for (var bit = 0; bit < ends[1] * 8; bit++)
        {
            var damaged = Flip(disk, Segment(1), bit);
            var before = damaged[Segment(1)].ToArray();
            var error = Assert.Throws<CorruptLogException>(() => Reopen(damaged));
            Assert.Contains(Segment(1), error.File, StringComparison.Ordinal);
            Assert.InRange(error.Offset, 0, bit / 8);
            Assert.Equal(before, damaged[Segment(1)]);
        }
    }

    [Fact]
    public void Rejects_a_flipped_bit_in_the_last_frame()
    {
        var (disk, ends) = ThreeFrames();
        for (var bit = ends[1] * 8; bit < ends[2] * 8; bit++)
        {
            var damaged = Flip(disk, Segment(1), bit);
            Assert.Throws<CorruptLogException>(() => Reopen(damaged));
        }
    }

    [Fact]
    public void Rejects_a_torn_frame_in_an_earlier_segment()
    {
        var disk = NewDisk();
        var (log, _) = Reopen(disk);
        for (ulong index = 1; ListSegments(disk).Count < 3; index++)
        {
            log.Append([Write(index, index, 300)]);
        }

        log.Dispose();
        var content = disk[Segment(1)];
        var end = content.AsSpan().LastIndexOfAnyExcept((byte)0);
        content.AsSpan(end - 200).Clear();
        Assert.Throws<CorruptLogException>(() => Reopen(disk));
    }

    [Fact]
    public void Rejects_a_log_with_a_missing_segment()
    {
        var disk = NewDisk();
        var (log, _) = Reopen(disk);
        for (ulong index = 1; ListSegments(disk).Count < 4; index++)
        {
            log.Append([Write(index, index, 300)]);
        }

        log.Dispose();
        disk.Delete(Segment(2));
        Assert.Contains(Segment(2), Assert.Throws<CorruptLogException>(() => Reopen(disk)).Message, StringComparison.Ordinal);
        disk.Delete(Segment(1));
        Assert.Throws<CorruptLogException>(() => Reopen(disk)); // no compaction record explains the missing entries
    }

    [Fact]
    public void Does_not_mistake_entry_data_for_a_frame_when_recovering_from_a_torn_write()
    {
        var (disk, ends) = ThreeFrames();
        var frame = disk[Segment(1)][ends[0]..ends[1]];
        var other = NewDisk();
        var (log, _) = Reopen(other);
        var start = other[Segment(1)].AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        log.Append([new(1, null, [new(new(new(1), new(1)), EntryKind.Command, frame)], null)]);
        log.Dispose();
        other[Segment(1)].AsSpan(start + 40, 8).Clear(); // a torn frame whose value contains a frame with a higher number
        other[Segment(1)][other[Segment(1)].AsSpan().LastIndexOfAnyExcept((byte)0)] = 0;
        Assert.Empty(Reopen(other).Recovered.Entries);
    }

    [Fact]
    public void Compaction_deletes_segments_and_preserves_the_hard_state_and_the_start_of_the_log()
    {
        var disk = NewDisk();
        var (log, _) = Reopen(disk);
        var state = new HardState(new(3), new(2), new(50));
        log.Append([new(1, state, [], null)]);
        for (ulong index = 1; index <= 60; index++)
        {
            log.Append([Write(index, index, 300)]);
        }

        var before = disk.List().Count;
        log.CompactUpTo(new(new(1), new(50)));
        Assert.True(disk.List().Count < before - 3);
        log.Dispose();
        var (_, recovered) = Reopen(disk);
        Assert.Equal(state, recovered.HardState);
        Assert.Equal(new EntryId(new(1), new(50)), recovered.Base);
        Assert.Equal(10, recovered.Entries.Count);
    }

    [Fact]
    public void Rejects_the_log_of_another_member_or_cluster()
    {
        var disk = NewDisk();
        Assert.Throws<ForeignLogException>(() => SegmentedLog.Open(disk, Small, Identity with { ClusterId = 1 }));
        Assert.Throws<ForeignLogException>(() => SegmentedLog.Open(disk, Small, Identity with { Member = new(1) }));
    }

    [Fact]
    public void Recovers_a_write_that_is_larger_than_a_segment()
    {
        var disk = NewDisk();
        var (log, _) = Reopen(disk);
        log.Append([Write(1, 1, 10)]);
        log.Append([Write(2, 2, 100_000)]);
        log.Append([Write(3, 3, 10)]);
        log.Dispose();
        Assert.Equal([10, 100_000, 10], Reopen(disk).Recovered.Entries.Select(entry => entry.Data.Length));
    }

    [Fact]
    public void No_segment_is_named_like_a_log_and_the_loss_of_any_is_found()
    {
        var disk = NewDisk();
        var (log, _) = Reopen(disk);
        for (ulong index = 1; index <= 30; index++)
            log.Append([Write(index, index, 500)]);
        log.Dispose();

        Assert.All(ListSegments(disk), static name => Assert.EndsWith(".wal", name, StringComparison.Ordinal));
        Assert.Equal(30, Reopen(disk.Copy()).Recovered.Entries.Count);
        Assert.All(ListSegments(disk), name =>
        {
            var damaged = disk.Copy();
            damaged.Delete(name);
            Assert.Throws<CorruptLogException>(() => Reopen(damaged));
        });
    }

    [Theory]
    [InlineData(100)]
    [InlineData(5_000)]
    public void A_last_segment_that_has_been_cut_is_whole_or_rejected(int entryBytes)
    {
        var disk = NewDisk();
        var (log, _) = Reopen(disk);
        for (ulong index = 1; index <= 3; index++)
            log.Append([Write(index, index, entryBytes)]);
        log.Dispose();

        var last = ListSegments(disk)[^1];
        var end = disk[last].AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        for (var cut = 0; cut <= disk[last].Length; cut++)
        {
            var damaged = disk.Copy();
            damaged[last] = disk[last][..cut];
            if (cut <= end)
                Assert.Throws<CorruptLogException>(() => Reopen(damaged));
            else
                Assert.Equal(3, Reopen(damaged).Recovered.Entries.Count);
        }
    }

    [Fact]
    public void Continues_after_its_temporary_file_has_been_removed()
    {
        var disk = NewDisk();
        var (log, _) = Reopen(disk);
        log.Append([Write(1, 1, 3_000)]);
        log.PrepareNextSegment();
        disk.Delete(LogFormat.PreparedName);

        log.Append([Write(2, 2, 3_000)]);
        log.Dispose();

        Assert.Equal(2, Reopen(disk).Recovered.Entries.Count);
    }

    private static List<string> ListSegments(InMemoryDisk disk) => [.. disk.List().Where(static name => LogFormat.SegmentNumber(name) > 0)];

    private static InMemoryDisk NewDisk()
    {
        var disk = new InMemoryDisk();
        SegmentedLog.Create(disk, Small, Identity);
        return disk;
    }

    private static (SegmentedLog Log, RecoveredLog Recovered) Reopen(InMemoryDisk disk) => SegmentedLog.Open(disk, Small, Identity);

    private static string Segment(ulong number) => LogFormat.SegmentName(number);

    /// <summary>Returns a log with a single segment and three frames after its header, and the end of each frame.</summary>
    private static (InMemoryDisk Disk, int[] Ends) ThreeFrames()
    {
        var disk = NewDisk();
        var (log, _) = Reopen(disk);
        var ends = new int[3];
        for (ulong index = 1; index <= 3; index++)
        {
            log.Append([Write(index, index, 100)]);
            ends[index - 1] = disk[Segment(1)].AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        }

        log.Dispose();
        return (disk, ends);
    }

    private static LogWrite Write(ulong sequence, ulong index, int bytes)
    {
        var data = new byte[bytes];
        data.AsSpan().Fill(0x77);
        return new(sequence, null, [new(new(new(1), new(index)), EntryKind.Command, data)], null);
    }

    private static InMemoryDisk Flip(InMemoryDisk disk, string name, int bit)
    {
        var copy = disk.Copy();
        copy[name][bit / 8] ^= (byte)(1 << (bit % 8));
        return copy;
    }

    /// <summary>Creates a batch of random writes. Also returns the expected log contents for each prefix of the batch.</summary>
    private static List<LogWrite> NextBatch(Random random, ref ulong sequence, ref LogModel model, out List<LogModel> possible)
    {
        var batch = new List<LogWrite>();
        possible = [model];
        for (var count = random.Next(1, 6); count > 0; count--)
        {
            var write = model.Next(random, sequence++);
            model = model.After(write);
            batch.Add(write);
            possible.Add(model);
        }

        return batch;
    }
}
