// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Certificates;

namespace Raft.Operator.Planning.Objects;

/// <summary>Builds the members' pod template, which complies with the <c>restricted</c> Pod Security Standard.</summary>
internal static class PodTemplateBuilder
{
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(30);

    private const string ServerVolume = "server-tls", PeerVolume = "peer-tls";

    private const string ReadyPath = "/readyz/follows_leader";

    /// <summary>
    /// Keeps a stopping member serving until the nodes no longer route new connections to it. A <c>preStop</c> hook would need a shell or
    /// a recent Kubernetes, and released members refuse unknown flags.
    /// </summary>
    private const string DelayVariable = "RAFT_SHUTDOWN_DELAY";

    /// <summary>A variable too, because released members ignore an unknown one.</summary>
    private const string CompactionVariable = "RAFT_QUOTA_COMPACTION";

    private const int HashedStartupPeriod = 2;

    /// <summary>Builds the template and adds its hash as an annotation.</summary>
    /// <param name="restartRequest">The latest request to restart all members; see <see cref="RestartRequest"/>.</param>
    public static V1PodTemplateSpec Build(RaftCluster cluster, string? restartRequest = null, string? image = null)
    {
        var labels = new Dictionary<string, string>(cluster.Spec.PodLabels ?? new Dictionary<string, string>());
        foreach (var (key, value) in Labels.All(cluster))
            labels[key] = value;
        var template = new V1PodTemplateSpec
        {
            Metadata = new V1ObjectMeta
            {
                Labels = labels,
                Annotations = new Dictionary<string, string>(cluster.Spec.PodAnnotations ?? new Dictionary<string, string>()),
            },
            Spec = PodAdditions.Apply(PodSpec(cluster, image ?? ImageName.Of(cluster.Spec)), cluster.Spec),
        };
        if (restartRequest is not null)
            template.Metadata.Annotations[Labels.RestartedAt] = restartRequest;
        template.Metadata.Annotations[Labels.TemplateHash] = Hash(template);

        // These follow the hash, so that the pods of earlier operators stay current. The probe keeps a learner out of the client Service.
        template = WithReadyPath(template, $"{ReadyPath}?voter");
        template = WithServer(template, server => server with
        {
            Env = AddDelay(AddQuotaCompaction(server)),
            StartupProbe = StartupProbe(periodSeconds: 1),
        });
        return PodPlacement.WithPreference(template, cluster);
    }

    public static V1Container? FindServer(V1PodTemplateSpec? template) =>
        template?.Spec?.Containers?.FirstOrDefault(container => container.Name == ClusterNames.Container);

    /// <summary>
    /// Adds the IDs of the fenced clusters to a template. The hash does not change, so the running members are not restarted. They do not
    /// need the IDs, because a scheduled pod cannot switch to another volume.
    /// </summary>
    public static V1PodTemplateSpec WithFencedClusters(V1PodTemplateSpec template, IReadOnlyList<string> clusterIds)
    {
        if (clusterIds.Count == 0)
            return template;
        var annotations = new Dictionary<string, string>(template.Metadata.Annotations ?? new Dictionary<string, string>())
        {
            [Labels.FencedClusterIds] = string.Join(',', clusterIds),
        };
        return template with { Metadata = template.Metadata with { Annotations = annotations } };
    }

    /// <summary>Returns the certificate Secrets that a pod mounts, or null if it has none.</summary>
    public static (string Server, string Peer)? FindSecrets(V1PodSpec? pod)
    {
        string? Find(string volume) => pod?.Volumes?.FirstOrDefault(one => one.Name == volume)?.Secret?.SecretName;
        return (Find(ServerVolume), Find(PeerVolume)) is ({ } server, { } peer) ? (server, peer) : null;
    }

    /// <summary>Gives an earlier template the Secrets in use, because its own may have expired, or be unknown to the operator.</summary>
    public static V1PodTemplateSpec WithSecretsOf(V1PodTemplateSpec template, RaftCluster cluster)
    {
        var names = CertificateNames.Of(cluster);
        if (FindSecrets(template.Spec) is not { } mounted || mounted == (names.Server, names.Peer))
            return template;

        var copy = KubernetesJson.Deserialize<V1PodTemplateSpec>(KubernetesJson.Serialize(template));
        foreach (var volume in copy.Spec.Volumes.Where(one => one.Name is ServerVolume or PeerVolume))
            volume.Secret.SecretName = volume.Name == ServerVolume ? names.Server : names.Peer;

        // The earlier allowlist has the names from the earlier Secrets.
        var server = copy.Spec.Containers.First(one => one.Name == ClusterNames.Container);
        var allowlist = ServerFlags.Of(cluster).Where(ServerFlags.IsPeerAllowlist);
        server.Args = [.. server.Args.Where(one => !ServerFlags.IsPeerAllowlist(one)), .. allowlist];
        copy.SetAnnotation(Labels.TemplateHash, Hash(copy));
        return copy;
    }

    private static V1PodTemplateSpec WithReadyPath(V1PodTemplateSpec template, string path) =>
        WithServer(template, server => server.ReadinessProbe is { } probe
            ? server with { ReadinessProbe = probe with { HttpGet = probe.HttpGet with { Path = path } } }
            : server);

    /// <summary>A user's own variable wins. So does a flag, because the server prefers it.</summary>
    private static IList<V1EnvVar> AddDelay(IList<V1EnvVar> variables) =>
        variables.Any(variable => variable?.Name is DelayVariable or "ETCD_SHUTDOWN_DELAY")
            ? variables
            : [new V1EnvVar { Name = DelayVariable, Value = "3s" }, .. variables];

    /// <summary>Any setting of the user for compactions replaces this default.</summary>
    private static IList<V1EnvVar> AddQuotaCompaction(V1Container server)
    {
        var isChosen = server.Args.Any(flag => flag.StartsWith("--auto-compaction-", StringComparison.Ordinal))
            || server.Env.Any(variable => variable?.Name?.Contains("_COMPACTION", StringComparison.Ordinal) == true);
        return isChosen ? server.Env : [new V1EnvVar { Name = CompactionVariable, Value = "true" }, .. server.Env];
    }

    private static V1PodTemplateSpec WithServer(V1PodTemplateSpec template, Func<V1Container, V1Container> change)
    {
        var containers = template.Spec.Containers.Select(one => one is { Name: ClusterNames.Container } ? change(one) : one);
        return template with { Spec = template.Spec with { Containers = [.. containers] } };
    }

    private static string Hash(V1PodTemplateSpec template)
    {
        var bytes = SHA256.HashData(Encoding.UTF8.GetBytes(KubernetesJson.Serialize(template)));
        return Convert.ToHexStringLower(bytes)[..16];
    }

    /// <summary>Builds the pod without <see cref="PodAdditions"/>.</summary>
    public static V1PodSpec PodSpec(RaftCluster cluster, string image)
    {
        var spec = cluster.Spec;
        return new V1PodSpec
        {
            ServiceAccountName = ClusterNames.Of(cluster).Cluster,
            AutomountServiceAccountToken = false,
            EnableServiceLinks = false,
            TerminationGracePeriodSeconds = (long)GracePeriod.TotalSeconds,
            PriorityClassName = spec.PriorityClassName,
            ImagePullSecrets = NullIfEmpty(spec.ImagePullSecrets),
            Affinity = PodPlacement.Affinity(cluster),
            Tolerations = NullIfEmpty(spec.Placement?.Tolerations),
            NodeSelector = spec.Placement?.NodeSelector is { Count: > 0 } selector ? selector : null,
            TopologySpreadConstraints = NullIfEmpty(PodPlacement.Spread(cluster)),
            SecurityContext = SecurityContext(spec.SecurityContext ?? SecurityContextSpec.Default),
            Containers = [Container(cluster, image)],
            Volumes = Volumes(cluster),
        };
    }

    public static V1PodSecurityContext SecurityContext(SecurityContextSpec ids) => new()
    {
        RunAsNonRoot = true,
        RunAsUser = ids.RunAsUser,
        RunAsGroup = ids.RunAsGroup,
        FsGroup = ids.FsGroup,
        FsGroupChangePolicy = "OnRootMismatch",
        SeccompProfile = new V1SeccompProfile { Type = "RuntimeDefault" },
        SeLinuxOptions = ids.SeLinuxOptions is { } label
            ? new() { Level = label.Level, Role = label.Role, Type = label.Type, User = label.User }
            : null,
    };

    public static V1SecurityContext ContainerSecurityContext() => new()
    {
        AllowPrivilegeEscalation = false,
        ReadOnlyRootFilesystem = true,
        RunAsNonRoot = true,
        Capabilities = new V1Capabilities { Drop = ["ALL"] },
    };

    private static V1Container Container(RaftCluster cluster, string image) => new()
    {
        Name = ClusterNames.Container,
        Image = image,
        ImagePullPolicy = cluster.Spec.ImagePullPolicy,
        Args = [.. ServerFlags.Of(cluster)],
        Env =
        [
            FieldVariable("POD_NAME", "metadata.name"),
            FieldVariable("POD_NAMESPACE", "metadata.namespace"),
            FieldVariable("RAFT_FENCED_CLUSTER_IDS", $"metadata.annotations['{Labels.FencedClusterIds}']"),
            // With an emptyDir volume for temporary files, kubectl drain would demand --delete-emptydir-data.
            new V1EnvVar { Name = "TMPDIR", Value = ServerFlags.VolumePath },
        ],
        Ports =
        [
            new V1ContainerPort { Name = "client", ContainerPort = ClusterNames.ClientPort, Protocol = "TCP" },
            new V1ContainerPort { Name = "peer", ContainerPort = ClusterNames.PeerPort, Protocol = "TCP" },
            new V1ContainerPort { Name = "metrics", ContainerPort = ClusterNames.MetricsPort, Protocol = "TCP" },
        ],
        Resources = Resources(cluster.Spec.Resources),
        StartupProbe = StartupProbe(HashedStartupPeriod),
        LivenessProbe = Probe("/livez", periodSeconds: 10, failures: 6),
        // Check only that the member follows a leader. The full /readyz check also fails on alarms and slow linearizable reads, which
        // affect the whole cluster and would remove all members from the Service at the same time.
        ReadinessProbe = Probe(ReadyPath, periodSeconds: 2, failures: 3),
        TerminationMessagePolicy = "FallbackToLogsOnError",
        SecurityContext = ContainerSecurityContext(),
        VolumeMounts =
        [
            new V1VolumeMount { Name = ClusterNames.ClaimTemplate, MountPath = ServerFlags.VolumePath },
            .. cluster.Spec.Tls.Enabled
                ? new[]
                {
                    new V1VolumeMount { Name = ServerVolume, MountPath = $"{ServerFlags.TlsPath}/server", ReadOnlyProperty = true },
                    new V1VolumeMount { Name = PeerVolume, MountPath = $"{ServerFlags.TlsPath}/peer", ReadOnlyProperty = true },
                }
                : [],
        ],
    };

    private static V1EnvVar FieldVariable(string name, string path) => new()
    {
        Name = name,
        ValueFrom = new V1EnvVarSource { FieldRef = new V1ObjectFieldSelector { ApiVersion = "v1", FieldPath = path } },
    };

    /// <summary>A member with a large Raft log can take several minutes to start, so the kubelet restarts it only after ten.</summary>
    private static V1Probe StartupProbe(int periodSeconds) => Probe("/livez", periodSeconds, failures: 600 / periodSeconds);

    private static V1Probe Probe(string path, int periodSeconds, int failures) => new()
    {
        HttpGet = new V1HTTPGetAction { Path = path, Port = "metrics", Scheme = "HTTP" },
        PeriodSeconds = periodSeconds,
        FailureThreshold = failures,
        TimeoutSeconds = 5,
    };

    public static V1ResourceRequirements? Resources(ResourceRequirementsSpec? resources) => resources is null ? null : new()
    {
        Requests = ToQuantities(resources.Requests),
        Limits = ToQuantities(resources.Limits),
    };

    private static Dictionary<string, ResourceQuantity>? ToQuantities(IDictionary<string, string>? quantities) =>
        quantities is { Count: > 0 } ? quantities.ToDictionary(pair => pair.Key, pair => new ResourceQuantity(pair.Value)) : null;

    /// <summary>Returns the file mode 0440, or 0444 without an <c>fsGroup</c>, because the files then belong to root.</summary>
    public static int SecretMode(SecurityContextSpec? ids) => ids is { FsGroup: null } ? 0b100_100_100 : 0b100_100_000;

    private static List<V1Volume>? Volumes(RaftCluster cluster)
    {
        var certificates = CertificateNames.Of(cluster);
        return cluster.Spec.Tls.Enabled ? [Mount(ServerVolume, certificates.Server), Mount(PeerVolume, certificates.Peer)] : null;

        V1Volume Mount(string name, string secret) => new()
        {
            Name = name,
            Secret = new V1SecretVolumeSource { SecretName = secret, DefaultMode = SecretMode(cluster.Spec.SecurityContext) },
        };
    }

    private static IList<T>? NullIfEmpty<T>(IList<T>? list) => list is { Count: > 0 } ? list : null;
}
