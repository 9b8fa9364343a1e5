// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Ports;
using Raft.Simulation.Members;
using Raft.Storage.Disk;

namespace Raft.Simulation.Mutations;

/// <summary>Mutations that break the rules for writing and recovering the write-ahead log.</summary>
internal static class LogMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        new("syncs of the log have no effect", new SyncsNothing()),
        new("the directory is not synced after a log segment was created", new SkipsDirectorySync()),
        new("writes are reported as completed before they are durable", new CompletesTooEarly()),
        new("the log keeps conflicting entries instead of replacing them", new KeepsConflictingEntries()),
        new("recovery loses the last entry", new LosesLastEntry()),
        new("recovery loses the vote", new LosesVote()),
        new("recovery returns to the term of the last entry", new LosesTerm()),
    ];

    private sealed class SyncsNothing : Components
    {
        public override IDisk Disk(IDisk disk) => new FaultyDisk(disk) { Syncs = false };
    }

    private sealed class SkipsDirectorySync : Components
    {
        public override IDisk Disk(IDisk disk) => new FaultyDisk(disk) { SyncsNames = false };
    }

    private sealed class CompletesTooEarly : Components
    {
        public override IWriteAheadLog Log(SimulatedLog log) => new EarlyLog(log);
    }

    private sealed class KeepsConflictingEntries : Components
    {
        public override IWriteAheadLog Log(SimulatedLog log) => new KeepingLog(log);
    }

    private sealed class LosesLastEntry : Components
    {
        public override RecoveredLog Recovered(RecoveredLog log) => log with { Entries = [.. log.Entries.SkipLast(1)] };
    }

    private sealed class LosesVote : Components
    {
        public override RecoveredLog Recovered(RecoveredLog log) => log with { HardState = log.HardState with { Vote = MemberId.None } };
    }

    private sealed class LosesTerm : Components
    {
        public override RecoveredLog Recovered(RecoveredLog log) => log.Entries is [.., var last]
            ? log with { HardState = new HardState(last.Id.Term, MemberId.None, log.HardState.Commit) }
            : log;
    }

    private sealed class FaultyDisk(IDisk disk) : IDisk
    {
        public bool Syncs { get; init; } = true;

        public bool SyncsNames { get; init; } = true;

        public IReadOnlyList<string> List() => disk.List();

        public string Describe(string name) => disk.Describe(name);

        public IDiskFile Create(string name, long lengthBytes) => new FaultyFile(disk.Create(name, lengthBytes), Syncs);

        public IDiskFile Open(string name) => new FaultyFile(disk.Open(name), Syncs);

        public void Rename(string from, string to) => disk.Rename(from, to);

        public void Delete(string name) => disk.Delete(name);

        public void SyncDirectory()
        {
            if (SyncsNames)
                disk.SyncDirectory();
        }
    }

    private sealed class FaultyFile(IDiskFile file, bool syncs) : IDiskFile
    {
        public long LengthBytes => file.LengthBytes;

        public int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes) => file.Write(offset, bytes);

        public void Sync()
        {
            if (syncs)
                file.Sync();
        }

        public void SetLength(long lengthBytes) => file.SetLength(lengthBytes);

        public void Dispose() => file.Dispose();
    }

    private sealed class EarlyLog(SimulatedLog log) : IWriteAheadLog
    {
        public void Append(LogWrite write, Action<LogWrite, Exception?> completed)
        {
            log.Append(write, static (_, _) => { });
            completed(write, null);
        }

        public void CompactUpTo(EntryId last) => log.CompactUpTo(last);
    }

    private sealed class KeepingLog(SimulatedLog log) : IWriteAheadLog
    {
        public void Append(LogWrite write, Action<LogWrite, Exception?> completed)
        {
            var keeps = write.Snapshot is null && write.Entries is [var first, ..] && first.Id.Index <= log.Last.Index;
            log.Append(keeps ? write with { Entries = [] } : write, (_, failure) => completed(write, failure));
        }

        public void CompactUpTo(EntryId last) => log.CompactUpTo(last);
    }
}
