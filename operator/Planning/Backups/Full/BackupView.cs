// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups.Jobs;

namespace Raft.Operator.Planning.Backups.Full;

internal sealed class BackupView(RaftBackup backup, JobObservation observed)
    : JobOwnerView<RaftBackupStatus>(backup, backup.Status, observed)
{
    public RaftBackup Backup { get; } = backup;

    public RaftCluster? Cluster { get; init; }

    /// <summary>The schedule that created the backup, if it still exists.</summary>
    public RaftBackupSchedule? Schedule { get; init; }

    public RaftBackupSpec Spec => Backup.Spec;

    public override TimeSpan Deadline => TimeSpan.FromSeconds(Spec.DeadlineSeconds);

    public string StoreName => StoreReferences.Of(Backup).First();

    public IEnumerable<string> CopyStoreNames => StoreReferences.Of(Backup).Skip(1);

    /// <summary>The backup's location in the store, or null until the first attempt has been recorded.</summary>
    public BackupLocation? Location => BackupLocation.TryParse(Status.Path);

    public bool IsDeleting => Backup.DeletionTimestamp() is not null;

    public AgentWorkload Workload(string name, RaftBackupStore store, AgentTask task) =>
        new(Backup, name, task) { Store = store, Cluster = Cluster };
}
