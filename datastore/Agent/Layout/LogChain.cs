// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;

namespace Raft.Agent.Layout;

/// <summary>A part of the log that was archived without a gap. Its segments can overlap.</summary>
/// <param name="Start">Index of the first entry, even if retention has deleted it.</param>
/// <param name="Segments">The segments in the order of their first entries.</param>
/// <param name="HeadFailure">Set if the head exists, but cannot be read.</param>
internal sealed record LogChain(ulong Start, IReadOnlyList<StoredSegment> Segments, ChainHead? Head, AgentFailure? HeadFailure)
{
    public ulong Last { get; } = Segments.Select(static segment => segment.Name.Last).Append(Start - 1).Max();

    /// <summary>
    /// Returns the last index that a replay starting at the given index can reach before it encounters a missing segment.
    /// </summary>
    public ulong GetReach(ulong index) =>
        Segments.Aggregate(index, static (reach, segment) => segment.Name.First <= reach + 1 ? Math.Max(reach, segment.Name.Last) : reach);

    /// <summary>Returns the backups that can be rolled forward to the end of the chain or are already past it.</summary>
    public IEnumerable<StoredBackup> SelectBases(IReadOnlyList<StoredBackup> backups) => SelectAfterDamage(backups)
        .Where(backup => backup.Integrity != BackupIntegrity.Damaged && GetReach(backup.Manifest.LogIndex) >= Last);

    /// <summary>
    /// Returns the backups that can be rolled forward without reading an entry that a verification has found to be damaged.
    /// </summary>
    public static IEnumerable<StoredBackup> SelectAfterDamage(IReadOnlyList<StoredBackup> backups)
    {
        var damaged = backups.Max(static backup => backup.DamagedLogIndex) ?? 0;
        return backups.Where(backup => backup.Manifest.LogIndex >= damaged);
    }

    /// <summary>Throws if the head is unreadable, because the loss of the newest segments would then go unnoticed.</summary>
    public void CheckHead()
    {
        if (HeadFailure is { } failure)
        {
            throw new AgentException(
                failure.Reason,
                failure.IsDamage
                    ? $"{failure.Message} To restore the segments that exist, set the target to log index {Last}."
                    : failure.Message)
            {
                ReachableIndex = Last,
            };
        }
    }
}

/// <summary>Records the end of a chain, which distinguishes an idle cluster from a stopped archiver or from deleted segments.</summary>
/// <param name="LastSegment">Name of the newest segment, or null if the chain has none yet.</param>
/// <param name="CompleteAt">The chain contains every write that was acknowledged before this time.</param>
/// <param name="Schedule">The schedule whose retention policy applies to the chain.</param>
internal sealed record ChainHead(string? LastSegment, DateTimeOffset? CompleteAt, string? Schedule) : StoredDocument
{
    /// <inheritdoc cref="BackupManifest.History"/>
    public HistoryDescription? History { get; init; }

    /// <inheritdoc cref="BackupRepository.Site"/>
    public string? Site { get; init; }

    public static string GetName(ClusterLocation cluster, ulong chain) => ObjectNames.GetChainPrefix(cluster, chain) + ObjectNames.Head;
}
