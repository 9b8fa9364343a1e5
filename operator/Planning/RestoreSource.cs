// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>The data that a restore reads.</summary>
/// <param name="Store">Name of the RaftBackupStore.</param>
internal sealed record RestoreSource(string Store, RestoreOrigin Origin, long BumpRevision)
{
    /// <summary>
    /// Whether the first member must be restored. This remains true if <c>spec.bootstrap</c> is removed after the restore has begun, for
    /// example by a Helm upgrade without the earlier values.
    /// </summary>
    public static bool IsRequired(RaftCluster cluster) => cluster.Status?.Bootstrapped == true
        ? cluster.Status.Recovery is { State: RecoveryStates.Reforming, Backup: not null }
        : cluster.Spec.Bootstrap is { Etcd: null } || cluster.Status?.Bootstrap?.StartedAt is not null;

    /// <summary>Returns null if the spec names no data to restore, or if the RaftBackup is missing or incomplete.</summary>
    /// <param name="named">The RaftBackup that the spec refers to, if any.</param>
    public static RestoreSource? Find(RaftCluster cluster, RaftBackup? named)
    {
        if (cluster.Status?.Recovery?.Backup is { } approved)
        {
            // A later backup can exist that has not been verified yet. It loses fewer writes, and the restore checks its hashes.
            return BackupLocation.TryParse(approved.Path)?.Cluster is { } former
                ? new(
                    approved.Store, new RestoreOrigin.NewestBackup(RecoveryPoint.Latest, former.Namespace, former.Name, former.ClusterId),
                    BootstrapSpec.DefaultBumpRevision)
                : null;
        }

        return cluster.Spec.Bootstrap switch
        {
            { EtcdSnapshot: { } file } => new(file.StoreRef.Name, new RestoreOrigin.EtcdSnapshot(file.Key), file.BumpRevision),
            { Backup: { StoreRef: { } store } spec } => new(
                store.Name,
                new RestoreOrigin.NewestBackup(
                    Target(spec) ?? RecoveryPoint.Latest, spec.ClusterNamespace, spec.ClusterName, spec.ClusterId),
                spec.BumpRevision),
            { Backup: { } spec } when named?.Status is { Phase: BackupPhases.Completed, Store: { } store } status
                && BackupLocation.TryParse(status.Path) is { } location =>
                new(store, new RestoreOrigin.NamedBackup(location, Target(spec)), spec.BumpRevision),
            _ => null,
        };
    }

    private static RecoveryPoint? Target(BackupBootstrapSpec spec) => spec.Target is { } target
        ? new RecoveryPoint(target.Time?.ToUniversalTime(), target.Revision, target.LogIndex, target.Exclusive)
        : null;
}
