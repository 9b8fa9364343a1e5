// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;
using Raft.Storage.Ordered;

namespace Raft.Backup;

/// <summary>
/// A store that has been restored from a snapshot and belongs to no cluster. Methods throw <see cref="SnapshotException"/> if the backup
/// cannot be restored. Errors of the source stream pass through unchanged. The caller deletes the directory. Not thread-safe.
/// </summary>
public sealed class RestoredState : IDisposable
{
    public StatePosition Position => throw new NotImplementedException();

    /// <summary>Restores the output of Archive/Snapshot into an empty directory. Reads the stream once, to its end.</summary>
    public static Task<RestoredState> FromArchiveAsync(string directory, Stream archive, CancellationToken cancellationToken) =>
        throw new NotImplementedException();

    /// <summary>Creates a store in an empty directory and lets the callback fill it.</summary>
    public static Task<RestoredState> CreateAsync(string directory, Func<RocksStore, Task> fillAsync) =>
        throw new NotImplementedException();

    /// <summary>Applies consecutive entries up to the target. Ignores entries that have already been applied.</summary>
    /// <returns>Whether the target has been reached, so that no further entries are needed.</returns>
    public bool Replay(IEnumerable<RaftEntry> entries, ReplayTarget target) => throw new NotImplementedException();

    /// <summary>Checks, after the last entry, that the state is the one that the target describes.</summary>
    public void EnsureReached(ReplayTarget target) => throw new NotImplementedException();

    public StateHashes ComputeHashes(CancellationToken cancellationToken) => throw new NotImplementedException();

    /// <summary>Compares the current state with the hashes that members have reported.</summary>
    public void Verify(IEnumerable<StateHashes> expected, CancellationToken cancellationToken) => throw new NotImplementedException();

    public void Dispose()
    {
    }
}
