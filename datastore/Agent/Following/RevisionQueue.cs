// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Google.Protobuf;
using Raft.AgentApi;
using Raft.KeyValue.Requests;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>
/// Holds the revisions between the source's watch and the standby, because a watcher that stops reading can be overtaken by a compaction.
/// It has one writer and one reader.
/// </summary>
/// <param name="spool">Holds the revisions that exceed the memory. Without it, the writer waits.</param>
internal sealed class RevisionQueue(Spool? spool, TimeProvider time)
{
    /// <summary>The size of a request, unless a single change is larger. Members accept this much beyond their request limit.</summary>
    public const int BatchBytes = 256 * 1024;

    /// <summary>Suffices while the standby restarts a member or elects a leader.</summary>
    private const long MemoryBytesMax = 64 << 20;

    /// <summary>The memory for an entry, apart from its content.</summary>
    private const int EntryBytes = 64;

    private static readonly TimeSpan FullDelay = TimeSpan.FromMilliseconds(20);

    private readonly Channel<Entry> _entries = Channel.CreateUnbounded<Entry>(new() { SingleWriter = true });
    private long _memoryBytes;
    private long _lastRevision;

    public bool IsEmpty => _entries.Reader.Count == 0;

    private bool IsFull => Volatile.Read(ref _memoryBytes) > MemoryBytesMax;

    /// <param name="part">A part without changes marks a new connection.</param>
    public async ValueTask AddAsync(SourceRevision part, CancellationToken stop)
    {
        while (spool is null && IsFull)
            await Task.Delay(FullDelay, time, stop);

        var (bytes, isSpooled) = (part.ToByteArray(), spool is not null && IsFull);
        if (isSpooled && !spool!.TryAdd(bytes))
            throw new AgentException(AgentFailureReason.InsufficientSpace, "The source's writes have filled the scratch directory.");

        // The revision that a new connection repeats is compared with the standby, which must have all earlier ones by then.
        var startsBatch = part.Changes.Count == 0 || (part.Offset == 0 && part.Revision <= _lastRevision);
        _lastRevision = Math.Max(_lastRevision, part.Revision);
        Interlocked.Add(ref _memoryBytes, isSpooled ? 0 : EntryBytes + bytes.Length);
        _entries.Writer.TryWrite(new(isSpooled ? null : bytes, bytes.Length, part.Changes.Count, startsBatch));
    }

    /// <summary>The reader gets the error after the remaining revisions.</summary>
    public void Fail(Exception error) => _entries.Writer.TryComplete(error);

    /// <summary>Waits until <see cref="Take"/> has a result.</summary>
    public async Task WaitAsync(CancellationToken stop) => await _entries.Reader.WaitToReadAsync(stop);

    /// <summary>Returns the revisions for one request, or none for a new connection.</summary>
    public SourceChanges Take()
    {
        var (batch, bytes, changes) = (new SourceChanges(), 0, 0);
        while (_entries.Reader.TryPeek(out var entry) && (changes == 0 || Fits(entry)))
        {
            _entries.Reader.TryRead(out _);
            var content = entry.Bytes ?? spool!.Take(entry.Length);
            Interlocked.Add(ref _memoryBytes, entry.Bytes is null ? 0 : -(EntryBytes + entry.Length));
            if (entry.Changes == 0)
                break;
            batch.Revisions.Add(SourceRevision.Parser.ParseFrom(content));
            (bytes, changes) = (bytes + entry.Length, changes + entry.Changes);
        }

        return batch;

        bool Fits(Entry entry) =>
            !entry.StartsBatch && bytes + entry.Length <= BatchBytes && changes + entry.Changes <= RequestShape.FewSourceChanges;
    }

    private readonly record struct Entry(byte[]? Bytes, int Length, int Changes, bool StartsBatch);
}
