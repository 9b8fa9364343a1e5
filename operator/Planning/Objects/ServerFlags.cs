// SPDX-License-Identifier: Apache-2.0

using System.Collections.Frozen;
using System.Globalization;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Objects;

/// <summary>
/// Builds the server command line. The kubelet expands variables such as <c>$(POD_NAME)</c>, so all pods can share one template.
/// </summary>
internal static class ServerFlags
{
    public const string OptionalCertificates = "--client-cert-optional=true";

    /// <summary>The start of the flag that turns on the audit log.</summary>
    public const string AuditLevel = "--audit-level=";

    /// <summary>Flags that users cannot set: the operator sets them, or relies on their defaults.</summary>
    public static readonly FrozenSet<string> Reserved = FrozenSet.ToFrozenSet(
    [
        "name", "data-dir", "wal-dir", "config-file", "listen-client-urls", "advertise-client-urls", "listen-peer-urls",
        "initial-advertise-peer-urls", "listen-metrics-urls", "initial-cluster", "initial-cluster-state", "initial-cluster-token",
        "force-new-cluster", "discovery", "discovery-srv", "cert-file", "key-file", "trusted-ca-file", "client-cert-auth", "auto-tls",
        "client-cert-allowed-hostname", "peer-cert-file", "peer-key-file", "peer-trusted-ca-file", "peer-client-cert-auth", "peer-auto-tls",
        "heartbeat-interval", "election-timeout", "snapshot-count", "quota-backend-bytes", "log-level", "fenced-cluster-ids",
        "hold-cluster-version", "listen-client-http-urls", "client-cert-allowed-cn", "peer-client-cert-file", "peer-client-key-file",
        "client-cert-optional", "require-auth",
    ], StringComparer.Ordinal);

    /// <summary>The dual-stack wildcard address. On nodes without IPv6, the server falls back to IPv4.</summary>
    public const string AnyAddress = "[::]";

    /// <summary>Mount path of the data volume.</summary>
    public const string VolumePath = "/var/lib/raft";

    /// <summary>Mount path of the Secrets.</summary>
    public const string TlsPath = "/etc/raft/tls";

    public static IEnumerable<string> Of(RaftCluster cluster)
    {
        var names = ClusterNames.Of(cluster);
        var scheme = cluster.Spec.Tls.Enabled ? "https" : "http";
        var host = names.Host("$(POD_NAME)").Replace($".{names.Namespace}.svc", ".$(POD_NAMESPACE).svc", StringComparison.Ordinal);
        yield return "--name=$(POD_NAME)";
        yield return $"--data-dir={VolumePath}/data";

        // In the plaintext mode, the same port also serves TLS, which the operator and all clients with a certificate use.
        string[] clientSchemes = cluster.Spec.Tls.ClientMode == ClientModes.Plaintext ? ["http", scheme] : [scheme];
        var listenUrls = clientSchemes.Select(one => $"{one}://{AnyAddress}:{ClusterNames.ClientPort}");
        yield return $"--listen-client-urls={string.Join(',', listenUrls)}";
        yield return $"--advertise-client-urls={string.Join(',', ClientUrls(cluster, clientSchemes[0], host))}";
        yield return $"--listen-peer-urls={scheme}://{AnyAddress}:{ClusterNames.PeerPort}";
        yield return $"--initial-advertise-peer-urls={scheme}://{host}:{ClusterNames.PeerPort}";
        yield return $"--listen-metrics-urls=http://{AnyAddress}:{ClusterNames.MetricsPort}";
        yield return "--initial-cluster-state=await";
        foreach (var flag in cluster.Spec.Tls.Enabled ? Certificates() : [])
            yield return flag;
        if (ClientModes.IsRelaxed(cluster.Spec.Tls.ClientMode))
        {
            yield return OptionalCertificates;
            yield return $"--require-auth={(cluster.Spec.Auth?.Enabled == false ? "false" : "true")}";
        }

        // Extra flags come later, and thus override these. Manifests could set the flags for traces before the field existed.
        if (cluster.Spec.Audit is { } audit)
            yield return AuditLevel + audit.Level;
        foreach (var flag in cluster.Spec.Tracing is { } tracing ? Tracing(tracing) : [])
            yield return flag;
        foreach (var flag in cluster.Spec.ServerOptions is { } options ? Options(options) : [])
            yield return flag;
        if (cluster.Spec.Compaction is { } compaction)
        {
            yield return $"--auto-compaction-mode={(compaction.Revisions is null ? "periodic" : "revision")}";
            yield return compaction switch
            {
                { KeepAll: true } => "--auto-compaction-retention=0",
                { Revisions: { } revisions } => Flag("auto-compaction-retention", revisions),
                { Retention: [.. var days, 'd'] } => $"--auto-compaction-retention={24 * int.Parse(days, CultureInfo.InvariantCulture)}h",
                _ => $"--auto-compaction-retention={compaction.Retention}",
            };
        }
    }

    public static bool HasCompactionFlags(RaftClusterSpec spec) =>
        spec.ServerOptions?.ExtraFlags?.Keys.Any(name => name is "auto-compaction-mode" or "auto-compaction-retention") == true;

    /// <summary>Whether an argument restricts the names in the certificates of peers.</summary>
    public static bool IsPeerAllowlist(string argument) => argument.StartsWith("--peer-cert-allowed-", StringComparison.Ordinal);

    /// <summary>Whether the peer port accepts the names of a trusted certificate.</summary>
    public static bool AllowsPeer(RaftClusterSpec spec, string? commonName, IEnumerable<string> subjectNames)
    {
        string[] Read(string flag) => spec.ServerOptions?.ExtraFlags?.TryGetValue(flag, out var names) == true
            ? names.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
            : [];

        var (commonNames, hosts) = (Read("peer-cert-allowed-cn"), Read("peer-cert-allowed-hostname"));
        return commonNames.Length + hosts.Length == 0 || commonNames.Contains(commonName)
            || hosts.SelectMany(host => new[] { host, $"*.{host.Split('.', 2)[^1]}" })
                .Intersect(subjectNames, StringComparer.OrdinalIgnoreCase).Any();
    }

    private static IEnumerable<string> ClientUrls(RaftCluster cluster, string scheme, string internalName)
    {
        var names = cluster.Spec.ClientService?.ExternalNames is { Count: > 0 } externalNames ? externalNames : [internalName];
        return names.Select(name =>
        {
            var host = Uri.CheckHostName(name) == UriHostNameType.IPv6 ? $"[{name}]" : name;
            return string.Create(CultureInfo.InvariantCulture, $"{scheme}://{host}:{ClusterNames.ClientPort}");
        });
    }

    private static IEnumerable<string> Certificates()
    {
        foreach (var (prefix, folder) in new[] { ("", "server"), ("peer-", "peer") })
        {
            yield return $"--{prefix}cert-file={TlsPath}/{folder}/tls.crt";
            yield return $"--{prefix}key-file={TlsPath}/{folder}/tls.key";
            yield return $"--{prefix}trusted-ca-file={TlsPath}/{folder}/ca.crt";
            yield return $"--{prefix}client-cert-auth=true";
        }
    }

    private static IEnumerable<string> Tracing(TracingSpec tracing)
    {
        yield return "--enable-distributed-tracing=true";
        yield return $"--distributed-tracing-address={tracing.Address}";
        if (tracing.ServiceName is { } name)
            yield return $"--distributed-tracing-service-name={name}";
        if (tracing.SamplingRatePerMillion is { } rate)
            yield return Flag("distributed-tracing-sampling-rate", rate);
    }

    private static IEnumerable<string> Options(ServerOptionsSpec options)
    {
        if (options.HeartbeatIntervalMilliseconds is { } heartbeat)
            yield return Flag("heartbeat-interval", heartbeat);
        if (options.ElectionTimeoutMilliseconds is { } election)
            yield return Flag("election-timeout", election);
        if (options.SnapshotCount is { } entries)
            yield return Flag("snapshot-count", entries);
        if (options.QuotaBackendBytes is { } bytes)
            yield return Flag("quota-backend-bytes", bytes);
        if (options.LogLevel is { } level)
            yield return $"--log-level={level}";
        var extraFlags = options.ExtraFlags ?? new Dictionary<string, string>();
        foreach (var (name, value) in extraFlags.OrderBy(pair => pair.Key, StringComparer.Ordinal))
            yield return $"--{name}={value}";
    }

    private static string Flag(string name, long value) => string.Create(CultureInfo.InvariantCulture, $"--{name}={value}");
}
