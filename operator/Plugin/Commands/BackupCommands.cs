// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using Raft.AgentApi;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Plugin.Runtime;
using k8s.Models;

namespace Raft.Operator.Plugin.Commands;

internal static class BackupCommands
{
    private static readonly Option<string> Name = new("--name") { Description = "The name of the RaftBackup. Default: CLUSTER-TIME." };

    public static Command Backup() =>
        new Command("backup", "Take a backup, and verify it.") { Flags.Cluster, Flags.Store, Name }.Changing(BackUpAsync);

    public static Command Backups() =>
        new Command("backups", "List the backups of a cluster or namespace.") { Flags.Cluster, Flags.Output }.Running(ListAsync);

    /// <summary>Returns the store in the flag, that of the cluster's schedule, or the only one.</summary>
    public static async Task<LocalReference> SelectStoreAsync(Invocation call, RaftCluster cluster)
    {
        var name = call.Get(Flags.Store) ?? (await call.Api.ListAsync<RaftBackupSchedule>())
            .Where(schedule => schedule.Spec.ClusterRef.Name == cluster.Name())
            .MaxBy(schedule => schedule.Spec.Archiving.Enabled)?.Spec.StoreRef.Name;
        return new() { Name = (await call.Api.SelectAsync<RaftBackupStore>(name, "select one of these with --store")).Name() };
    }

    private static async Task BackUpAsync(Invocation call)
    {
        var cluster = await call.GetClusterAsync();
        Invocation.RequireAwake(cluster);
        var name = call.Get(Name) ?? $"{cluster.Name()}-{DateTime.UtcNow:yyyyMMdd-HHmmss}";
        var spec = new { ClusterRef = new LocalReference { Name = cluster.Name() }, StoreRef = await SelectStoreAsync(call, cluster) };
        if (!await call.CreateAsync<RaftBackup>(name, spec))
            return;

        var done = (await call.WaitAsync<RaftBackup>(name, backup => backup.Status switch
        {
            { Verification.Result: BackupVerificationStatus.Verified } => null,
            { Verification: { } check } => throw new PluginException($"the verification result is {check.Result}: {check.Message}"),
            { Phase: BackupPhases.Failed } => throw new PluginException($"the backup failed: {Describe(backup)}"),
            { Phase: BackupPhases.Completed } => "verifying the backup",
            _ => Describe(backup) ?? "waiting for the operator",
        })).Status;
        call.Say($"The backup is verified. Keys: {done.Content?.Keys}. Revision: {done.Position?.Revision}.");
    }

    private static async Task ListAsync(Invocation call)
    {
        var name = call.Get(Flags.Cluster);
        var backups = (await call.Api.ListAsync<RaftBackup>()).Where(backup => name is null || backup.Spec.ClusterRef.Name == name)
            .OrderBy(backup => backup.CreationTimestamp()).ToList();
        var stores = await call.Api.TryListAsync<RaftBackupStore>();
        var stored = StoredState.List(stores).FindAll(state => name is null || state.Cluster.Name == name);
        foreach (var store in stores.Where(store => store.Status.ProbedAt is null))
            await Console.Error.WriteLineAsync($"warning: store {store.Name()} is not listed yet; see `kubectl get raftbackupstores`");
        if (backups.Count + stored.Count == 0 && name is not null)
            await call.GetClusterAsync(); // reports a wrong name
        if (call.TryPrint(new { ApiVersion = "v1", Kind = "List", Items = backups, Stored = stored is [] ? null : stored }))
            return;

        // The stores also have the backups whose resources are gone.
        var known = backups.Select(backup => (backup.Status.Store, BackupLocation.TryParse(backup.Status.Path)?.Cluster)).ToList();
        var withSuccessor = stored.FindAll(state => stored.Exists(other => other.Follows(state)));
        var unknown = stored.FindAll(state => withSuccessor.Contains(state) || state.Cluster.Backups > known.Count(one =>
            one == (state.Store, new ClusterLocation(state.Cluster.Namespace, state.Cluster.Name, state.Cluster.ClusterId))));
        if (backups.Count > 0 || unknown.Count == 0)
            PrintResources(backups);
        if (backups.Count > 0 && unknown.Count > 0)
            Console.WriteLine();
        if (unknown.Count > 0)
            PrintStored(unknown);

        var schedules = await call.Api.TryListAsync<RaftBackupSchedule>();
        new StoredTimelines(call.Api.Namespace, backups, schedules).Print(stored);
        foreach (var store in stores.Where(store => stored.Exists(state => state.Store == store.Name())))
            Console.WriteLine($"Store {store.Name()} was listed at {TimeText.Format(store.Status.ProbedAt)}.");
        if (withSuccessor.Count > 0)
            Console.WriteLine("\nNo retention applies to an earlier history. To delete one, remove NAMESPACE/CLUSTER/ID/ in its store.");
    }

    private static void PrintStored(List<StoredState> stored) => Terminal.Table(
        ["STORE", "NAMESPACE", "CLUSTER", "ID", "BACKUPS", "NEWEST", "KEYS", "SIZE", "RECOVERABLE"],
        stored.Select(one => new object?[]
        {
            one.Store, one.Cluster.Namespace, one.Cluster.Name, one.Cluster.ClusterId, one.Cluster.Backups,
            TimeText.Format(one.Cluster.LastBackupAt), one.Cluster.Keys,
            one.Cluster.StoredBytes is { } bytes ? TenantTables.Bytes(bytes) : null,
            one.Cluster.Problem ?? TimeText.Format(one.Cluster.Recoverable),
        }));

    private static void PrintResources(List<RaftBackup> backups)
    {
        Terminal.Table(["NAME", "CLUSTER", "STORE", "COMPLETED", "REVISION", "KEYS", "SIZE", "STATE"], backups.Select(one => new object?[]
        {
            one.Name(), one.Spec.ClusterRef.Name, one.Spec.StoreRef.Name, TimeText.Format(one.Status.CompletedAt),
            one.Status.Position?.Revision, one.Status.Content?.Keys,
            one.Status.Content is { } data ? TenantTables.Bytes(data.StoredBytes) : null,
            one.Status.Verification?.Result ?? (one.Status.CompletedAt is null ? $"{one.Status.Phase}: {Describe(one)}" : one.Status.Phase),
        }));
    }

    private static string? Describe(RaftBackup backup) => Finding.Read(backup.Status.Conditions, BackupConditionTypes.Completed)?.Message;
}
