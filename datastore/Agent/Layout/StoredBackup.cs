// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;

namespace Raft.Agent.Layout;

internal enum BackupIntegrity
{
    Unverified,
    Verified,
    Damaged,
}

/// <summary>A backup with a readable manifest, and the result of its last verification.</summary>
/// <param name="DamagedLogIndex">
/// The last log index that the verification found to be damaged. It can be before or after this backup.
/// </param>
internal sealed record StoredBackup(
    BackupLocation Location, BackupManifest Manifest, BackupIntegrity Integrity, ulong? DamagedLogIndex = null)
{
    /// <summary>The earliest target time for a restore that starts from this backup.</summary>
    public DateTimeOffset RecoverableFrom => Manifest.Clock > Manifest.CompletedAt ? Manifest.Clock : Manifest.CompletedAt;
}
