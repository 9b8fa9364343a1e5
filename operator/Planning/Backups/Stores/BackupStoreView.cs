// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Backups.Jobs;

namespace Raft.Operator.Planning.Backups.Stores;

internal sealed class BackupStoreView(RaftBackupStore store, JobObservation observed)
    : JobOwnerView<RaftBackupStoreStatus>(store, store.Status, observed with { Stores = [store] })
{
    public override TimeSpan Deadline => TimeSpan.FromMinutes(10);

    /// <summary>The backups in the store's namespace.</summary>
    public IReadOnlyList<RaftBackup> Backups { get; init; } = [];

    /// <summary>The clusters that are about to form empty, and whose schedules use this store.</summary>
    public IReadOnlyList<RaftCluster> NewClusters { get; init; } = [];

    /// <summary>A value that changes whenever the spec changes or a probe is requested.</summary>
    public string Trigger => $"{Owner.Generation()}/{Owner.GetAnnotation(BackupAnnotations.Probe)}";
}
