// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>The data that a restore reads.</summary>
/// <param name="Store">Name of the RaftBackupStore.</param>
/// <param name="BumpRevision">Null if the revision jumps.</param>
internal sealed record RestoreSource(string Store, RestoreOrigin Origin, long? BumpRevision)
{
    /// <inheritdoc cref="RestoreTask.Access"/>
    public string? Access { get; private init; }

    /// <summary>
    /// Whether the first member must be restored. This remains true if <c>spec.bootstrap</c> is removed after the restore has begun, for
    /// example by a Helm upgrade without the earlier values.
    /// </summary>
    public static bool IsRequired(RaftCluster cluster) => cluster.Status?.Bootstrapped == true
        ? cluster.Status.Recovery is { State: RecoveryStates.Reforming, Backup: not null }
        : cluster.Spec.Bootstrap is { Etcd: null } || cluster.Status?.Bootstrap?.StartedAt is not null;

    /// <summary>Whether a required restore reads a running source. The recovery of a standby reads its backup.</summary>
    public static bool IsImport(RaftCluster cluster) => cluster is { Spec.Bootstrap.Follow: not null, Status: not { Bootstrapped: true } };

    /// <summary>Returns null if the spec does not specify data to restore, or if the RaftBackup is missing or incomplete.</summary>
    /// <param name="named">The RaftBackup that the spec refers to, if any.</param>
    public static RestoreSource? Find(RaftCluster cluster, RaftBackup? named)
    {
        if (cluster.Status?.Recovery?.Backup is { } approved)
            return Of(approved);

        return cluster.Spec.Bootstrap switch
        {
            { EtcdSnapshot: { } file } => new(file.StoreRef.Name, new RestoreOrigin.EtcdSnapshot(file.Key), file.BumpRevision),
            { Backup: { StoreRef: { } store, Optional: true } spec } => new(
                store.Name,
                new RestoreOrigin.NewestBackup(
                    RecoveryPoint.Latest, spec.ClusterNamespace ?? cluster.Metadata.NamespaceProperty,
                    spec.ClusterName ?? cluster.Metadata.Name, spec.ClusterId, IsOptional: true),
                spec.BumpRevision),
            { Backup: { } spec } => Of(spec, named),
            _ => null,
        };
    }

    /// <summary>Returns null if the RaftBackup is missing or incomplete.</summary>
    public static RestoreSource? Of(BackupBootstrapSpec spec, RaftBackup? named)
    {
        if (spec.StoreRef is { } store)
        {
            var target = Target(spec) ?? RecoveryPoint.Latest;
            var newest = new RestoreOrigin.NewestBackup(target, spec.ClusterNamespace, spec.ClusterName, spec.ClusterId);
            return new(store.Name, newest, spec.BumpRevision);
        }

        return named?.Status is { Phase: BackupPhases.Completed, Store: { } holder } status
            && BackupLocation.TryParse(status.Path) is { } location
                ? new(holder, new RestoreOrigin.NamedBackup(location, Target(spec)), spec.BumpRevision)
                : null;
    }

    /// <summary>Returns how many times the cluster ID has changed since a backup, or -1 if the backup belongs to another cluster.</summary>
    public static int CountRecoveriesSince(RecoveryBackup backup, RaftClusterStatus status)
    {
        List<string?> newestFirst = [status.ClusterId, .. (status.FormerClusterIds ?? []).Reverse()];
        return newestFirst.IndexOf(BackupLocation.TryParse(backup.Path)?.Cluster.GetIdOfMembers());
    }

    private static RestoreSource? Of(RecoveryBackup approved)
    {
        // The entry of a standby can hold several revisions, so an index is not always exact enough.
        var target = approved.TargetRevision is { } revision ? new(Revision: revision) : new RecoveryPoint(LogIndex: approved.TargetIndex);
        return BackupLocation.TryParse(approved.Path) is { } path
            ? new(approved.Store, new RestoreOrigin.NamedBackup(path, target), BumpRevision: null) { Access = approved.Access }
            : null;
    }

    private static RecoveryPoint? Target(BackupBootstrapSpec spec) => spec.Target is { } target
        ? new RecoveryPoint(target.Time?.ToUniversalTime(), target.Revision, target.LogIndex, target.Exclusive)
        : null;
}
