// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;

namespace Raft.Agent.Histories;

/// <summary>The history that a restore reads, or the reason why the user must choose.</summary>
/// <param name="Candidates">One history, unless there is a doubt.</param>
/// <param name="Doubt">A phrase that explains why no history is clearly the right one.</param>
internal sealed record HistorySelection(IReadOnlyList<StoredHistory> Candidates, string? Doubt = null)
{
    /// <summary>Whether the time is between the end of the history and the start of the next, so that its last state answers.</summary>
    public bool IsAfterEnd { get; init; }

    /// <summary>Selects the history that has served at a time, or last.</summary>
    /// <param name="all">The histories of one name.</param>
    /// <param name="site">The site of the restore, if it is known.</param>
    public static HistorySelection Make(IReadOnlyList<StoredHistory> all, DateTimeOffset? time, string? site)
    {
        var histories = all.Where(history => !IsColdAncestor(history, all, time)).ToList();
        if (histories.Find(static history => history.Newest is null) is { } unreadable)
        {
            var cause = unreadable.ColdBackup is null ? "" : " until you retrieve them from cold storage";
            return new(histories, $"the backups of {unreadable.Folder.ClusterId} cannot be read{cause}");
        }

        var begun = histories.Where(history => !(history.BeganAt > time)).ToList();
        if (begun.Count == 0)
            return new([histories.MinBy(static history => history.BeganAt)!]); // its restore says that the time is too early

        var serving = begun.FindAll(history => history.ActiveAt >= time);
        if (serving.Count > 1)
            return new(serving, "more than one was running at that time");

        var chosen = serving.SingleOrDefault() ?? begun.MaxBy(static history => (history.BeganAt, history.ActiveAt))!;
        var earlier = begun.FindAll(other => other != chosen && other.BeganAt <= chosen.BeganAt);
        var overlap = serving.Count == 0 ? FindOverlap(chosen, earlier) : null;
        if ((overlap ?? FindOtherSite(chosen, earlier, site) ?? FindBreak(chosen, earlier)) is { } doubt)
            return new(begun, doubt);
        return new([chosen]) { IsAfterEnd = time is { } moment && serving.Count == 0 && HasEnded(chosen, histories, moment) };
    }

    /// <summary>Whether a history has only backups in cold storage, and its descendant had replaced it by the time.</summary>
    private static bool IsColdAncestor(StoredHistory history, IReadOnlyList<StoredHistory> all, DateTimeOffset? time) =>
        history.ColdBackup is { } last && all.Any(later => later.Newest is not null && later.DescendsFrom(history)
            && later.BeganAt > last.StoredAt && !(later.BeganAt < history.ActiveAt) && !(later.BeganAt > time));

    /// <summary>A rehearsal begins while the original keeps running.</summary>
    private static string? FindOverlap(StoredHistory chosen, List<StoredHistory> earlier) =>
        earlier.Find(other => other.ActiveAt > chosen.BeganAt) is { } rival
            ? $"{rival.Folder.ClusterId} was still running after {chosen.Folder.ClusterId} had begun"
            : null;

    /// <summary>An original that is parked, or has no archive, shows no activity during a rehearsal elsewhere.</summary>
    private static string? FindOtherSite(StoredHistory chosen, List<StoredHistory> earlier, string? site)
    {
        return !IsLocal(chosen) && earlier.Find(IsLocal) is { } own
            ? $"{chosen.Folder.ClusterId} comes from another Kubernetes cluster, and {own.Folder.ClusterId} from this one"
            : null;

        bool IsLocal(StoredHistory history) => site is null || (history.Site ?? site) == site;
    }

    /// <summary>A cluster could have been created empty by mistake. A restored one continues above the revisions before it.</summary>
    private static string? FindBreak(StoredHistory chosen, List<StoredHistory> earlier)
    {
        var unrelated = earlier.FindAll(other => !chosen.DescendsFrom(other));
        if (unrelated.Count > 0 && chosen.Description is { BeganEmpty: true })
            return $"{chosen.Folder.ClusterId} was created empty";
        return unrelated.Find(other => other.Newest!.Revision >= chosen.Newest!.Revision) is { } higher
            ? $"{chosen.Folder.ClusterId} does not continue above the revision of {higher.Folder.ClusterId}"
            : null;
    }

    /// <summary>Whether no history has served between the end of the archive and a time, as far as the store can tell.</summary>
    private static bool HasEnded(StoredHistory chosen, IReadOnlyList<StoredHistory> histories, DateTimeOffset time)
    {
        // Without an identity, the next history may have served long before its oldest backup.
        var next = histories.Where(history => history.BeganAt > time).MinBy(static history => history.BeganAt);
        if (next?.Description?.BeganAt is null)
            return false;

        // A history in between may have left no backup.
        var references = histories.SelectMany(static history => history.Ancestors).ToList();
        return !references.Exists(ancestor => ancestor.BeganAt > chosen.ActiveAt && ancestor.BeganAt <= time)
            && chosen.IsArchivedToItsEnd(references);
    }
}
