// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.Agent.Layout;
using Raft.AgentApi;

namespace Raft.Agent.Commands;

/// <summary>Restores a backup and the archive after it into a scratch folder, and records the outcome in the store.</summary>
internal static class VerifyCommand
{
    private static readonly Argument<string?> Backup =
        new("BACKUP") { Description = "The ID of the backup. Default: the newest.", Arity = ArgumentArity.ZeroOrOne };

    public static Command Create() =>
        new("verify", "Check a backup and the archive after it. With --endpoints, compare the result with a running member.") { Backup };

    public static async Task<int> RunAsync(CommandContext call)
    {
        var id = call.Get(Backup);
        if (id is ['-', ..])
            throw new FormatException($"unknown flag {id}");

        using var repository = call.OpenStore();
        var cluster = await call.SelectClusterAsync(repository, id);
        id ??= await BackupCatalog.ReadAsync(repository, cluster, previous: null, call.Stop) switch
        {
            { Unreadable: [var newest, ..] } catalog when catalog.Backups.All(other => other.Manifest.CompletedAt < newest.StoredAt) =>
                throw new AgentException(newest.Failure.Reason, newest.Failure.Message),
            { Backups: [var newest, ..] } => newest.Location.BackupId,
            _ => throw new AgentException(AgentFailureReason.BackupMissing, $"The backups of {cluster} have just been deleted."),
        };

        using var scratch = call.CreateScratch();
        var task = new VerifyTask(call.Store, new(cluster, id), scratch.Path, call.Connection.HasEndpoints ? call.Members : null);
        var result = (await call.RunAsync("verifying", task)).Verification!;
        call.Print(
            new { Id = id, Verification = result },
            $"Backup {id} is intact. Restoring it up to log index {result.LogIndex} took {result.Seconds:0.0} s"
            + (result.ReplayCompared ? ", and gave the state of a running member." : "."));
        return ReportLogDamage(call, result);
    }

    /// <summary>Returns the exit code for a verification of an intact backup.</summary>
    public static int ReportLogDamage(CommandContext call, VerifyResult result)
    {
        if (result.LogDamage is null)
            return 0;
        call.Output.Say(
            $"error: The archived log is damaged: {CommandOutput.Adapt(result.LogDamage)} Take a backup to protect the later writes.");
        return AgentExitCodes.UnusableData;
    }
}
