// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.Agent.Layout;

/// <summary>
/// Finds backups that cannot be of one history, even if they have no identities or the same one, as after a copy of a disk. The operator of
/// release 0.9.0 has put such backups into one folder.
/// </summary>
/// <remarks>No agent's clock matters: within one history, the term, the revision and the replicated clock never fall.</remarks>
internal static class BackupOrder
{
    /// <summary>Returns the backups of each history, newest first. The history with the latest write comes first.</summary>
    /// <param name="backups">Ordered by falling log index.</param>
    public static List<List<StoredBackup>> Split(IEnumerable<StoredBackup> backups)
    {
        List<List<StoredBackup>> histories = [];
        foreach (var backup in backups)
        {
            if (histories.Find(history => AreOne(backup.Manifest, history[^1].Manifest)) is { } found)
                found.Add(backup);
            else
                histories.Add([backup]);
        }

        return [.. histories.OrderByDescending(static history => (history[0].Manifest.Clock, history[0].Manifest.StartedAt))];
    }

    public static bool AreOne(BackupManifest first, BackupManifest second) =>
        !HistoryDescription.Differ(first.History?.Id, second.History?.Id)
        && (MayContinue(first, PositionOf(second), second.Directories) || MayContinue(second, PositionOf(first), first.Directories));

    /// <summary>Whether a state can be that of a backup, or a later one of the same history.</summary>
    public static bool MayContinue(BackupManifest backup, StatePosition later, IReadOnlyDictionary<ulong, ulong>? directories)
    {
        var earlier = PositionOf(backup);
        var hasSameDirectories = (backup.Directories ?? new Dictionary<ulong, ulong>())
            .All(known => (directories?.GetValueOrDefault(known.Key, known.Value) ?? known.Value) == known.Value);
        return hasSameDirectories && earlier.LogIndex <= later.LogIndex && earlier.Term <= later.Term
            && earlier.Revision <= later.Revision && earlier.ClockUnixMs <= later.ClockUnixMs;
    }

    private static StatePosition PositionOf(BackupManifest backup) => new()
    {
        Term = backup.Term,
        LogIndex = backup.LogIndex,
        Revision = backup.Revision,
        ClockUnixMs = backup.Clock.ToUnixTimeMilliseconds(),
    };
}
