// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>
/// Finds the store and the history that a restore reads. If the choice depends on the manifests, it leaves that to the agent.
/// </summary>
/// <param name="time">The time to restore, or null for a revision or the latest state.</param>
/// <param name="clusterId">The ID that the caller has chosen, if any.</param>
internal sealed class RestoreOrigins(Invocation call, DateTime? time, string? clusterId)
{
    /// <summary>For an existing cluster, a time can also precede one of its recoveries.</summary>
    public async Task<BackupBootstrapSpec> FindAsync(RaftCluster source)
    {
        var ids = (source.Status.FormerClusterIds ?? []).Append(source.Status.ClusterId);
        var states = List(await call.Api.TryListAsync<RaftBackupStore>())
            .FindAll(state => state.Cluster.Name == source.Name() && state.Cluster.Namespace == source.Namespace());
        if (clusterId is not null)
            return Select(states);

        var hasEarlierBackups = Invocation.Condition(source, ConditionTypes.EarlierBackups)?.Status == true;
        if (hasEarlierBackups)
            throw AskForId($"{source.Name()} lacks the data of an earlier cluster with its name", states);

        states.RemoveAll(state => !ids.Contains(state.Cluster.ClusterId));
        if (time is not null && !(time >= source.Status.Backup?.Recoverable?.From) && StoredState.Select(states, time) is { } earlier)
        {
            if (time <= earlier.Cluster.Recoverable?.To)
                return ToOrigin(earlier);
            if (states.Exists(state => state.Follows(earlier)))
                return ToOrigin(earlier, namesHistory: false);
        }

        if (time is not null && call.Get(Flags.Store) is null)
            await AwaitArchiveAsync(source, states.FindAll(state => state.Cluster.ClusterId != source.Status.ClusterId));
        var store = await BackupCommands.SelectStoreAsync(call, source);
        return new() { StoreRef = store, ClusterName = source.Name(), ClusterId = await FindHistoryAsync(source, store.Name) };
    }

    /// <summary>Searches the stores for a cluster that no longer exists. Those of this namespace take precedence.</summary>
    public async Task<BackupBootstrapSpec> FindLostAsync(string? name)
    {
        List<RaftBackupStore> stores = [];
        foreach (var store in await call.Api.ListAsync<RaftBackupStore>())
        {
            stores.Add((call.Get(Flags.Store) ?? store.Name()) != store.Name() ? store : await call.WaitAsync<RaftBackupStore>(
                store.Name(),
                current => current.Status.ProbedAt is not null || FindProblem(current) is not null ? null : $"listing {store.Name()}"));
        }

        var states = List(stores).FindAll(state => name is null || state.Cluster.Name == name);
        if (states.Exists(IsLocal))
            states = states.FindAll(IsLocal);
        return states.Select(state => $"{state.Cluster.Namespace}/{state.Cluster.Name}").Distinct().ToList() switch
        {
            [] when clusterId is not null => Select(states),
            [] => throw new PluginException(
                $"namespace {call.Api.Namespace} has no RaftCluster{(name is null ? "" : $" '{name}'")}, and no RaftBackupStore with its "
                + $"backups; {stores.Select(FindProblem).FirstOrDefault(problem => problem is not null) ?? "see `kubectl raft backups`"}"),
            [_] => await SelectLostAsync(states, stores),
            var all => throw new PluginException($"name one of these clusters, or select it with --cluster-id: {string.Join(", ", all)}"),
        };

        bool IsLocal(StoredState state) => state.Cluster.Namespace == call.Api.Namespace;

        static string? FindProblem(RaftBackupStore store) =>
            Finding.Read(store.Status.Conditions, BackupConditionTypes.Reachable) is { Status: false } problem
                ? $"store {store.Name()} cannot be listed: {problem.Message}"
                : null;
    }

    /// <summary>A cluster whose volumes were copied or rewound has a later folder of its ID.</summary>
    private async Task<string?> FindHistoryAsync(RaftCluster source, string store)
    {
        var newest = (await call.Api.TryListAsync<RaftBackup>())
            .Where(backup => backup.Status.Store == store && backup.Status.Position?.ClusterId == source.Status.ClusterId)
            .MaxBy(backup => backup.Status.CompletedAt);
        return BackupLocation.TryParse(newest?.Status.Path)?.Cluster.ClusterId ?? source.Status.ClusterId;
    }

    /// <summary>The log may have grown since a store was listed, so a later time is refused only for backups without a log.</summary>
    private async Task<BackupBootstrapSpec> SelectLostAsync(List<StoredState> states, List<RaftBackupStore> stores)
    {
        var origin = Select(states);

        // The newest cluster may have started empty by mistake. A restored one continues above the revision of its predecessor.
        var own = states.ToLookup(state => state.Cluster.ClusterId == origin.ClusterId, state => state.Cluster.Revision);
        if (time is null && own[false].Max() >= own[true].Max())
            throw AskForId($"the newest cluster named {origin.ClusterName} does not continue the earlier ones", states);

        // The newest history may be that of a rehearsal.
        var chosen = StoredState.Select(states, time)!;
        origin = ToOrigin(chosen, namesHistory: !own[false].Any());
        if (time is null || time <= chosen.Cluster.Recoverable?.To || states.Exists(state => state.Follows(chosen)))
            return origin;

        var problem = $"{TimeText.Format(time)} is outside the archive: {StoredState.Describe([chosen])}";
        var listedAt = stores.Find(store => store.Name() == chosen.Store)?.Status.ProbedAt;
        if (chosen.Cluster.Recoverable is null && listedAt > time)
            throw new PluginException($"{problem}; omit --to to restore the latest backup");
        await Console.Error.WriteLineAsync($"warning: as of {TimeText.Format(listedAt)}, {problem}; the restore may fail");
        return origin;
    }

    private static PluginException AskForId(string cause, List<StoredState> states)
    {
        var choices = states.Select(state => state.Cluster).DistinctBy(cluster => cluster.ClusterId)
            .Select(cluster => $"{cluster.ClusterId} ({cluster.Keys} keys, last backup {TimeText.Format(cluster.LastBackupAt)})");
        return new($"{cause}; select one with --cluster-id: {string.Join(", ", choices.DefaultIfEmpty("see `kubectl raft backups`"))}");
    }

    private BackupBootstrapSpec ToOrigin(StoredState state, bool namesHistory = true) => new()
    {
        StoreRef = new() { Name = state.Store },
        ClusterNamespace = namesHistory && state.Cluster.Namespace == call.Api.Namespace ? null : state.Cluster.Namespace,
        ClusterName = state.Cluster.Name,
        ClusterId = namesHistory ? state.Cluster.ClusterId : null,
    };

    private List<StoredState> List(IEnumerable<RaftBackupStore> stores) => StoredState.List(stores).FindAll(state =>
        (call.Get(Flags.Store) ?? state.Store) == state.Store && (clusterId ?? state.Cluster.ClusterId) == state.Cluster.ClusterId);

    private BackupBootstrapSpec Select(List<StoredState> states) => ToOrigin(StoredState.Select(states, time) ?? throw new PluginException(
        states is []
            ? $"no store has backups of cluster {clusterId}; see `kubectl raft backups`"
            : $"{TimeText.Format(time)} is outside the archive: {StoredState.Describe(states)}"));

    /// <summary>Checks that the archive covers the time. The status lags behind, so a recent time gets a moment to appear in it.</summary>
    private Task<RaftCluster> AwaitArchiveAsync(RaftCluster source, List<StoredState> former) =>
        call.WaitAsync<RaftCluster>(source.Name(), cluster =>
        {
            var isArchiving = Invocation.Condition(cluster, BackupConditionTypes.Archiving)?.Status == true;
            var earlier = former is [] ? "" : $"; before its recovery: {StoredState.Describe(former)}";
            return cluster.Status.Backup?.Recoverable switch
            {
                { } range when range.From <= time && time <= range.To => null,
                var range when isArchiving && !(time < range?.From) => "waiting for the log archive to reach that time",
                { From: not null } range =>
                    throw new PluginException($"{TimeText.Format(time)} is outside the archive: {TimeText.Format(range)}{earlier}"),
                _ => throw new PluginException($"{source.Name()} has no log archive; use --backup, or name an archive's --store{earlier}"),
            };
        });
}
