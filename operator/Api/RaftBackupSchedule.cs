// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Serialization;
using k8s.Models;
using KubeOps.Abstractions.Entities;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

[KubernetesEntity(Group = RaftCluster.Group, ApiVersion = RaftCluster.Version, Kind = KindName, PluralName = Plural)]
[KubernetesEntityShortNames("rbs")]
[Description("A RaftBackupSchedule takes, verifies and expires the backups of a RaftCluster, and can archive its log between them.")]
[GenericAdditionalPrinterColumn(".spec.clusterRef.name", "Cluster", "string")]
[GenericAdditionalPrinterColumn(".spec.schedule", "Schedule", "string")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Scheduled\")].reason", "State", "string")]
[GenericAdditionalPrinterColumn(".status.lastCompletedAt", "Last Backup", "date")]
[GenericAdditionalPrinterColumn(".status.lastVerifiedAt", "Last Verified", "date")]
[GenericAdditionalPrinterColumn(".status.conditions[?(@.type==\"Archiving\")].status", "Archiving", "string")]
[GenericAdditionalPrinterColumn(".metadata.creationTimestamp", "Age", "date")]
[GenericAdditionalPrinterColumn(".status.nextAt", "Next", "string", Priority = PrinterColumnPriority.WideView)]
[GenericAdditionalPrinterColumn(".status.recoverable.from", "Recoverable From", "string", Priority = PrinterColumnPriority.WideView)]
[GenericAdditionalPrinterColumn(".status.recoverable.to", "Recoverable To", "string", Priority = PrinterColumnPriority.WideView)]
[JsonConverter(typeof(ResourceConverter<RaftBackupSchedule, RaftBackupScheduleSpec, RaftBackupScheduleStatus>))]
public sealed class RaftBackupSchedule : RaftResource<RaftBackupScheduleSpec, RaftBackupScheduleStatus>
{
    public const string KindName = "RaftBackupSchedule";
    public const string Plural = "raftbackupschedules";

    public RaftBackupSchedule()
    {
        ApiVersion = $"{RaftCluster.Group}/{RaftCluster.Version}";
        Kind = KindName;
    }
}
