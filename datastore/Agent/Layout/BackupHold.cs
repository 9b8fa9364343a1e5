// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Stores;
using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>
/// An empty object that shows the retention on other machines that a backup is being uploaded or verified. It protects the backup, and
/// the log after an index. The operator needs none, because it coordinates its tasks.
/// </summary>
/// <param name="LogIndex">An index that the cluster had applied before the backup began.</param>
internal sealed record BackupHold(BackupLocation Backup, ulong LogIndex)
{
    private const string Prefix = "hold-";

    public string Name => $"{ObjectNames.GetPrefix(Backup)}{Prefix}{LogIndex:D20}";

    public static BackupHold? TryParse(StoredObject stored) =>
        ObjectNames.FindBackup(stored.Name) is { } backup && Path.GetFileName(stored.Name) is var name
        && name.StartsWith(Prefix, StringComparison.Ordinal) && SegmentName.ParseIndex(name[Prefix.Length..]) is { } index
            ? new(backup, index)
            : null;
}
