// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.Agent.Histories;
using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Client.Commands;

namespace Raft.Agent.Commands;

/// <summary>Shows the contents of a store. It needs no running cluster.</summary>
internal static class ListCommand
{
    private static readonly Option<string> AgeMax = new("--max-age")
    {
        Description = "Exit with 1 if the latest cluster's verified backup, or the end of its archive, is older than this, such as 26h.",
    };

    public static Command Create() => new("list", "Show the backups, and the times that can be restored.") { AgeMax };

    public static async Task<int> RunAsync(CommandContext call)
    {
        TimeSpan? ageMax = call.Get(AgeMax) is { } text ? TimeArguments.ParseDuration(text) : null;
        using var repository = call.OpenStore();
        var stored = await call.FindClustersAsync(repository);
        var histories = await StoredHistory.ReadAllAsync(repository, stored.Select(static one => one.Cluster), call.Stop);
        var clusters = histories.Zip(stored, (history, one) => Describe(history) with
        {
            StoredBytes = one.Bytes,
            Uri = repository.Store.GetUri($"{one.Cluster}/"),
        }).ToList();

        var paragraphs = clusters.Select(Format).DefaultIfEmpty($"{call.DescribeSelection(repository)} has no backups.").ToList();
        var names = histories.GroupBy(static history => $"{history.Folder.Namespace}/{history.Folder.Name}");
        paragraphs.AddRange(names.Select(name => DrawTimeline(name.Key, [.. name], repository.Site)));
        if (histories.Count > 0)
            paragraphs.Add(BackupTimeline.Legend);
        if (stored.CountBy(static one => (one.Cluster.Namespace, one.Cluster.Name)).Any(static name => name.Value > 1))
            paragraphs.Add("No retention applies to a history that has ended. To delete one, remove its folder.");
        call.Print(new { Clusters = clusters }, string.Join("\n\n", paragraphs));
        if (ageMax is null)
            return 0;

        if (!(clusters.FirstOrDefault()?.LastVerifiedAgeSeconds <= ageMax.Value.TotalSeconds))
            return Fail(call, $"No verified backup is younger than {call.Get(AgeMax)}. Check the runs of 'raft-agent backup'.");

        var archivedAt = histories[0].Archive.Chains.Max(static chain => chain.Head?.CompleteAt);
        return DateTimeOffset.UtcNow - archivedAt > ageMax
            ? Fail(call, $"The archive ends at {CommandOutput.Format(archivedAt)}. Check that 'raft-agent archive' is running. "
                + $"If you have stopped it for good, delete {repository.Store.GetUri(ObjectNames.GetLogPrefix(histories[0].Folder))}.")
            : 0;
    }

    private static int Fail(CommandContext call, string message)
    {
        call.Output.Say($"error: {message}");
        return AgentCommand.Declined;
    }

    private static ListedCluster Describe(StoredHistory history)
    {
        var (cluster, catalog, _) = history;
        var verified = catalog.Backups.FirstOrDefault(static backup => backup.Integrity == BackupIntegrity.Verified)?.Manifest.StartedAt;
        var readable =
            from backup in catalog.Backups
            let manifest = backup.Manifest
            select new ListedBackup(backup.Location.BackupId, manifest.CompletedAt, $"{backup.Integrity}")
            {
                Revision = manifest.Revision,
                Keys = manifest.Hashes[0].Keys,
                StoredBytes = manifest.Data.StoredBytes,
            };
        var unreadable =
            catalog.Unreadable.Select(static one => new ListedBackup(one.Location.BackupId, one.StoredAt, $"{one.Failure.Reason}"));
        var age = (long?)(DateTimeOffset.UtcNow - verified)?.TotalSeconds;
        return new($"{cluster}", age, HistoryOutlines.FindPeriods(history), [.. readable, .. unreadable])
        {
            History = history.Description?.Id,
            Parent = history.Ancestors is [var parent, ..] ? parent.Location ?? parent.ClusterId : null,
            BeganAt = history.BeganAt,
            ActiveAt = history.ActiveAt,
        };
    }

    private static string DrawTimeline(string name, List<StoredHistory> histories, string? site)
    {
        var bars =
            from history in histories
            let outline = HistoryOutlines.Create(history, histories, site)
            let readable = history.Catalog.Backups.Select(static backup => backup.Manifest.CompletedAt)
            let backups = readable.Concat(history.Catalog.Unreadable.Select(static backup => backup.StoredAt)).ToList()
            where backups.Count > 0
            select new TimelineBar(history.Folder.ClusterId, backups, [.. outline.Periods.Select(static one => (one.From, one.To))])
            {
                Parent = outline.Parent,
                ForkAt = outline.ForkAt,
                IsLatest = outline.IsLatest,
            };
        return BackupTimeline.Draw($"Timeline of {name}", [.. bars]);
    }

    private static string Format(ListedCluster cluster)
    {
        var periods = cluster.Restorable.Select(
            static period => $"from {CommandOutput.Format(period.From)} to {CommandOutput.Format(period.To)}");
        var backups = TenantTables.Table(
            ["BACKUP", "COMPLETED", "REVISION", "KEYS", "SIZE", "STATE"],
            cluster.Backups.Select(static backup => new[]
            {
                backup.Id, CommandOutput.Format(backup.CompletedAt), CommandOutput.Format(backup.Revision),
                CommandOutput.Format(backup.Keys), backup.StoredBytes is { } bytes ? TenantTables.Bytes(bytes) : "-", backup.State,
            }));
        var times = string.Join(", ", periods.DefaultIfEmpty("only those of the backups"));
        var origin = cluster.Parent is null ? "" : $", continuing {cluster.Parent}";
        var history = $"History: from {CommandOutput.Format(cluster.BeganAt)} to {CommandOutput.Format(cluster.ActiveAt)}{origin}";
        var size = $"Size: {TenantTables.Bytes(cluster.StoredBytes)} in {cluster.Uri}";
        return $"Cluster {cluster.Cluster}\n{history}\n{size}\nRestorable times: {times}\n{backups}";
    }

    /// <param name="LastVerifiedAgeSeconds">The age of the data in the newest verified backup, or null if there is none.</param>
    private sealed record ListedCluster(
        string Cluster, long? LastVerifiedAgeSeconds, List<RestorablePeriod> Restorable, List<ListedBackup> Backups)
    {
        public string? History { get; init; }

        /// <summary>The folder or the cluster ID that the data came from.</summary>
        public string? Parent { get; init; }

        public DateTimeOffset? BeganAt { get; init; }

        public DateTimeOffset? ActiveAt { get; init; }

        public long StoredBytes { get; init; }

        public string? Uri { get; init; }
    }

    /// <param name="State">The result of the verification, or why the manifest cannot be read.</param>
    private sealed record ListedBackup(string Id, DateTimeOffset CompletedAt, string State)
    {
        public long? Revision { get; init; }

        public long? Keys { get; init; }

        public long? StoredBytes { get; init; }
    }
}
