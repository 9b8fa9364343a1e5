// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Migration;
using Raft.Protocol;
using Raft.Server.Settings;
using Raft.Storage;
using Raft.Transport;

namespace Raft.Server.Upkeep.Migration;

/// <summary>
/// Decides whether a data directory below the oldest supported cluster version may be migrated. A migration cannot be undone, and a
/// migrated member cannot work with the others until they are migrated too.
/// </summary>
internal static class MigrationCheck
{
    /// <exception cref="CannotStartException">It may not. Nothing was changed.</exception>
    public static async Task RunAsync(DataDirectory directory, ServerOptions options, PeerOptions peers, CancellationToken cancellation)
    {
        // A hold keeps the way back open for the writes of a cluster. Unused data can be restored again instead.
        var summary = ReadSummary(directory);
        if (options.HoldClusterVersion && !summary.IsUnused)
        {
            throw Refuse(directory, "--hold-cluster-version is set", "remove the hold, stop all members");
        }

        var identity = directory.Identity!;
        string[] urls =
        [
            .. options.InitialCluster.Select(static member => member.PeerUrl),
            .. identity.InitialMembers.SelectMany(static member => member.PeerUrls),
            .. summary.Members.SelectMany(static member => member.PeerURLs), // only these include the members that have joined later
        ];
        if (await OlderPeers.FindAsync(identity.ClusterId, [.. urls.Distinct()], peers, cancellation) is { } peer)
        {
            throw Refuse(directory, peer, "stop all members");
        }
    }

    private static DirectorySummary ReadSummary(DataDirectory directory)
    {
        try
        {
            using var remains = directory.Inspect();
            return DirectorySummary.Read(remains.ReadStored, applied => ReadLog(remains, applied));
        }
        catch (IOException)
        {
            return new([], IsUnused: false); // the store has never been created, or the start reports its damage
        }
    }

    private static List<LogEntry> ReadLog(DirectoryRemains remains, EntryId applied)
    {
        var log = remains.OpenLog(applied);
        var committed = log.ReadCommitted(isOwner: static _ => true).ToList();
        return [.. committed, .. log.Uncommitted];
    }

    private static CannotStartException Refuse(DataDirectory directory, string obstacle, string preparation) => new(
        $"The data directory '{directory.Path}' has cluster version {directory.ClusterVersion} and must be migrated to "
        + $"{ClusterVersion.Oldest}, but {obstacle}. Nothing was changed, so the previous release still opens it. To upgrade one member at "
        + $"a time, {OlderPeers.Remedy}. To upgrade with downtime, {preparation}, and start them with this release.");
}
