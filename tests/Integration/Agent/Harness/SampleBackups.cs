// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Tests.Harness;

/// <summary>Backups without a real snapshot, for tests of the metadata.</summary>
internal static class SampleBackups
{
    public static readonly ClusterLocation Location = new("default", "sample", "3f2a");

    public static StoredBackup Create(ulong index, DateTimeOffset time, BackupIntegrity integrity = BackupIntegrity.Unverified) => new(
        new BackupLocation(Location, $"b{index}"),
        new BackupManifest
        {
            Schedule = BackupScenario.Schedule,
            StartedAt = time,
            CompletedAt = time,
            SoftwareVersion = "0.1.0",
            Term = 1,
            LogIndex = index,
            Revision = (long)index,
            Clock = time,
            Data = new BackupData("data-0", Bytes: 0, Sha256: "", StoredBytes: 0, KeyId: null),
            Hashes = [ReportedHashes.From("a", new())],
        },
        integrity);
}
