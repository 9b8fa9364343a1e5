// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Backups.Full;

internal static class SourceMembers
{
    /// <summary>
    /// Returns the healthy voters in order of preference. A cluster that has run out of space is not available, but can be backed up.
    /// </summary>
    /// <param name="failures">Number of failed attempts. Each retry starts with a different follower.</param>
    public static IReadOnlyList<string> Select(RaftCluster? cluster, string source = RaftBackupSpec.PreferFollower, int failures = 0)
    {
        if (cluster?.Status is not { Bootstrapped: true, ClusterId: not null, Leader: not null, Members: { } members })
            return [];
        var (leader, followers) = (Healthy("Leader"), Healthy("Follower"));
        var first = followers is [] ? 0 : failures % followers.Count;
        followers = [.. followers.Skip(first), .. followers.Take(first)];
        return source == RaftBackupSpec.Leader ? [.. leader, .. followers] : [.. followers, .. leader];

        List<string> Healthy(string role) =>
            [.. members.Where(member => member.Health == "Healthy" && member.Role == role).Select(member => member.Name)];
    }
}
