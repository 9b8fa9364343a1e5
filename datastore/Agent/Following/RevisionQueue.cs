// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Google.Protobuf;
using Raft.AgentApi;
using Raft.KeyValue.Requests;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>
/// Holds the revisions between the source's watch and the standby. A watcher that stops reading can be overtaken by a compaction. It has
/// one writer and one reader.
/// </summary>
/// <param name="bytesMax">In memory, the writer waits beyond this size. With a file, it fails.</param>
/// <param name="file">Holds the revisions instead of the memory. It only grows.</param>
internal sealed class RevisionQueue(long bytesMax, FileStream? file = null)
{
    /// <summary>The size of a request, unless a single change is larger. Members accept this much beyond their request limit.</summary>
    public const int BatchBytes = 256 * 1024;

    private static readonly TimeSpan FullDelay = TimeSpan.FromMilliseconds(20);

    private readonly Channel<Entry> _entries = Channel.CreateUnbounded<Entry>(new() { SingleReader = true, SingleWriter = true });
    private long _written;
    private long _taken;

    public async ValueTask AddAsync(SourceRevision part, CancellationToken stop)
    {
        var bytes = part.ToByteArray();
        if (file is not null && _written > bytesMax)
            throw new AgentException(AgentFailureReason.InsufficientSpace, "The source's writes have filled the scratch directory.");
        if (file is not null)
            await RandomAccess.WriteAsync(file.SafeFileHandle, bytes, _written, stop);

        _entries.Writer.TryWrite(new(file is null ? bytes : null, bytes.Length, part.Changes.Count));
        _written += bytes.Length;
        while (file is null && _written - Volatile.Read(ref _taken) > bytesMax)
            await Task.Delay(FullDelay, stop);
    }

    /// <summary>The reader gets the error after the remaining revisions.</summary>
    public void Fail(Exception error) => _entries.Writer.TryComplete(error);

    public async Task<SourceChanges> TakeAsync(CancellationToken stop)
    {
        await _entries.Reader.WaitToReadAsync(stop);
        return TryTake()!;
    }

    /// <summary>Returns the revisions for one request, or null if none have arrived.</summary>
    public SourceChanges? TryTake()
    {
        var (batch, bytes, changes) = (new SourceChanges(), 0, 0);
        while (_entries.Reader.TryPeek(out var entry)
            && (changes == 0 || (bytes + entry.Length <= BatchBytes && changes + entry.Changes <= RequestShape.FewSourceChanges)))
        {
            _entries.Reader.TryRead(out _);
            batch.Revisions.Add(SourceRevision.Parser.ParseFrom(entry.Bytes ?? Read(entry.Length)));
            Volatile.Write(ref _taken, _taken + entry.Length);
            (bytes, changes) = (bytes + entry.Length, changes + entry.Changes);
        }

        return changes > 0 ? batch : null;
    }

    private byte[] Read(int length)
    {
        var bytes = new byte[length];
        return RandomAccess.Read(file!.SafeFileHandle, bytes, _taken) == length ? bytes : throw new EndOfStreamException();
    }

    private readonly record struct Entry(byte[]? Bytes, int Length, int Changes);
}
