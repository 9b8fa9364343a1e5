// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Backups;

/// <summary>
/// Copies a full backup and validates the snapshot during the transfer, so that damage does not spread to the destination.
/// </summary>
internal static class BackupCopy
{
    public static async Task<BackupResult> RunAsync(
        BackupRepository source, BackupRepository destination, BackupLocation backup, CancellationToken cancellationToken)
    {
        var (original, copy) = (new BackupFolder(source, backup), new BackupFolder(destination, backup));
        if (await copy.FindManifestAsync(cancellationToken) is { } existing)
            return copy.Describe(existing);

        var manifest = await original.ReadManifestAsync(cancellationToken);
        await using var snapshot = await original.OpenSnapshotAsync(manifest.Data, cancellationToken);
        var data = await copy.UploadAsync(snapshot.ReadChunksAsync(cancellationToken), cancellationToken);
        return copy.Describe(await copy.PublishAsync(manifest with { Data = data }, cancellationToken));
    }
}
