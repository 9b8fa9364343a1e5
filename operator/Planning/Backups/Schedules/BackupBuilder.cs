// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>
/// Builds the RaftBackups of a schedule. Their names are deterministic, so a repeated step does not create a duplicate backup.
/// </summary>
internal static class BackupBuilder
{
    public static RaftBackup Due(ScheduleView view, DateTime time) =>
        Build(view, $"{time:yyyyMMdd-HHmm}", BackupAnnotations.ScheduledAt, $"{time:s}Z");

    public static RaftBackup Extra(ScheduleView view, string cause)
    {
        var previous = view.Current is [.., var newest] ? newest.Uid() : null;
        var history = AgentNames.Hash($"{view.Location}/{view.Spec.StoreRef.Name}/{previous}");
        return Build(view, $"{cause}-{history}", BackupAnnotations.Cause, cause);
    }

    private static RaftBackup Build(ScheduleView view, string suffix, string annotation, string value) => new()
    {
        Metadata = new V1ObjectMeta
        {
            Name = AgentNames.Join(view.Owner.Name(), suffix),
            NamespaceProperty = view.Owner.Namespace(),
            Annotations = new Dictionary<string, string> { [BackupAnnotations.Schedule] = view.Owner.Name(), [annotation] = value },
        },
        Spec = new RaftBackupSpec
        {
            ClusterRef = view.Spec.ClusterRef,
            StoreRef = view.Spec.StoreRef,
            CopyTo = view.Spec.CopyTo,
            DeadlineSeconds = view.Spec.DeadlineSeconds,
            Verify = PeriodicVerifyRule.IsDue(view),
            Verification = new() { Resources = view.Spec.Verification.Resources, VolumeSize = view.Spec.Verification.VolumeSize },
        },
    };
}
