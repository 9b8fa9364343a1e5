// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.CommandLine.Help;
using Raft.Backup;
using Raft.Client.Commands;
using Raft.Protocol;
using Raft.Server.Settings;

namespace Raft.Server.Commands.Snapshots;

/// <summary>The <c>snapshot</c> commands. <c>restore</c> and <c>status</c> have the same names and flags as in etcdutl.</summary>
internal static class SnapshotCommands
{
    /// <summary>The word on the command line that selects these commands.</summary>
    public const string Name = "snapshot";

    /// <summary>Exit code for an invalid snapshot or directory.</summary>
    private const int CannotRestore = 65;

    private const string HoldSetting = "hold-cluster-version";

    private static readonly string[] MemberSettings =
        ["name", "data-dir", "initial-cluster", "initial-cluster-token", "initial-advertise-peer-urls", "listen-peer-urls"];

    /// <summary>Runs a command and returns its exit code.</summary>
    /// <param name="arguments">The arguments after the command name.</param>
    /// <param name="environment">Reads environment variables for the settings that are shared with the server.</param>
    /// <param name="output">The standard output stream.</param>
    /// <param name="error">The standard error stream.</param>
    public static async Task<int> RunAsync(string[] arguments, Func<string, string?> environment, TextWriter output, TextWriter error)
    {
        try
        {
            var command = new Command(Name, "Inspects and restores files created by 'etcdctl snapshot save', and salvages data.")
            {
                Restore(arguments, environment, output),
                Status(output),
                Salvage(output, error),
            };

            // RootCommand would mistake ".Server" in the name of the native executable for a file extension.
            var parsed = new Command("raft-server") { new HelpOption(), command }.Parse([Name, .. arguments]);
            if (parsed.Errors.Count > 0)
            {
                throw new SettingException(string.Join(' ', parsed.Errors.Select(problem => problem.Message)));
            }

            return await HangUp.InvokeAsync(
                parsed, new InvocationConfiguration { EnableDefaultExceptionHandler = false, Output = output, Error = error });
        }
        catch (SettingException problem)
        {
            await error.WriteLineAsync(
                $"{problem.Message.TrimEnd('.')}. Nothing was changed. 'raft-server {Name} --help' describes the commands.");
            return OptionsReader.BadSettings;
        }
        catch (Protocol.NewerDataException problem)
        {
            await error.WriteLineAsync(problem.Message);
            return ExitCodes.DataTooNew;
        }
        catch (Exception problem) when (problem is SnapshotException or IOException or UnauthorizedAccessException)
        {
            await error.WriteLineAsync(problem.Message);
            return problem is SnapshotException { Problem: SnapshotProblem.VersionTooNew } ? ExitCodes.DataTooNew : CannotRestore;
        }
    }

    private static Command Restore(string[] arguments, Func<string, string?> environment, TextWriter output)
    {
        var settings = SettingList.All.Where(setting => MemberSettings.Contains(setting.Name))
            .ToDictionary(
                setting => setting.Name, setting => new Option<string>("--" + setting.Name) { Description = setting.Description });
        var file = File();
        var skip = SkipHashCheck();
        var configFile = new Option<string>("--config-file") { Description = "The configuration file with the member's settings." };
        var bump = new Option<long?>("--bump-revision")
        {
            Description = "Amount to add to the revision, with --mark-compacted. 0 keeps the revision and the history. By default, the "
                + "revision jumps to the clock at the first start, so that none is used twice.",
        };
        var mark = new Option<bool>("--mark-compacted")
        {
            Description = "Mark all earlier revisions as compacted, so that watchers notice the restore. Requires --bump-revision.",
        };
        var hold = new Option<bool>("--" + HoldSetting)
        {
            Description = "Restore at the cluster version of the previous release, so that the members can return to it.",
        };
        var command = new Command(
            "restore",
            "Restores a snapshot into a data directory for a new cluster. Run it for each initial member with the same "
            + "settings.")
        {
            file, configFile, skip, bump, mark, hold, Ignored("--wal-dir"), Ignored("--initial-memory-map-size"), Ignored("--write-out"),
        };
        foreach (var setting in settings.Values)
        {
            command.Add(setting);
        }

        command.SetAction(async (parsed, _) =>
        {
            var revisionBump = parsed.GetValue(bump);
            if (revisionBump is < 0 or > RestoredState.RevisionBumpMax || revisionBump > 0 != parsed.GetValue(mark))
            {
                throw new SettingException(
                    $"--bump-revision (1 to {RestoredState.RevisionBumpMax}) and --mark-compacted must be specified together.");
            }

            string[] flags =
            [
                .. from option in settings.Values.Append(configFile)
                   where parsed.GetValue(option) is not null
                   select $"{option.Name}={parsed.GetValue(option)}",
                .. parsed.GetValue(hold) ? [hold.Name] : Array.Empty<string>(),
            ];
            var options = OptionsReader.ReadOnly([.. MemberSettings, HoldSetting], flags, environment);
            var path = parsed.GetValue(file)!;
            var restore = new RestoreSettings(options, path, parsed.GetValue(skip), revisionBump)
            {
                Command = $"raft-server {Name} {string.Join(' ', arguments.Select(ShellWord.Quote))}",
            };
            var (identity, revision) = await SnapshotRestore.RunAsync(restore);
            await output.WriteLineAsync(
                $"Restored '{path}' at revision {revision} into '{options.DataDirectory}': member {identity.MemberId:x} of the new cluster "
                + $"{identity.ClusterId:x}.");
            await output.WriteLineAsync($"Members: {string.Join(", ", identity.InitialMembers.Select(Describe))}");
            if (revisionBump is null)
            {
                await output.WriteLineAsync(
                    "At its first start, the cluster jumps to a higher revision and drops its history, so that watchers reload. If no "
                    + "client has seen a later revision, --bump-revision=0 keeps both.");
            }
            else if (revisionBump > 0 && RevisionJump.DescribeLead(revision, DateTimeOffset.UtcNow) is [_, ..] lead)
            {
                await output.WriteLineAsync($"warning: the bump leads to revision {revision}.{lead} To avoid that, omit the bump.");
            }
            else if (revisionBump > 0 && RevisionJump.DescribeShortfall(revision, stored: null, DateTimeOffset.UtcNow) is { } shortfall)
            {
                await output.WriteLineAsync($"warning: {shortfall}");
            }
        });
        return command;
    }

    private static Command Status(TextWriter output)
    {
        var file = File();
        var skip = SkipHashCheck();
        var form = new Option<string>("--write-out", "-w")
        {
            Description = "Output format: simple, json, table or fields.",
            DefaultValueFactory = _ => "simple",
        };
        form.AcceptOnlyFromAmong("simple", "json", "table", "fields");
        var command = new Command(
            "status",
            "Prints the hash, revision, key count and size of a snapshot. Except for a small file in etcd's format, requires enough "
            + "space to extract the snapshot in the temporary directory.")
        {
            file,
            skip,
            form,
        };
        command.SetAction(async (parsed, _) =>
        {
            var status = await SnapshotStatus.ReadAsync(parsed.GetValue(file)!, parsed.GetValue(skip), SnapshotStatus.InMemoryBytesMax);
            await output.WriteLineAsync(status.Write(parsed.GetValue(form)!));
        });
        return command;
    }

    private static Option<bool> SkipHashCheck() =>
        new("--skip-hash-check") { Description = "Accept a file with a wrong or missing SHA-256 checksum." };

    private static Command Salvage(TextWriter output, TextWriter error)
    {
        var directory = new Argument<string>("data-dir") { Description = "The data directory of a stopped member. It is only read." };
        var file = new Argument<string?>("file") { Description = "The snapshot file to create.", Arity = ArgumentArity.ZeroOrOne };
        var dryRun = new Option<bool>("--dry-run") { Description = "Only print the reached state, to compare members. Takes no file." };
        var bump = new Option<long?>("--bump-revision")
        {
            Description = "Amount to add to the revision in the file. Only 0 keeps the history. By default, it jumps to the clock.",
        };
        var command = new Command(
            "salvage",
            "The last resort if no member can start: turns a data directory into a snapshot, even if its log or identity is damaged or "
            + "missing. The latest writes may be lost. Requires space for a copy of the store next to the file, or in the temporary "
            + "directory for a dry run.")
        {
            directory, file, dryRun, bump,
        };
        command.SetAction((parsed, cancellationToken) =>
        {
            var (source, target) = (parsed.GetValue(directory), parsed.GetValue(file));
            if (string.IsNullOrEmpty(source) || target == "" || parsed.GetValue(dryRun) != target is null)
            {
                throw new SettingException("Specify the data directory, and either a file or --dry-run.");
            }

            if (parsed.GetValue(bump) is < 0 or > RevisionJump.BumpMax)
            {
                throw new SettingException($"--bump-revision must be between 0 and {RevisionJump.BumpMax}.");
            }

            // Signals are handled only after this action has returned its task.
            var salvage = new SnapshotSalvage(source, target, parsed.GetValue(bump), output, error);
            return Task.Run(() => salvage.RunAsync(cancellationToken), CancellationToken.None);
        });
        return command;
    }

    private static Option<string> Ignored(string name) => new(name) { Description = "Accepted as in etcdutl, and ignored." };

    private static Argument<string> File() => new("file") { Description = "A snapshot of this server or of etcd." };

    private static string Describe(Storage.InitialMember member) => $"{member.Name} ({string.Join(' ', member.PeerUrls)})";
}
