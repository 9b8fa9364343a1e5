// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.AgentApi;
using Raft.Protocol;

namespace Raft.Agent.Commands;

/// <summary>Resolves a target once, and writes its state to a file from which all members of a new cluster are restored.</summary>
internal static class RestoreFileCommand
{
    private static readonly Argument<string> File = new("FILE") { Description = "The snapshot file to create." };

    private static readonly Option<string> Backup = new("--backup") { Description = "Restore exactly this backup, without the log." };
    private static readonly Option<long?> LogIndex = new("--log-index") { Description = "The last log entry to restore." };

    private static readonly Option<long?> Bump = new("--bump-revision")
    {
        Description = "Added to the revision. 0 keeps the revision and the history. By default, the revision jumps to the clock.",
    };

    public static Command Create() =>
        new("restore", "Create the data of a new cluster from the latest state, a time, a revision or a backup.")
        {
            File, TargetFlags.Time, TargetFlags.Revision, LogIndex, Backup, Bump,
        };

    public static async Task<int> RunAsync(CommandContext call)
    {
        var (path, id, bump) = (ReadPath(call), call.Get(Backup), call.Get(Bump));
        var target = (TargetFlags.Read(call), call.Get(LogIndex), id) switch
        {
            (var point, null, null) => point,
            (null, > 0 and var index, null) => new(LogIndex: index),
            (null, null, _) => null,
            _ => throw new FormatException("give only one of --to, --revision, --backup, and --log-index with a positive number"),
        };
        if (bump is < 0 or > RevisionJump.BumpMax)
            throw new FormatException($"--bump-revision must be between 0 and {RevisionJump.BumpMax}");

        using var repository = call.OpenStore();
        RestoreOrigin origin = id is null
            ? await call.SelectOriginAsync(repository, target ?? RecoveryPoint.Latest)
            : new RestoreOrigin.NamedBackup(new(await call.SelectClusterAsync(repository, id), id));
        var task = new RestoreTask(call.Store, origin, new([]), ClusterId: 0, MemberId: 0, bump)
        {
            SnapshotFile = path,
            Command = call.Repeat(without: ["--cluster", TargetFlags.Time.Name, TargetFlags.Revision.Name, LogIndex.Name, Backup.Name]),
        };
        var result = (await call.RunAsync("restoring", task)).Restore!;
        var next = bump switch
        {
            null => $"Run 'raft-server snapshot restore' there. The new cluster starts at revision {result.Revision} or later.",
            0 => "To keep the revision and the history, run 'raft-server snapshot restore --bump-revision=0' there.",
            _ => $"To start at revision {result.Revision} without a jump, run 'raft-server snapshot restore --bump-revision=0' there.",
        };
        call.Print(
            new { File = path, Restore = result },
            $"{path} has the state of revision {result.OriginalRevision}, from {result.Uri}.\n"
            + $"It has the writes up to {CommandOutput.Format(result.StateAt)}.\nCopy this file to each member. {next}");
        return 0;
    }

    private static string ReadPath(CommandContext call) => call.Get(File) switch
    {
        null or "" => throw new FormatException("FILE is empty"),
        ['-', ..] flag => throw new FormatException($"unknown flag {flag}"),
        var given when Path.Exists(given) => throw new FormatException($"{given} exists, and a restore overwrites nothing"),
        var given when !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(given))) =>
            throw new FormatException($"the folder of {given} does not exist"),
        var given => Path.GetFullPath(given),
    };
}
