// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Globalization;
using Raft.Agent.Layout;
using Raft.Agent.Stores;
using Raft.AgentApi;
using Raft.Client.Commands;

namespace Raft.Agent.Commands;

/// <summary>Takes a backup, verifies it, and then applies a retention. Any number of machines can do so at the same time.</summary>
internal static class TakeBackupCommand
{
    private static readonly VariableOption Last = CommandContext.Setting("keep-last", "Keep this many of the newest backups.");
    private static readonly VariableOption Daily = CommandContext.Setting("keep-daily", "Keep the newest backup of this many days.");
    private static readonly VariableOption Weekly = CommandContext.Setting("keep-weekly", "Keep the newest backup of this many weeks.");
    private static readonly VariableOption Monthly = CommandContext.Setting("keep-monthly", "Keep the newest backup of this many months.");

    private static readonly VariableOption Window =
        CommandContext.Setting("recovery-window-days", "Keep each time in these days restorable.");

    /// <summary>How long a command that has failed or was stopped may take to remove its hold.</summary>
    private static readonly TimeSpan CleanupTimeout = TimeSpan.FromSeconds(10);

    public static Command Create() =>
        new("backup", "Take a backup, verify it, and apply a retention if one is given.") { Last, Daily, Weekly, Monthly, Window };

    public static async Task<int> RunAsync(CommandContext call)
    {
        var policy = new RetentionSettings(Count(Last), Count(Daily), Count(Weekly), Count(Monthly), Count(Window));
        var (location, result) = await TakeAsync(call);
        var text = Describe(location, result.Backup!);
        if (policy != new RetentionSettings())
        {
            var retention = await ApplyAsync(call, location, policy);
            result = result with { Retention = retention };
            text += $"\nThe retention has deleted {retention.DeletedBackups} backups and {retention.DeletedSegments} log segments.";
        }

        call.Print(new { Id = location.BackupId, result.Backup, result.Verification, result.Retention }, text);
        return VerifyCommand.ReportLogDamage(call, result.Verification!);

        int Count(VariableOption flag) => call.GetSetting(flag) is not { } given ? 0
            : int.TryParse(given, NumberStyles.None, CultureInfo.InvariantCulture, out var count) && count is > 0 and <= 100_000 ? count
            : throw new FormatException($"invalid {flag.Name} '{given}': expected a whole number from 1 to 100000");
    }

    /// <summary>Takes and verifies a backup, while a hold protects it from the retention on other machines.</summary>
    public static async Task<(BackupLocation Location, AgentResult Result)> TakeAsync(CommandContext call)
    {
        using var repository = call.OpenStore();
        using var scratch = call.CreateScratch();
        var (first, position) = await call.ReadPositionAsync();
        var cluster = await call.FindHistoryAsync(repository, first);
        await call.RequireKeysAsync(repository, cluster);
        if (await StoreInventory.FindRivalAsync(repository, cluster, call.Stop) is { } rival)
            call.Output.Say(DescribeRival(rival));
        var id = TimedBackupId.Create(DateTime.UtcNow);
        var hold = new BackupHold(new(cluster, id), position.Applied.LogIndex);
        await repository.Store.PutAsync(hold.Name, ReadOnlyMemory<byte>.Empty, call.Stop);
        try
        {
            var taken = await call.RunAsync("backing up", new BackupTask(call.Store, hold.Backup, call.Members, CommandContext.Schedule));
            var verified = await call.RunAsync("verifying", new VerifyTask(call.Store, hold.Backup, scratch.Path, call.Members));
            return (hold.Backup, taken with { Verification = verified.Verification });
        }
        finally
        {
            await ReleaseAsync(call, repository, hold);
        }
    }

    public static string Describe(BackupLocation location, BackupResult backup) =>
        $"Backup {location.BackupId} is verified: revision {backup.Revision}, {backup.Keys} keys, "
        + $"{TenantTables.Bytes(backup.StoredBytes)} in {backup.Uri}";

    public static string DescribeRival(string folder) =>
        $"warning: another cluster, {folder}, has written under this name since the last backup, so a restore will ask which one you "
        + "mean. Give one of them another --cluster name.";

    private static async Task ReleaseAsync(CommandContext call, BackupRepository repository, BackupHold hold)
    {
        using var timeout = new CancellationTokenSource(CleanupTimeout);
        try
        {
            await repository.Store.DeleteAsync(hold.Name, timeout.Token);
        }
        catch (Exception error) when (error is ObjectStoreException or OperationCanceledException)
        {
            call.Output.Say($"warning: cannot delete {hold.Name}, which expires after a day: {error.Message}");
        }
    }

    /// <summary>Backups of the operator can share the folder. They stay, and so does the log after them.</summary>
    private static async Task<RetentionResult> ApplyAsync(CommandContext call, BackupLocation taken, RetentionSettings policy)
    {
        var cluster = taken.Cluster;
        using var repository = call.OpenStore();
        var catalog = await BackupCatalog.ReadAsync(repository, cluster, previous: null, call.Stop);
        var others = catalog.Backups.Where(static backup => backup.Manifest.Schedule != CommandContext.Schedule);
        var task = new RetentionTask(call.Store, cluster, CommandContext.Schedule, policy)
        {
            ProtectedBackupIds = [taken.BackupId, .. others.Select(static backup => backup.Location.BackupId)],
        };
        return (await call.RunAsync("applying the retention", task)).Retention!;
    }
}
