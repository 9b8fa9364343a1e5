// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Raft.Consensus;
using Raft.InMemory;
using Raft.Node.Ports;
using Raft.Storage.Log;

namespace Raft.Storage.Tests;

public sealed class SpareLogTests
{
    private static readonly LogIdentity Identity = new(0xC0FFEE, new(7));
    private static readonly LogOptions Options = new() { SegmentBytes = 4096, FrameBytesMax = 2000, ZeroAhead = false, KeepsSpare = true };

    [Fact]
    public void Returns_the_committed_entries_after_conflicts_snapshots_drops_and_crashes() => Gen.Int.Seeded().Sample(seed =>
    {
        var random = new Random(seed);
        var (disk, log) = Create();
        var (model, dropped) = (LogModel.Empty, LogIndex.Zero);
        for (ulong sequence = 1; sequence < 100; sequence++)
        {
            var write = model.Next(random, sequence);
            log.Append([write]);
            model = model.After(write);
            if (random.Next(3) == 0)
                log.CompactUpTo(model.IdAt(model.Committed));
            if (random.Next(20) == 0)
                log.Spare.DropBefore(dropped = LogIndex.Max(dropped, new((ulong)random.Next((int)model.Committed.Value + 1))))?.Invoke();
            if (random.Next(10) == 0)
                log = SegmentedLog.Open(disk = disk.Crash(random.Next), Options, Identity).Log;
        }

        var oldest = log.Spare.Oldest;
        Assert.True(oldest <= LogIndex.Max(dropped, model.Snapshot.Index.Next));
        var from = LogIndex.Max(oldest, model.Snapshot.Index.Next).Next;
        for (from = new(from.Value + (ulong)random.Next(20)); from <= model.Committed;)
        {
            var (previous, entries) = log.Spare.Read(from, model.Committed)!.Value;
            Assert.Equal(model.IdAt(from.Previous), previous);
            Assert.Equal(
                model.Entries.SkipWhile(entry => entry.Id.Index < from).Take(entries.Count).Select(Describe), entries.Select(Describe));
            from = entries[^1].Id.Index.Next;
        }

        Assert.Null(log.Spare.Read(oldest, model.Committed));
    }, iter: 300);

    [Fact]
    public void A_start_reads_no_spare_segment_and_a_damaged_one_hides_only_the_older_entries()
    {
        var (disk, log) = Create(entries: 40);
        var (name, damaged) = (ListSpare(disk)[1], log.Spare.Segments[1]);
        var bytes = disk[name];
        bytes[500] ^= 1;
        disk[name] = bytes;

        var (reopened, recovered) = SegmentedLog.Open(disk, Options, Identity);

        Assert.Empty(recovered.Entries);
        Assert.Equal(new LogIndex(1), reopened.Spare.Oldest);
        var failure = Assert.Throws<IOException>(() => reopened.Spare.Read(damaged.Last, new(40)));
        Assert.Contains(name, failure.Message, StringComparison.Ordinal);
        Assert.Equal(damaged.Last.Next, reopened.Spare.Oldest);
        Assert.NotNull(reopened.Spare.Read(damaged.Last.Next.Next, new(40)));
    }

    [Fact]
    public void Segments_before_a_gap_are_not_offered_and_can_be_deleted()
    {
        var (disk, log) = Create(entries: 40);
        disk.Delete(ListSpare(disk)[2]);

        var spare = SegmentedLog.Open(disk, Options, Identity).Log.Spare;
        spare.DropBefore(spare.Oldest)!();

        Assert.Equal(log.Spare.Segments[2].Last.Next, spare.Oldest);
        Assert.Equal(log.Spare.Segments.Skip(3), spare.Segments);
        Assert.Equal(ListSpare(disk).Length * Options.SegmentBytes, spare.Bytes);
    }

    private static (InMemoryDisk Disk, SegmentedLog Log) Create(ulong entries = 0)
    {
        var disk = new InMemoryDisk();
        SegmentedLog.Create(disk, Options, Identity);
        var log = SegmentedLog.Open(disk, Options, Identity).Log;
        for (var index = 1UL; index <= entries; index++)
            log.Append([new LogWrite(index, null, [new(new(new(1), new(index)), EntryKind.Command, new byte[900])], null)]);
        log.CompactUpTo(new(new(1), new(entries)));
        return (disk, log);
    }

    private static string[] ListSpare(InMemoryDisk disk) =>
        [.. disk.List().Where(name => name.EndsWith(".spare", StringComparison.Ordinal))];

    private static string Describe(LogEntry entry) => $"{entry.Id} {entry.Kind} {Convert.ToHexString(entry.Data.Span)}";
}
