// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>The backups of one history in one store. A recovery, or a new cluster with the same name, starts another one.</summary>
internal sealed record StoredState(string Store, StoredClusterStatus Cluster)
{
    public static List<StoredState> List(IEnumerable<RaftBackupStore> stores) =>
        [.. stores.SelectMany(store => (store.Status.Clusters ?? []).Select(cluster => new StoredState(store.Name(), cluster)))];

    /// <summary>Returns the state that contains a time or, without one, the newest. Returns null if all states start later.</summary>
    /// <param name="states">The states of one cluster. Of several stores, one with a log archive is preferred.</param>
    public static StoredState? Select(IReadOnlyList<StoredState> states, DateTime? time)
    {
        var starts = states.GroupBy(state => state.Cluster.ClusterId).ToDictionary(one => one.Key, one => one.Min(Start));
        return states.Where(state => !(time < Start(state)))
            .MaxBy(state => (starts[state.Cluster.ClusterId], state.Cluster.Recoverable?.To, state.Cluster.LastBackupAt));

        static DateTime Start(StoredState state) => state.Cluster.FirstBackupAt;
    }

    /// <summary>Whether this history has the name and the store of another one, and has begun after that one's last backup.</summary>
    public bool Follows(StoredState other) =>
        (Store, Cluster.Namespace, Cluster.Name) == (other.Store, other.Cluster.Namespace, other.Cluster.Name)
        && Cluster.FirstBackupAt > other.Cluster.LastBackupAt;

    public static string Describe(IEnumerable<StoredState> states) => string.Join(", ", states
        .OrderBy(state => state.Cluster.FirstBackupAt)
        .Select(state => state.Cluster.Recoverable is { } range
            ? TimeText.Format(range)
            : $"backups from {TimeText.Format(state.Cluster.FirstBackupAt)} without a log")
        .Distinct());
}
