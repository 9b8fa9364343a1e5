// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Commands;
using Raft.Server.Settings;
using Raft.Storage;

namespace Raft.Server.Lifecycle.Stopping;

/// <summary>The advice that <see cref="ExitDiagnosis"/> chooses from. None of it deletes data.</summary>
internal sealed class ExitRemedies(ServerOptions options, ulong? memberId)
{
    public const string AddMemory = $"{Keep} Raise the member's memory limit, and start it again.";
    public const string CheckAddresses = "Check that the listen URLs name addresses of this machine, with ports that are free.";
    public const string InstallLibrary = "librocksdb must be in the same directory as the program.";
    public const string StopOtherProcess = "Stop that process, or correct --data-dir.";
    public const string ReportBug =
        $"{Keep} Start the member again. This may be a bug: please report it with the stack trace that --log-level=debug prints.";

    private const string Keep = "Keep the data directory.";
    private const string AddSpace = $"{Keep} Free space on its volume or enlarge the volume, and start the member again.";
    private const string AddQuota = $"{Keep} Raise the user's disk quota or file size limit, and start the member again.";
    private const string AddDescriptors = $"{Keep} Raise the limit of open files (ulimit -n, LimitNOFILE), and start the member again.";
    private const string Remount =
        $"{Keep} Make its volume writable, and start the member again. If the kernel has made it read-only, check the disk first. Under "
        + "systemd, check ProtectSystem and ReadWritePaths.";

    /// <summary>The texts of system errors, in glibc, musl and macOS. RocksDB reports only the text, at times as corruption.</summary>
    private static readonly (string Text, string Remedy)[] SystemErrors =
    [
        ("No space left on device", AddSpace), ("the disk was full", AddSpace), ("quota exceeded", AddQuota), ("File too large", AddQuota),
        ("Read-only file system", Remount), ("Too many open files", AddDescriptors), ("No file descriptors available", AddDescriptors),
        ("Cannot allocate memory", AddMemory), ("Out of memory", AddMemory),
    ];

    private readonly string _directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.DataDirectory));

    public static string CheckAccess =>
        $"{Keep} Let the user {DeniedFile.CurrentUser} read and write that path, and pass through the directories above it. Check also "
        + "for immutable files and security policies.";

    public static string CheckDirectory =>
        $"Check --data-dir and its disk. It must be a directory that the user {DeniedFile.CurrentUser} owns.";

    public string CheckDisk =>
        $"{Keep} Check the disk, and start the member again. If the error remains, the member needs a replacement. {Replacement}";

    public string FindDirectory =>
        $"{Keep} Check --data-dir, and that its volume is mounted. If the member's own data is gone, it needs a replacement. {Replacement}";

    public string Replace => $"{Keep} The member needs a replacement. {Replacement}";

    private string Replacement
    {
        get
        {
            var id = memberId is { } known ? $"{known:x}" : "ID";
            var peerUrls = string.Join(',', options.AdvertisePeerUrls.Select(SettingValues.Canonical));
            var steps = options.InitialClusterState == InitialClusterState.Await
                ? "let the operator replace this member, or run `kubectl raft replace POD`"
                : $"run `etcdctl member remove {id}` if `etcdctl member list` shows this member, and `etcdctl member add {options.Name} "
                    + $"--peer-urls={peerUrls}`; then move the directory aside, and start with an empty data directory and "
                    + "--initial-cluster-state=existing";
            return "The other members have a quorum if `etcdctl endpoint health` succeeds for one of them while this one is stopped. Only "
                + $"then, and if `etcdctl endpoint status` lists no error for that one, {steps}. Otherwise, start the members that are "
                + "down. If no quorum can return, or all members are damaged, stop them, and run `raft-server snapshot salvage "
                + $"{ShellWord.Quote(_directory)} FILE`, as docs/how-to/salvage.md describes, or restore a backup.";
        }
    }

    /// <summary>Returns the remedy if the error or one of its causes is a limit of the system, and otherwise null.</summary>
    public static string? ForSystemError(Exception? error) => error is null
        ? null
        : Array.Find(SystemErrors, known => error.Message.Contains(known.Text, StringComparison.OrdinalIgnoreCase)).Remedy
            ?? ForSystemError(error.InnerException);

    public string GrantAccess(DeniedFile file)
    {
        // With the final slash, the commands follow a data directory that is a link.
        var (user, directory) = (DeniedFile.CurrentUser, ShellWord.Quote(_directory + "/"));
        var command = file.Owner == user ? $"chmod -R u+rwX {directory}" : $"chown -R {ShellWord.Quote(user)} {directory}";
        return $"The user {user} may not use '{file.Path}', which belongs to {file.Owner ?? "an unknown user"} and has the mode "
            + $"{Convert.ToString((int)file.Mode, 8).PadLeft(3, '0')}. {Keep} Run `{command}`, and start the member again.";
    }
}
