// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Commands;
using Raft.Server.Settings;
using Raft.Storage;

namespace Raft.Server.Lifecycle.Starting;

/// <summary>Keeps a member from starting empty while the data that its administrator expects is in another format or place.</summary>
internal static class ExistingData
{
    /// <exception cref="CannotStartException">Such data exists. Nothing was changed.</exception>
    public static void Check(ServerOptions options)
    {
        var directory = Path.TrimEndingDirectorySeparator(Path.GetFullPath(options.DataDirectory));

        if (DataDirectory.IsInitialized(directory) && IsOfEtcd(directory))
            throw ExplainMixture(options, directory);

        if (DataDirectory.IsInitialized(directory) && FindLaterRestore(options, directory) is { } restored)
            throw ExplainLaterRestore(options, Path.GetFullPath(restored), directory);

        // A directory that this process may not enter seems to be empty. Opening it reports the real cause.
        if (DataDirectory.IsInitialized(directory) || DeniedFile.Find(directory)?.Path == directory)
            return;
        if (options.FormerDataDirectory is { } former && DataDirectory.IsInitialized(former))
        {
            throw new CannotStartException(
                $"The settings select the data directory '{directory}', but '{Path.GetFullPath(former)}' has the data of a member. Earlier "
                + "versions used it, because they ignored ETCD_* variables and misread empty flags. Move it, or select one of the two "
                + "with --data-dir or RAFT_DATA_DIR. Nothing was changed.");
        }

        // The operator repeats its own restores.
        if (options.InitialClusterState != InitialClusterState.Await && DataDirectory.HasUnfinishedRestore(directory))
        {
            throw new CannotStartException(
                $"A restore into '{directory}' has not finished. Repeat it or, to start without its data, delete the subdirectory "
                + "'restoring'. Nothing was changed.");
        }

        if (IsOfEtcd(directory))
            throw Explain(options, directory, $"{directory}.raft");
        if (options.EtcdDataDirectory is { } ofEtcd && IsOfEtcd(ofEtcd))
            throw Explain(options, Path.GetFullPath(ofEtcd), directory);
        if (options.ForceNewCluster)
            throw new CannotStartException($"--force-new-cluster: '{directory}' has no data. Correct --data-dir, or remove the flag.");
    }

    private static bool IsOfEtcd(string directory) => Directory.Exists(Path.Combine(directory, "member"));

    /// <summary>Without <c>--data-dir</c>, etcdutl restores into etcd's default directory, which is not this member's.</summary>
    /// <remarks>etcd changes the folder <c>member</c> only when it creates it, so one that ran until a migration counts as older.</remarks>
    private static string? FindLaterRestore(ServerOptions options, string directory) =>
        options.DataDirectory == $"{options.Name}.raft" && options.EtcdDataDirectory is { } ofEtcd && IsOfEtcd(ofEtcd)
        && Directory.GetLastWriteTimeUtc(Path.Combine(ofEtcd, "member")) > DataDirectory.GetIdentityTime(directory)
            ? ofEtcd
            : null;

    private static CannotStartException ExplainLaterRestore(ServerOptions options, string restored, string directory) => new(
        $"'{restored}' contains data of etcd that was restored or copied after this member's directory '{directory}' was created. Nothing "
        + $"was changed. To keep this member's data, move '{restored}' away. To replace it with etcd's, move '{directory}' away, run "
        + $"`{DescribeConversion(options, restored, directory)}`, and start again. For several members, restore the original snapshot "
        + "file on each of them instead.");

    private static CannotStartException Explain(ServerOptions options, string source, string target) => new(
        $"'{source}' contains data of etcd, which must be converted. Nothing was changed. If etcd had one member and was stopped "
        + $"normally, run `{DescribeConversion(options, source, target)} --bump-revision=0`, and start again with the data directory "
        + $"'{target}'. Otherwise, that file can lack acknowledged writes: start etcd, stop its clients, run `etcdctl snapshot save "
        + "etcd.db`, stop etcd, and restore the same etcd.db on each member instead. If the data comes from a backup, omit "
        + "--bump-revision.");

    /// <summary>Restore scripts for etcd replace only the folder <c>member</c>.</summary>
    private static CannotStartException ExplainMixture(ServerOptions options, string directory) => new(
        $"'{directory}' contains the data of this member, and also data of etcd in 'member', as a restore with etcdutl leaves it. Nothing "
        + $"was changed. To use etcd's data, run `{DescribeConversion(options, directory, $"{directory}.raft")}`, and start again with the "
        + $"data directory '{directory}.raft'. For several members, restore the original snapshot file on each of them instead. To keep "
        + "this member's data, move 'member' away.");

    private static string DescribeConversion(ServerOptions options, string source, string target)
    {
        var members = string.Join(',', options.InitialCluster.Select(member => $"{member.Name}={member.PeerUrl}"));
        string[] restore =
        [
            Environment.ProcessPath!, "snapshot", "restore", Path.Combine(source, "member", "snap", "db"), "--skip-hash-check",
            $"--data-dir={target}", $"--name={options.Name}", $"--initial-cluster={members}",
            $"--initial-advertise-peer-urls={string.Join(',', options.AdvertisePeerUrls.Select(SettingValues.Canonical))}",
        ];
        return string.Join(' ', restore.Select(ShellWord.Quote));
    }
}
