// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Raft.Consensus;
using Raft.InMemory;
using Raft.Node.Ports;
using Raft.Storage.Log;

namespace Raft.Storage.Tests;

public sealed class LogSalvageTests
{
    private static readonly LogIdentity Identity = new(0xC0FFEE, new(7));
    private static readonly LogOptions Options = new() { SegmentBytes = 4096, FrameBytesMax = 2000, ZeroAhead = false, KeepsSpare = true };

    private readonly List<string> _warnings = [];

    [Fact]
    public void An_intact_log_gives_all_entries_after_the_store_also_from_spare_segments() => Gen.Int.Seeded().Sample(seed =>
    {
        var (disk, history, applied) = WriteRandomLog(new Random(seed));
        var salvage = new LogSalvage(disk, applied, Assert.Fail);

        var committed = salvage.ReadCommitted(static _ => true).ToList();

        Assert.Equal(After(history[^1], applied), committed.Concat(salvage.Uncommitted).Select(Describe));
        Assert.Equal(history[^1].Committed.Value, applied.Index.Value + (ulong)committed.Count);
    }, iter: 200);

    [Fact]
    public void A_damaged_log_gives_a_part_of_a_log_that_the_member_once_had() => Gen.Int.Seeded().Sample(seed =>
    {
        var random = new Random(seed);
        var (disk, history, applied) = WriteRandomLog(random);
        foreach (var name in disk.List().Where(name => disk[name].Length > 0 && random.Next(5) == 0))
        {
            var (bytes, offset) = (disk[name], random.Next(disk[name].Length));
            bytes[offset] ^= 0x10;
            disk[name] = random.Next(3) == 0 ? bytes[..offset] : bytes;
            if (random.Next(4) == 0)
                disk.Delete(name);
        }

        var salvage = new LogSalvage(disk, applied, static _ => { });
        var committed = salvage.ReadCommitted(static _ => true).Select(Describe).ToList();

        List<string> all = [.. committed, .. salvage.Uncommitted.Select(Describe)];
        Assert.Equal(After(history[^1], applied).Take(committed.Count), committed);
        Assert.Contains(history, model => After(model, applied).Take(all.Count).SequenceEqual(all));
    }, iter: 500);

    [Fact]
    public void Entries_that_a_lost_frame_has_replaced_are_not_joined_with_later_ones()
    {
        var disk = Write(Entry(1, 2, commit: 2), Entry(1, 3, commit: 2), Entry(2, 3, commit: 2), Entry(2, 4, commit: 4));
        Damage(disk, term: 2, index: 3);

        Assert.Equal(("1/2", "1/3"), Salvage(disk, Id(1, 1)));
        Assert.Contains(_warnings, warning => warning.Contains("4 to 4 were committed", StringComparison.Ordinal));
    }

    [Fact]
    public void Damage_before_the_index_of_the_store_costs_nothing()
    {
        var disk = Write(Entry(1, 2, commit: 1), Entry(1, 3, commit: 2), Entry(2, 4, commit: 3), Entry(2, 5, commit: 4));
        Damage(disk, term: 1, index: 3);

        Assert.Equal(("2/4", "2/5"), Salvage(disk, Id(1, 3)));
    }

    [Fact]
    public void Entries_after_a_rival_of_the_last_applied_entry_are_not_used()
    {
        var disk = Write(Entry(1, 2, commit: 1), Entry(3, 3, commit: 1));

        Assert.Equal(("", ""), Salvage(disk, Id(2, 2)));
        Assert.Contains("does not continue the store", Assert.Single(_warnings), StringComparison.Ordinal);
    }

    private static (InMemoryDisk Disk, List<LogModel> History, EntryId Applied) WriteRandomLog(Random random)
    {
        var disk = new InMemoryDisk();
        SegmentedLog.Create(disk, Options, Identity);
        using var log = SegmentedLog.Open(disk, Options, Identity).Log;
        List<LogModel> history = [LogModel.Empty];
        while (history.Count < 60)
        {
            // Only a new leader replaces entries.
            var (model, write) = (history[^1], history[^1].Next(random, (ulong)history.Count));
            if (write.Snapshot is not null
                || (write.Entries is [var first, ..] && first.Id.Index <= model.Last && first.Id.Term == model.HardState.Term))
            {
                continue;
            }

            log.Append([write]);
            history.Add(model.After(write));
            if (random.Next(3) == 0 && history.Count < 30)
                log.CompactUpTo(history[^1].IdAt(history[^1].Committed));
        }

        return (disk, history, history[^1].IdAt(history[random.Next(20, history.Count)].Committed));
    }

    private static IEnumerable<string> After(LogModel model, EntryId applied) =>
        model.Entries.Where(entry => entry.Id.Index > applied.Index).Select(Describe);

    private static string Describe(LogEntry entry) => $"{entry.Id} {entry.Kind} {Protocol.Crc32C.Compute(entry.Data.Span)}";

    private static EntryId Id(ulong term, ulong index) => new(new(term), new(index));

    private static byte[] Data(ulong term, ulong index) => System.Text.Encoding.ASCII.GetBytes($"entry {term}/{index}");

    private static LogWrite Entry(ulong term, ulong index, ulong commit) => new(
        index, new HardState(new(term), MemberId.None, new(commit)), [new(Id(term, index), EntryKind.Command, Data(term, index))], null);

    private static InMemoryDisk Write(params LogWrite[] writes)
    {
        var disk = new InMemoryDisk();
        SegmentedLog.Create(disk, Options, Identity);
        using var log = SegmentedLog.Open(disk, Options, Identity).Log;
        foreach (var write in writes.Prepend(new(0, null, [], Id(1, 1))))
            log.Append([write]);
        return disk;
    }

    private static void Damage(InMemoryDisk disk, ulong term, ulong index)
    {
        var name = LogFormat.SegmentName(1);
        var bytes = disk[name];
        bytes[bytes.AsSpan().IndexOf(Data(term, index))] ^= 1;
        disk[name] = bytes;
    }

    private (string Committed, string Uncommitted) Salvage(InMemoryDisk disk, EntryId applied)
    {
        var salvage = new LogSalvage(disk, applied, _warnings.Add);
        return (Join(salvage.ReadCommitted(static _ => true)), Join(salvage.Uncommitted));

        static string Join(IEnumerable<LogEntry> entries) =>
            string.Join(' ', entries.Select(static entry => $"{entry.Id.Term.Value}/{entry.Id.Index.Value}"));
    }
}
