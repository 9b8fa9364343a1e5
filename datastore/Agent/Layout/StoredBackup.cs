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
    /// <summary>
    /// Whether the backup is old enough by the clocks of both the agent and the members. A timestamp in the future is ignored: it is
    /// wrong, and it stays the highest one in all later backups.
    /// </summary>
    public bool IsOlderThan(int days, DateTimeOffset now) =>
        (now - Manifest.CompletedAt).TotalDays >= days && (Manifest.Clock > now || (now - Manifest.Clock).TotalDays >= days);
}
