// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>Settings for the PodDisruptionBudget, which limits voluntary evictions.</summary>
public sealed class DisruptionBudgetSpec
{
    [Description("Whether the operator creates a PodDisruptionBudget.")]
    [DefaultValue(true)]
    public bool Enabled { get; set; } = true;

    [Description("Number of members that can be evicted at the same time. If unset, it is derived from the quorum size.")]
    [RangeMinimum(0)]
    public int? MaxUnavailable { get; set; }
}

/// <summary>Settings for rolling updates.</summary>
public sealed class UpdateSpec
{
    [Description(
        "Postpones rolling updates, including those caused by an operator upgrade. Scaling and member "
        + "replacement continue.")]
    [DefaultValue(false)]
    public bool Hold { get; set; }

    [Description("RaftBackupStore for a backup before each change of the image. The upgrade waits until the backup is complete.")]
    public LocalReference? BackupStoreRef { get; set; }

    [Description("Whether to return to the previous image if the first upgraded member has different data or is not healthy in time.")]
    public bool? AutoRollback { get; set; }

    [Description("Seconds that the first upgraded member has to start and catch up. If unset, 600.")]
    [RangeMinimum(10)]
    public int? CanaryTimeoutSeconds { get; set; }

    [Description("Whether to keep the cluster version after an upgrade, so that a rollback stays possible. A change restarts no pod.")]
    public bool? HoldClusterVersion { get; set; }
}

/// <summary>Settings for replacing failed members.</summary>
public sealed class RecoverySpec
{
    [Description(
        "Seconds to wait, beyond the termination grace period, before replacing the member and volume of a pod on a lost node. The "
        + "operator does not replace a member if the cluster could lose quorum, or if its volume is local and no other is available.")]
    [RangeMinimum(10)]
    [DefaultValue(300)]
    public int LostPodSeconds { get; set; } = 300;

    [Description(
        "Whether to keep persistent volumes of damaged or fenced members for later analysis. The operator sets their reclaim policy "
        + "to Retain; delete them when they are no longer needed.")]
    [DefaultValue(true)]
    public bool KeepLostVolumes { get; set; } = true;

    [Description(
        "Seconds without a quorum after which the operator proposes a recovery, if too many voters are permanently lost. The recovery "
        + "starts only after a user has approved it.")]
    [RangeMinimum(10)]
    [DefaultValue(300)]
    public int ProposeAfterSeconds { get; set; } = 300;

    [Description(
        "Whether a new cluster without spec.bootstrap and without retained data always starts empty, even if the store of its schedule "
        + "has backups under its name. Set it in namespaces that are recreated routinely.")]
    public bool? StartEmpty { get; set; }
}

/// <summary>Settings for the client Service.</summary>
[ValidationRule("!has(self.nodePort) || self.type != 'ClusterIP'", message: NodePortNeedsType)]
public sealed class ClientServiceSpec
{
    public const string NodePortNeedsType = "spec.clientService.nodePort requires the type NodePort or LoadBalancer";

    [Description("Type of the Service: ClusterIP, NodePort or LoadBalancer.")]
    [EnumValues("ClusterIP", "NodePort", "LoadBalancer")]
    [DefaultValue("ClusterIP")]
    public string Type { get; set; } = "ClusterIP";

    [Description("Fixed port on the nodes, usually from 30000 to 32767. If unset, Kubernetes chooses one, or keeps the current one.")]
    [RangeMinimum(1)]
    [RangeMaximum(65535)]
    public int? NodePort { get; set; }

    [Description("IP families of the Service: SingleStack, PreferDualStack or RequireDualStack. If unset, Kubernetes selects one family.")]
    [EnumValues("SingleStack", "PreferDualStack", "RequireDualStack")]
    public string? IpFamilyPolicy { get; set; }

    [Description("Annotations to add to the Service, for example to configure a cloud load balancer.")]
    public IDictionary<string, string>? Annotations { get; set; }

    [Description(
        "DNS names or IP addresses of the Service outside the Kubernetes cluster. Clients that synchronize their endpoints receive them "
        + "instead of the internal names of the members. They are added to the server certificate. A change restarts the members one by "
        + "one.")]
    public IList<string>? ExternalNames { get; set; }
}
