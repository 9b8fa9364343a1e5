// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Backup;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>Restores into a temporary folder, with the same code as a member.</summary>
/// <param name="directory">The directory in which the folder is created.</param>
/// <param name="objectName">The name of the backup's data, for error messages.</param>
internal sealed class OfflineRestore(
    string directory, string objectName, OfflineRestore.Use useAsync, Action<AgentStatus> report, CancellationToken cancellationToken)
    : IRestoreAttempt
{
    private readonly ScratchFolder _scratch = new(directory);
    private RestoredState? _state;
    private ReplayTarget _target = new();
    private RestoreProgress _progress = new(0, 0, 0);

    /// <summary>Uses the state once it has reached the target, and returns its final revision.</summary>
    /// <param name="folder">A place for temporary files.</param>
    public delegate Task<long> Use(RestoredState state, string folder);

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
        response.Revision = await useAsync(_state, _scratch.Path);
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
