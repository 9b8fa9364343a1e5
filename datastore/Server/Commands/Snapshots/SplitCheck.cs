// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Commands;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Server.Settings;
using Raft.Serving;

namespace Raft.Server.Commands.Snapshots;

/// <summary>Refuses a restore that would leave a separate cluster on each machine, because the settings list no members.</summary>
internal static class SplitCheck
{
    /// <exception cref="SettingException">The data comes from several voters, and the settings describe only this machine.</exception>
    public static void Run(IStateStore restored, RestoreSettings settings)
    {
        var options = settings.Options;
        if (!options.OmitsInitialCluster || !DescribesMachine(options))
            return;

        using var store = new ConcurrentStore(restored);
        using var view = store.OpenView();
        var voters = InitialState.ReadVoters(view);
        if (voters.Count <= 1)
            return;

        var former = voters.SelectMany(voter => voter.PeerURLs, (voter, url) => $"{voter.Name}={url}").Order(StringComparer.Ordinal);
        var alone = options.InitialCluster.Select(member => $"{member.Name}={member.PeerUrl}");
        throw new SettingException(
            $"The snapshot comes from {voters.Count} voters, but the settings list no members, so each machine would become a cluster of "
            + $"its own. To restore the former members, run this on each, with its own name and peer URL:\n  {Suggest(former)}\n"
            + $"To restore a cluster of only this member, run:\n  {Suggest(alone)}\n"
            + "Also add the list to the settings of each member");

        string Suggest(IEnumerable<string> members) => $"{settings.Command} --initial-cluster {ShellWord.Quote(string.Join(',', members))}";
    }

    /// <summary>A restore without a name and a peer URL is a drill, or an inspection.</summary>
    private static bool DescribesMachine(ServerOptions options) =>
        options.InitialCluster is not [("default", "http://localhost:2380")];
}
