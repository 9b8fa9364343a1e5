// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.Agent.Layout;

/// <summary>Rules that protect against the silent loss of data. Tests override each rule and check that a scenario fails.</summary>
internal class BackupSafeguards
{
    /// <summary>Returns the hashes that a restored snapshot must match.</summary>
    public virtual IEnumerable<StateHashes> GetExpectedHashes(BackupManifest manifest) =>
        manifest.Hashes.Select(static hashes => hashes.ToMessage());

    /// <summary>Whether a segment continues the history that has been read so far.</summary>
    public virtual bool ContinuesChain(ChainPosition expected, ChainPosition actual) => expected.Hash == actual.Hash;

    /// <summary>Returns the backup that retention must keep regardless of the policy.</summary>
    public virtual StoredBackup? FindLastVerified(IEnumerable<StoredBackup> newestFirst) =>
        newestFirst.FirstOrDefault(static backup => backup.Integrity == BackupIntegrity.Verified);
}
