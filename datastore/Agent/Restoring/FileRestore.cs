// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Backup;
using Raft.Protocol.V1;
using Raft.Storage.Disk;

namespace Raft.Agent.Restoring;

/// <summary>
/// Restores into a snapshot file, which includes the raised revision. The IDs of a restored cluster depend on that file's checksum, so
/// only members with the same state can join each other.
/// </summary>
/// <param name="objectName">The name of the backup's data, for error messages.</param>
internal sealed class FileRestore(
    string path, long? revisionBump, HistoryAncestor? parent, string objectName, Action<AgentStatus> report,
    CancellationToken cancellationToken)
    : IRestoreAttempt
{
    /// <summary>On the volume of the file, so that it can be moved into place.</summary>
    private readonly ScratchFolder _scratch = new(Path.GetDirectoryName(path)!);

    private RestoredState? _state;
    private ReplayTarget _target = new();
    private RestoreProgress _progress = new(0, 0, 0);

    public Task SendSnapshotAsync(RestoreStart start, Stream snapshot) => ConvertErrorsAsync(async () =>
    {
        _state = await (start.Format == RestoreStart.Types.Format.Etcd
            ? RestoredState.FromEtcdSnapshotAsync(_scratch.Path, snapshot, cancellationToken)
            : RestoredState.FromArchiveAsync(_scratch.Path, snapshot, cancellationToken));
        _state.Verify(start.SnapshotHashes, cancellationToken);
        return _target = start.Target ?? _target;
    });

    public Task SendEntriesAsync(IReadOnlyList<RaftEntry> entries) => ConvertErrorsAsync(() =>
    {
        report(new() { Restore = _progress = _progress with { Entries = _progress.Entries + entries.Count } });
        return Task.FromResult(_state!.Replay(entries, _target));
    });

    public Task<InitializeFromResponse> CompleteAsync() => ConvertErrorsAsync(async () =>
    {
        _state!.EnsureReached(_target);
        var response = new InitializeFromResponse { Restored = _state.Position };
        var unfinished = Path.Combine(_scratch.Path, "snapshot");
        await using (var file = ScratchFolder.CreatePrivateFile(unfinished))
        {
            response.Revision = await _state.ExportAsync(file, parent, revisionBump, cancellationToken);
            file.Flush(flushToDisk: true);
        }

        _state = null;
        File.Move(unfinished, path, overwrite: false);
        new RealDisk(Path.GetDirectoryName(path)!).SyncDirectory();
        return response;
    });

    public void Dispose()
    {
        _state?.Dispose();
        _scratch.Dispose();
    }

    private async Task<T> ConvertErrorsAsync<T>(Func<Task<T>> step)
    {
        try
        {
            return await step();
        }
        catch (SnapshotException error)
        {
            throw new AgentException(error.ToFailure().Reason, $"Cannot restore {objectName}: {error.Message}", error);
        }
    }
}
