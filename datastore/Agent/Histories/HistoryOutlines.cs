// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Histories;

/// <summary>Describes what a history can restore, and how it relates to the others of its name.</summary>
internal static class HistoryOutlines
{
    /// <param name="namesakes">All histories of its name, including this one, or none if some are unknown.</param>
    public static HistoryOutline Create(StoredHistory history, IReadOnlyList<StoredHistory> namesakes, string? site)
    {
        var selection = namesakes.Count == 0 ? null : HistorySelection.Make(namesakes, time: null, site);
        var isLatest = selection is { Doubt: null } && selection.Candidates[0].Folder == history.Folder;
        var outline = new HistoryOutline(FindPeriods(history), isLatest);
        if (history.Ancestors is not [var parent, ..])
            return outline;

        var stored = namesakes.FirstOrDefault(other => other != history && other.Is(parent));
        return outline with { Parent = stored?.Folder.ClusterId ?? parent.ClusterId, ForkAt = parent.ForkAt };
    }

    /// <summary>Each chain covers the times from its oldest backup to its head. Concurrent archivers can write overlapping ones.</summary>
    public static List<RestorablePeriod> FindPeriods(StoredHistory history)
    {
        var (_, catalog, archive) = history;
        List<RestorablePeriod> periods = [];
        var covered =
            from chain in archive.Chains
            let start = chain.SelectBases(catalog.Backups).LastOrDefault(backup => !LacksSegment(chain, backup))?.Manifest.CompletedAt
            where start <= chain.Head?.CompleteAt
            orderby start
            select new RestorablePeriod(start!.Value, chain.Head!.CompleteAt!.Value);
        foreach (var period in covered)
        {
            if (periods is not [.., var last] || period.From > last.To)
                periods.Add(period);
            else if (period.To > last.To)
                periods[^1] = last with { To = period.To };
        }

        return periods;
    }

    /// <summary>A segment that the head names, but the listing does not, has no size.</summary>
    private static bool LacksSegment(LogChain chain, StoredBackup backup) =>
        chain.Segments.Any(segment => segment.Bytes == 0 && segment.Name.Last > backup.Manifest.LogIndex);
}
