// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Client.Commands;
using Raft.Protocol.V1;
using Command = System.CommandLine.Command;

namespace Raft.Agent.Commands;

/// <summary>Previews a rollback with one task, and then requests exactly the previewed revisions with a second one.</summary>
internal static class PrefixRollbackCommand
{
    private static readonly Option<string> Prefix = new("--prefix") { Description = "The prefix of the keys.", Required = true };
    private static readonly Option<bool> DryRun = new("--dry-run") { Description = "Only show the preview." };
    private static readonly Option<bool> Yes = new("--yes", "-y") { Description = "Do not ask for a confirmation." };

    /// <summary>An archiver that has not written its head for this long is not worth waiting for.</summary>
    private static readonly TimeSpan ArchiverSilenceMax = TimeSpan.FromMinutes(5);

    public static Command Create() =>
        new("rollback", "Return the keys under a prefix to an earlier state. A store is needed only beyond the cluster's own history.")
        {
            Prefix, TargetFlags.Time, TargetFlags.Revision, DryRun, Yes,
        };

    public static async Task<int> RunAsync(CommandContext call)
    {
        var target = TargetFlags.Read(call) ?? throw new FormatException("--to or --revision is missing");
        if (call.Get(Prefix) is not { Length: > 0 } prefix)
            throw new FormatException("the prefix is empty; to return all keys to an earlier state, use 'raft-agent restore'");

        using var scratch = call.CreateScratch();
        var (cluster, position) = await call.ReadPositionAsync();
        var task = await AddStoreAsync(
            call, position, new(cluster, call.Members, prefix, target, scratch.Path) { HistoryCommand = "raft-server history" });
        var preview = (await call.RunAsync("comparing", task with { IsPreview = true })).Rollback!;
        var counts = preview.Counts;
        var hasWrites = counts.Created + counts.Changed + counts.Deleted > 0;
        var text = $"{FormatKeys(preview)}A rollback to revision {preview.TargetRevision} ({CommandOutput.Format(preview.TargetTime)}) "
            + $"would have {Describe(counts)}.{(hasWrites ? "" : " There is nothing to write.")}";
        if (preview.Warning is { } warning)
            call.Output.Say($"warning: {warning}.");
        if (call.Get(DryRun) || !hasWrites)
        {
            call.Print(new { Preview = preview }, text);
            return 0;
        }

        call.Output.Say($"{text}\nTo undo it, together with later writes, use --revision {preview.RequestedRevision}.");
        if (!call.Get(Yes) && (Console.IsInputRedirected || !await call.Output.ConfirmAsync("Roll back?", call.Stop)))
        {
            call.Output.Say("Nothing was changed. Confirm on a terminal, or add --yes.");
            return AgentCommand.Declined;
        }

        var request = task with { Target = new(Revision: preview.TargetRevision), RequestedRevision = preview.RequestedRevision };
        try
        {
            var result = (await call.RunAsync("rolling back", request)).Rollback!;
            call.Print(new { Preview = preview, Rollback = result }, $"The rollback has {Describe(result.Counts)}.");
            return 0;
        }
        catch (Exception error)
        {
            // A compaction of the later changes has also removed the target from the cluster.
            var needsStore = error is AgentException { Reason: AgentFailureReason.SourceCompacted };
            var store = needsStore ? ", and with a backup store that has this revision" : "";
            call.Output.Say($"Some keys may have been written. To continue, repeat it with --revision {preview.TargetRevision}{store}.");
            throw;
        }
    }

    /// <summary>Finds the cluster in the store by its ID or an ancestor's, so that the backups of the operator serve too.</summary>
    private static async Task<RollbackTask> AddStoreAsync(CommandContext call, PositionResponse position, RollbackTask task)
    {
        if (StoreFlags.Read(call) is null)
            return task;

        try
        {
            using var repository = call.OpenStore();
            var ids = (position.History?.Ancestors ?? []).Select(static ancestor => ancestor.ClusterId).Prepend(position.ClusterId);
            var stored = (await call.FindClustersAsync(repository)).ConvertAll(static one => one.Cluster);
            if (ids.SelectMany(id => stored.Where(one => one.GetIdOfMembers() == $"{id:x}")).FirstOrDefault() is not { } any)
                return task;
            var cluster = await call.FindHistoryAsync(repository, any with { ClusterId = task.Cluster.ClusterId });
            var archived = (await LogArchive.ReadAsync(repository, cluster, call.Stop)).Newest?.Head?.CompleteAt;
            return task with { Cluster = cluster, Store = call.Store, IsArchiving = DateTimeOffset.UtcNow - archived < ArchiverSilenceMax };
        }
        catch (Stores.ObjectStoreException error)
        {
            call.Output.Say($"warning: continuing with only the cluster's history: {error.Message}");
            return task;
        }
    }

    private static string Describe(RollbackCounts counts) =>
        $"created {counts.Created}, changed {counts.Changed} and deleted {counts.Deleted} keys"
        + (counts.Modified > 0 ? $", and skipped {counts.Modified} that have changed meanwhile" : "")
        + (counts.LeaseEnded > 0 ? $", and skipped {counts.LeaseEnded} whose leases have ended" : "");

    private static string FormatKeys(RollbackReport preview) => preview.Keys is not [_, ..] keys ? "" : TenantTables.Table(
        ["ACTION", "KEY", "LAST REVISION", "LAST CHANGE", "USER"],
        keys.OrderBy(static key => key.Key, StringComparer.Ordinal).Select(static key =>
            new[] { $"{key.Action}", key.Key, CommandOutput.Format(key.Revision), CommandOutput.Format(key.Time), key.User ?? "-" }))
        + (preview.Total > keys.Count ? $"\n... and {preview.Total - keys.Count} more\n\n" : "\n\n");
}
