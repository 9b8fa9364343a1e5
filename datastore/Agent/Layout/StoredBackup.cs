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
internal sealed record StoredBackup(BackupLocation Location, BackupManifest Manifest, BackupIntegrity Integrity)
{
    /// <summary>A time for which this backup can serve as the base of a restore, as it can for all later times.</summary>
    public DateTimeOffset RecoverableFrom => Manifest.Clock > Manifest.CompletedAt ? Manifest.Clock : Manifest.CompletedAt;
}
