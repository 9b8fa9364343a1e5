// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Raft.Operator.Api;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>
/// Validates the spec of a RaftCluster. The API server already rejects most invalid specs, but Kubernetes before version 1.25 ignores CEL
/// validation rules, and the schema cannot compare the spec with existing objects.
/// </summary>
internal static partial class SpecValidator
{
    /// <summary>Maximum length of a RaftCluster name. The limit keeps the derived object names within 63 characters.</summary>
    private const int NameLengthMax = 40;

    /// <summary>Returns the validation errors that do not depend on existing objects.</summary>
    public static IReadOnlyList<string> Validate(RaftCluster cluster)
    {
        if (cluster.Unreadable is { } unreadable)
            return [unreadable];
        var spec = cluster.Spec;
        List<string> problems = [];
        if (cluster.Metadata.Name.Length > NameLengthMax)
            problems.Add($"metadata.name has more than {NameLengthMax} characters");
        if (!ServiceName().IsMatch(cluster.Metadata.Name) && cluster.Status?.Bootstrapped != true)
            problems.Add("metadata.name must start with a letter and contain no dots, because it is part of the names of Services");
        if (spec.Replicas < 1)
            problems.Add("spec.replicas must be at least 1");
        if (string.IsNullOrWhiteSpace(spec.Image))
            problems.Add("spec.image is empty");
        else if (ImageName.VersionOf(spec.Image) is { } tag && !spec.Image.EndsWith("@sha256", StringComparison.Ordinal))
            problems.Add($"spec.image must not contain a tag or digest; move '{tag}' to spec.version");
        if (string.IsNullOrWhiteSpace(spec.Version))
            problems.Add("spec.version is empty");
        if (!StorageSize().IsMatch(spec.Storage.Size))
            problems.Add($"spec.storage.size is invalid: expected a size such as 8Gi, got '{spec.Storage.Size}'");
        problems.AddRange(ResourceValidator.Validate("spec.resources", spec.Resources));
        problems.AddRange(ResourceValidator.Validate("spec.agentPod.resources", spec.AgentPod?.Resources));

        if (spec.ClientService is { NodePort: not null, Type: "ClusterIP" })
            problems.Add(ClientServiceSpec.NodePortNeedsType);
        foreach (var name in spec.ClientService?.ExternalNames ?? [])
        {
            if (Uri.CheckHostName(name) == UriHostNameType.Unknown)
                problems.Add($"spec.clientService.externalNames contains '{name}', which is neither a DNS name nor an IP address");
        }

        // spec.bootstrap is ignored after the bootstrap, so an invalid value must not block repairs.
        if (spec.Bootstrap is { } bootstrap
            && (cluster.Status is not { Bootstrapped: true, Mirroring: not true } || cluster.Status.Standby.IsStandby()))
            problems.AddRange(ValidateBootstrap(bootstrap));
        if (spec.ServerOptions is { } options)
            problems.AddRange(ValidateOptions(options));
        if (spec.Compaction is { } kept && CountSet(kept.Retention, kept.Revisions, kept.KeepAll == true ? true : null) != 1)
            problems.Add("spec.compaction must contain exactly one of retention, revisions and keepAll");
        if (spec.Compaction is not null && ServerFlags.HasCompactionFlags(spec))
            problems.Add("spec.compaction replaces the auto-compaction flags; remove them from spec.serverOptions.extraFlags");

        var secrets = new[] { spec.Tls.ServerSecretName, spec.Tls.PeerSecretName, spec.Tls.OperatorSecretName };
        if (secrets.Count(name => name is not null) is not (0 or 3))
            problems.Add("spec.tls must contain serverSecretName, peerSecretName and operatorSecretName together, or none of them");

        if (spec.Tls is { Enabled: false, ClientMode: not null })
            problems.Add(ClientModes.NeedsTls);
        else if (ClientModes.IsRelaxed(spec.Tls.ClientMode) && spec.Auth?.Enabled is null)
            problems.Add(ClientModes.NeedsAuthChoice);
        if (spec.Auth is { Enabled: null, RootPasswordSecretRef: not null })
            problems.Add(AuthSpec.NeedsEnabled);

        var metadata = (spec.Storage.Labels?.AsEnumerable() ?? []).Select(one => (one.Key, MetadataSyntax.CheckLabel(one.Key, one.Value)))
            .Concat((spec.Storage.Annotations?.Keys ?? []).Select(name => (name, MetadataSyntax.CheckAnnotation(name))));
        foreach (var (name, mistake) in metadata)
        {
            if ((IsReserved(name) ? "is reserved for the operator" : mistake) is { } problem)
                problems.Add($"'{name}' in spec.storage {problem}");
        }

        // Only a valid spec has a pod to add to.
        if (problems.Count == 0 && spec.PodSpec is { Count: > 0 })
            problems.AddRange(PodAdditions.Validate(PodTemplateBuilder.PodSpec(cluster, ImageName.Of(spec)), spec));
        return problems;

        bool IsReserved(string name) => Labels.All(cluster).ContainsKey(name) || name is Labels.StorageClass or Labels.StorageBytes;
    }

    /// <summary>Returns an error for each spec change that cannot be applied to an existing cluster.</summary>
    public static IEnumerable<string> ValidateChange(DesiredState desired, ClusterObservation observation)
    {
        if (observation.StatefulSet is not { } statefulSet || !Ownership.Of(statefulSet).IsOwnedBy(desired.Cluster))
            yield break;
        var spec = desired.Cluster.Spec;
        var container = statefulSet.Spec.Template?.Spec?.Containers?.FirstOrDefault(container => container.Name == ClusterNames.Container);
        var usesTls = container?.Args?.Any(flag => flag.StartsWith("--listen-peer-urls=https", StringComparison.Ordinal));
        if (usesTls is { } enabled && enabled != spec.Tls.Enabled)
            yield return "spec.tls.enabled cannot change in an existing cluster";
    }

    /// <param name="field">The place of the value, for the messages.</param>
    public static IEnumerable<string> ValidateBackup(BackupBootstrapSpec backup, string field)
    {
        if (CountSet(backup.Name, backup.StoreRef) != 1)
            yield return $"{field} must contain exactly one of name and storeRef";
        if (backup.StoreRef is null && CountSet(backup.ClusterName, backup.ClusterNamespace, backup.ClusterId) > 0)
            yield return $"clusterName, clusterNamespace and clusterId in {field} require storeRef";
        if (backup is { Optional: true } and ({ StoreRef: null } or { Target.Latest: false }))
            yield return $"{field}.optional requires storeRef, and restores the latest state; remove name and target";
        if (backup.Target is { } target && CountSet(target.Time, target.Revision, target.LogIndex) != (target.Latest ? 0 : 1))
            yield return $"{field}.target must contain exactly one of latest, time, revision and logIndex";
    }

    private static IEnumerable<string> ValidateBootstrap(BootstrapSpec bootstrap)
    {
        if (CountSet(bootstrap.Backup, bootstrap.Etcd, bootstrap.EtcdSnapshot, bootstrap.Follow) != 1)
            yield return "spec.bootstrap must contain exactly one of backup, etcd, etcdSnapshot and follow";
        var field = $"spec.bootstrap.{(bootstrap.Etcd is null ? "follow" : "etcd")}.endpoints";
        foreach (var endpoint in bootstrap.Etcd?.Endpoints ?? bootstrap.Follow?.Endpoints ?? [])
        {
            if (!Uri.TryCreate(endpoint, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
                yield return $"{field} is invalid: expected http://host:port or https://host:port, got '{endpoint}'";
        }

        foreach (var problem in bootstrap.Backup is { } backup ? ValidateBackup(backup, "spec.bootstrap.backup") : [])
            yield return problem;
    }

    private static int CountSet(params object?[] fields) => fields.Count(field => field is not null);

    private static IEnumerable<string> ValidateOptions(ServerOptionsSpec options)
    {
        foreach (var name in options.ExtraFlags?.Keys ?? [])
        {
            if (ServerFlags.Reserved.Contains(name.TrimStart('-')))
                yield return $"spec.serverOptions.extraFlags.{name} is reserved for the operator";
            else if (!FlagName().IsMatch(name))
                yield return $"spec.serverOptions.extraFlags.{name} is not a valid flag name";
        }

        var heartbeat = options.HeartbeatIntervalMilliseconds ?? ServerOptionsSpec.DefaultHeartbeatIntervalMilliseconds;
        var election = options.ElectionTimeoutMilliseconds ?? ServerOptionsSpec.DefaultElectionTimeoutMilliseconds;
        if (election < 5 * heartbeat)
        {
            yield return string.Create(
                CultureInfo.InvariantCulture,
                $"the election timeout must be at least five times the heartbeat interval ({heartbeat} ms), got {election} ms");
        }
    }

    [GeneratedRegex(Quantities.StoragePattern)]
    private static partial Regex StorageSize();

    [GeneratedRegex("^[a-z][^.]*$")]
    private static partial Regex ServiceName();

    [GeneratedRegex("^[a-z][a-z0-9-]*$")]
    private static partial Regex FlagName();
}
