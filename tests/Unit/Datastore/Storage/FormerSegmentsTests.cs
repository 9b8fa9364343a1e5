// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.InMemory;
using Raft.Node.Ports;
using Raft.Storage.Log;
using Raft.Storage.Migration;

namespace Raft.Storage.Tests;

public sealed class FormerSegmentsTests
{
    private const int Entries = 20;

    private static readonly LogOptions Small = new() { SegmentBytes = 4096 };
    private static readonly LogIdentity Identity = new(7, new(3));

    /// <summary>The last of these segments could end directly after a frame, or within a torn one.</summary>
    [Theory]
    [InlineData(0, Entries)]
    [InlineData(100, Entries - 1)]
    public void A_crash_at_any_operation_of_the_migration_loses_nothing(int tornBytes, int remaining)
    {
        var former = CreateFormerLog(tornBytes);
        for (var (operations, isComplete) = (0, false); !isComplete; operations++)
        {
            var disk = former.Copy();
            disk.OperationsUntilFailure = operations;
            isComplete = Record.Exception(() => FormerSegments.Migrate(disk, Small, Identity)) is not IOException;
            for (var seed = 0; seed < 20; seed++)
            {
                var crashed = disk.Crash(new Random(seed).Next, renamesAtomically: true);
                FormerSegments.Migrate(crashed, Small, Identity);

                Assert.All(crashed.List(), static name => Assert.EndsWith(".wal", name, StringComparison.Ordinal));
                Assert.Equal(remaining, SegmentedLog.Open(crashed, Small, Identity).Recovered.Entries.Count);
            }
        }
    }

    [Fact]
    public void A_damaged_log_keeps_its_names()
    {
        var disk = CreateFormerLog(tornBytes: 0);
        var names = disk.List();
        disk[names.Min()!][200] ^= 1;

        Assert.Throws<CorruptLogException>(() => FormerSegments.Migrate(disk, Small, Identity));

        Assert.Equal(names, disk.List());
    }

    private static InMemoryDisk CreateFormerLog(int tornBytes)
    {
        var disk = new InMemoryDisk();
        SegmentedLog.Create(disk, Small, Identity);
        using (var log = SegmentedLog.Open(disk, Small, Identity).Log)
        {
            for (ulong index = 1; index <= Entries; index++)
            {
                var entry = new LogEntry(new(new(1), new(index)), EntryKind.Command, Enumerable.Repeat((byte)1, 500).ToArray());
                log.Append([new LogWrite(index, null, [entry], null)]);
            }
        }

        disk.Delete(disk.List().Single(static name => LogFormat.MarkedNumber(name) is not null));
        var last = disk.List().Max()!;
        var end = disk[last].AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        disk[last] = disk[last][..(end - tornBytes)];
        foreach (var name in disk.List())
            disk.Rename(name, Path.ChangeExtension(name, ".log"));
        return disk.Copy();
    }
}
