// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Reporting;

/// <summary>Renders the end of a message whose action the plugin can take as well.</summary>
internal static class Approval
{
    public static string Describe(ClusterAction action) => $" To approve, run: {action.Command}";

    /// <summary>Returns a message without the commands of the listed approvals, which the plugin's own flags replace.</summary>
    public static string Omit(string message, RaftClusterStatus? status) => (status?.Actions ?? [])
        .Where(action => action.Command is not null)
        .Aggregate(message, (rest, action) => rest.Replace(Describe(action), "", StringComparison.Ordinal));
}
