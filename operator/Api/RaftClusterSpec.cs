// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using System.Text.Json.Serialization;
using k8s.Models;
using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The desired state of a cluster.</summary>
[Description("Desired state of the cluster.")]
[ValidationRule(
    "!has(self.tls) || !has(self.tls.clientMode) || self.tls.clientMode == 'Mutual' || (has(self.auth) && has(self.auth.enabled))",
    message: ClientModes.NeedsAuthChoice)]
public sealed class RaftClusterSpec
{
    /// <summary>The largest supported number of members.</summary>
    public const int ReplicasMax = 9;

    [Description("Number of voting members. Prefer odd numbers: 4 members tolerate no more failures than 3.")]
    [RangeMinimum(1)]
    [RangeMaximum(ReplicasMax)]
    [DefaultValue(3)]
    public int Replicas { get; set; } = 3;

    [Description("Datastore image without a tag, for example registry.example/raft-datastore.")]
    [Length(minLength: 1)]
    [DefaultValue("raft-datastore")]
    public string Image { get; set; } = "raft-datastore";

    [Description("Image tag, sha256:DIGEST or TAG@sha256:DIGEST. Changing it starts a rolling update, which restarts the leader last.")]
    [Required]
    [Pattern("^([A-Za-z0-9_][A-Za-z0-9_.-]{0,127}(@sha256:[a-f0-9]{64})?|@?sha256:[a-f0-9]{64})$")]
    public string Version { get; set; } = string.Empty;

    [Description("Image pull policy: Always, IfNotPresent or Never.")]
    [EnumValues("Always", "IfNotPresent", "Never")]
    [DefaultValue("IfNotPresent")]
    public string ImagePullPolicy { get; set; } = "IfNotPresent";

    [Description("Secrets with credentials for the image registry, in the namespace of the cluster.")]
    public IList<V1LocalObjectReference>? ImagePullSecrets { get; set; }

    [Description("Persistent storage for each member.")]
    public StorageSpec Storage { get; set; } = new();

    [Description("CPU and memory requests and limits for each member.")]
    public ResourceRequirementsSpec? Resources { get; set; }

    [Description("Scheduling constraints. By default, pods are spread across nodes and zones.")]
    public PlacementSpec? Placement { get; set; }

    [Description("Automatic compaction. If unset, the oldest history is compacted only when the store nears its quota.")]
    public CompactionSpec? Compaction { get; set; }

    [Description("The audit log, in the members' container logs. If unset, there is none.")]
    public AuditSpec? Audit { get; set; }

    [Description("Traces for an OpenTelemetry collector. If unset, none are sent.")]
    public TracingSpec? Tracing { get; set; }

    [Description("Server settings. Unset fields use the server defaults.")]
    public ServerOptionsSpec? ServerOptions { get; set; }

    [Description("Encryption and authentication with TLS certificates.")]
    public TlsSpec Tls { get; set; } = new();

    [Description("Authentication of users. RaftUsers and RaftRoles declare who has access.")]
    public AuthSpec? Auth { get; set; }

    [Description("Limits on which pods can connect to the members.")]
    public NetworkPolicySpec? NetworkPolicy { get; set; }

    [Description("Limit on voluntary evictions, for example during node drains.")]
    public DisruptionBudgetSpec DisruptionBudget { get; set; } = new();

    [Description("Settings for rolling updates.")]
    public UpdateSpec Updates { get; set; } = new();

    [Description(
        "Time at which to perform a rolling restart. If the time has already passed, the restart begins immediately. `kubectl raft "
        + "restart` sets this field.")]
    [Pattern(TimeConverter.Pattern)]
    [JsonConverter(typeof(TimeConverter))]
    public DateTime? RestartAt { get; set; }

    [Description("Data from which a new cluster starts. If unset, it starts empty. The field never loads data a second time.")]
    public BootstrapSpec? Bootstrap { get; set; }

    [Description("Replacement of failed members, and recovery from quorum loss.")]
    public RecoverySpec Recovery { get; set; } = new();

    [Description("Settings for the client Service.")]
    public ClientServiceSpec? ClientService { get; set; }

    [Description("Additional pod labels. Labels set by the operator take precedence.")]
    public IDictionary<string, string>? PodLabels { get; set; }

    [Description("Additional pod annotations.")]
    public IDictionary<string, string>? PodAnnotations { get; set; }

    [Description(
        "Additions to the pods, in the format of a pod's spec: environment variables, containers, volumes and other fields. The server's "
        + "container is named raft. A field that the operator sets or relies on cannot be changed.")]
    [PreserveUnknownFields]
    public IDictionary<string, JsonElement>? PodSpec { get; set; }

    [Description(
        "User and group IDs for the pods. If unset, all IDs are 65532. IDs omitted from this object are left to the platform. On "
        + "OpenShift, which assigns its own IDs, use an empty object.")]
    public SecurityContextSpec? SecurityContext { get; set; }

    [Description("Name of the PriorityClass for the member pods.")]
    public string? PriorityClassName { get; set; }

    [Description(
        "Settings for the agent's pods that use no RaftBackupStore: those of a standby, a mirror, and a rollback from the history. The "
        + "other pods have the settings of their store.")]
    public AgentPodSpec? AgentPod { get; set; }

    [Description("Stops all pods, and keeps the volumes, the identity and the Secrets. Backups and alerts rest until it is false again.")]
    public bool? Hibernated { get; set; }

    [Description("Pauses the operator for this cluster. It still updates the status.")]
    [DefaultValue(false)]
    public bool Paused { get; set; }
}
