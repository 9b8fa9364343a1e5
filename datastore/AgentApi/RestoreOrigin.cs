// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;

namespace Raft.AgentApi;

/// <summary>Selects the data that a restore reads from the store.</summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
[JsonDerivedType(typeof(NamedBackup), "backup")]
[JsonDerivedType(typeof(NewestBackup), "newest")]
[JsonDerivedType(typeof(EtcdSnapshot), "etcdSnapshot")]
public abstract record RestoreOrigin
{
    /// <param name="Target">The point to which the archived log is replayed. If null, restores exactly the state of the backup.</param>
    public sealed record NamedBackup(BackupLocation Backup, RecoveryPoint? Target = null) : RestoreOrigin;

    /// <summary>
    /// The newest intact backup before the target. The optional values select the history. If they match several, and the target does not
    /// decide between them, the restore fails with <see cref="AgentFailureReason.InvalidTask"/> and lists them.
    /// </summary>
    /// <param name="IsOptional">Whether to start empty if the store has nothing under the name.</param>
    public sealed record NewestBackup(
        RecoveryPoint Target, string? Namespace = null, string? Name = null, string? ClusterId = null, bool IsOptional = false)
        : RestoreOrigin;

    /// <param name="Key">Name of an unencrypted etcd snapshot file, relative to the prefix of the store.</param>
    public sealed record EtcdSnapshot(string Key) : RestoreOrigin;
}

/// <summary>The target of a point-in-time recovery. At most one value is set; without one, the target is the last archived entry.</summary>
/// <param name="Exclusive">Whether to omit the entry that matches the target exactly.</param>
public sealed record RecoveryPoint(DateTimeOffset? Time = null, long? Revision = null, long? LogIndex = null, bool Exclusive = false)
{
    public static RecoveryPoint Latest { get; } = new();
}
