// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The progress and the result of a restore or a migration.</summary>
public sealed record BootstrapStatus
{
    [Description("Time at which the restore began. From then on, removing spec.bootstrap does not start the cluster empty.")]
    public DateTime? StartedAt { get; set; }

    [Description("True if the restore was optional, and the store had no backup.")]
    public bool? StartedEmpty { get; set; }

    [Description("Location of the backup or snapshot file that was restored.")]
    public string? Uri { get; set; }

    [Description("Index of the last restored log entry in the original cluster.")]
    public long? LogIndex { get; set; }

    [Description("Revision of this cluster after the restore.")]
    public long? Revision { get; set; }

    [Description("Time up to which the restored state has the writes of the original cluster.")]
    public DateTime? StateAt { get; set; }

    [Description("Set if bumpRevision ends below revisions that clients may have seen.")]
    public string? BumpWarning { get; set; }

    [Description("Set if an older backup and the archive have replaced a damaged backup.")]
    public string? Warning { get; set; }

    [Description("Progress of the migration from a running etcd cluster.")]
    public BootstrapMirrorStatus? Mirror { get; set; }
}

/// <summary>The progress of a migration from a running etcd cluster.</summary>
public sealed class BootstrapMirrorStatus
{
    [Description("Copying, Following or Completed.")]
    public string? Phase { get; set; }

    [Description("Current revision of the source.")]
    public long SourceRevision { get; set; }

    [Description("Last revision of the source that this cluster contains.")]
    public long AppliedRevision { get; set; }

    [Description("Number of revisions that have not been applied yet.")]
    public long Lag { get; set; }

    [Description("Number of source revisions that were too large for one transaction.")]
    public long SplitRevisions { get; set; }

    [Description("Copied users whose passwords must be set again, because etcd does not expose password hashes.")]
    public IList<string>? UsersWithoutPassword { get; set; }

    [Description("Time at which the operator last updated the progress.")]
    public DateTime? UpdatedAt { get; set; }
}
