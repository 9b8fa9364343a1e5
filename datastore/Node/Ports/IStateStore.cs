// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;

namespace Raft.Node.Ports;

/// <summary>
/// The ordered store that holds the replicated data. Writes are visible immediately, but durable only after <see cref="FlushAsync"/>. Until
/// then, crash recovery relies on replaying them from the log.
/// </summary>
public interface IStateStore : IOrderedStore
{
    /// <summary>Whether the next write may have to wait, because the files are written more slowly than the data arrives.</summary>
    bool MayStall => false;

    /// <summary>Makes all previous writes durable. Further writes can continue in the meantime.</summary>
    Task FlushAsync();

    /// <summary>Starts the merges that return the disk space of a compacted history. A few range deletions would not cause them.</summary>
    Task ReclaimAsync(long sweptBytes) => FlushAsync();

    /// <summary>
    /// Creates a consistent copy of the store. It takes little time, because the files are hard links, or else are copied in the
    /// background. Disposing the copy deletes it.
    /// </summary>
    /// <exception cref="NoSpaceException">The volume has no space for the copy.</exception>
    IStateSnapshot TakeSnapshot();

    /// <summary>
    /// Atomically replaces the contents with a received snapshot, without waiting for the disk. Existing views remain readable until they
    /// are disposed.
    /// </summary>
    /// <returns>A slow operation that makes the replacement durable. It must run before the next write.</returns>
    Action SwitchTo(IReceivedSnapshot snapshot);

    /// <summary>The size of the store and of its live data, in uncompressed bytes (<c>dbSize</c> and <c>dbSizeInUse</c> in etcd).</summary>
    (long Total, long InUse) SizeBytes { get; }
}

/// <summary>Thrown when an operation has found no disk space, and can be repeated later.</summary>
public sealed class NoSpaceException : IOException
{
    private const int NoSpace = 28; // ENOSPC, as in the exceptions of the file system

    public NoSpaceException(string message, Exception? cause = null)
        : base(message, cause) => HResult = NoSpace;
}

public interface IStateSnapshot : IDisposable
{
    /// <summary>The snapshot's files, each with its relative path and its length in bytes.</summary>
    IReadOnlyList<(string Path, long LengthBytes)> Files { get; }

    Stream OpenFile(string path);

    /// <summary>Verifies the checksums of all blocks, which takes as long as reading the files. Call it before passing them on.</summary>
    /// <exception cref="IOException">A file could not be copied, or is damaged like the store that it was taken from.</exception>
    Task VerifyAsync();
}

/// <summary>Receives snapshots from other members. The current data remains in use until the snapshot is installed.</summary>
public interface ISnapshotReceiver
{
    /// <summary>Starts receiving a snapshot into a new staging area.</summary>
    IReceivedSnapshot Begin();
}

/// <summary>A snapshot that is being received. Disposing it deletes its files unless it has been installed.</summary>
public interface IReceivedSnapshot : IDisposable
{
    /// <summary>Appends data to a snapshot file.</summary>
    /// <exception cref="InvalidDataException">The path is outside the snapshot directory.</exception>
    ValueTask WriteAsync(string path, ReadOnlyMemory<byte> data, CancellationToken cancellation);

    /// <summary>Makes the files durable after all data has been received, verifies the checksums of their blocks, and opens them.</summary>
    /// <exception cref="IOException">A file is damaged, or cannot be stored.</exception>
    ValueTask CompleteAsync(CancellationToken cancellation);
}
