// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Raft.Operator.Api;

namespace Raft.Operator.Planning;

/// <summary>The names, ports and addresses of everything that belongs to a RaftCluster.</summary>
internal sealed record ClusterNames(string Cluster, string Namespace)
{
    /// <summary>Name of the claim template. The StatefulSet controller names the PVCs <c>data-CLUSTER-ORDINAL</c>.</summary>
    public const string ClaimTemplate = "data";

    /// <summary>Name of the container that runs the server.</summary>
    public const string Container = "raft";

    public const int ClientPort = 2379;
    public const int PeerPort = 2380;

    /// <summary>The plain HTTP port for probes and metrics.</summary>
    public const int MetricsPort = 2381;

    public static ClusterNames Of(RaftCluster cluster) => new(cluster.Metadata.Name, cluster.Metadata.NamespaceProperty);

    /// <summary>Name of the StatefulSet, the ServiceAccount and the PodDisruptionBudget.</summary>
    public string StatefulSet => Cluster;

    /// <summary>Name of the headless Service, which gives each pod a DNS name.</summary>
    public string PeerService => $"{Cluster}-peers";

    public string ClientService => $"{Cluster}-client";

    public string RestoreJob => $"{Cluster}-restore";

    /// <summary>Name of the Job that previews a restore in place, and of the later one that saves the current state.</summary>
    public string PreparationJob => $"{Cluster}-prepare-restore";

    public string MirrorDeployment => $"{Cluster}-mirror";

    public string FollowDeployment => $"{Cluster}-follow";

    public string FreezeRecord => $"{Cluster}-freeze-record";

    /// <summary>Returns the name of a pod, which is also the name of its member.</summary>
    public string Pod(int ordinal) => string.Create(CultureInfo.InvariantCulture, $"{Cluster}-{ordinal}");

    public string Claim(int ordinal) => $"{ClaimTemplate}-{Pod(ordinal)}";

    /// <summary>Returns the DNS name of a pod. The member certificates are valid for this name.</summary>
    public string Host(string pod) => $"{pod}.{PeerService}.{Namespace}.svc";

    /// <summary>Returns the peer URL that identifies a pod in the member list.</summary>
    public string PeerUrl(string pod, bool tls) =>
        string.Create(CultureInfo.InvariantCulture, $"{(tls ? "https" : "http")}://{Host(pod)}:{PeerPort}");

    /// <summary>Returns the ordinal of a pod, or null if the pod does not belong to this cluster.</summary>
    public int? PodOrdinal(string pod) => Ordinal(pod, $"{Cluster}-");

    /// <summary>Returns the ordinal of a PVC, or null if the PVC does not belong to this cluster.</summary>
    public int? ClaimOrdinal(string claim) => Ordinal(claim, $"{ClaimTemplate}-{Cluster}-");

    /// <summary>Returns the ordinal of the pod in a peer URL, or null if the URL does not belong to this cluster.</summary>
    public int? PeerUrlOrdinal(string url)
    {
        if (!Uri.TryCreate(url, UriKind.Absolute, out var uri))
            return null;
        var dot = uri.Host.IndexOf('.', StringComparison.Ordinal);
        return dot > 0 && uri.Host[(dot + 1)..].StartsWith($"{PeerService}.{Namespace}.", StringComparison.Ordinal)
            ? PodOrdinal(uri.Host[..dot])
            : null;
    }

    /// <summary>Returns the name of the RaftCluster in this namespace whose Service or pod a URL names, or null.</summary>
    public string? FindCluster(string url)
    {
        var labels = Uri.TryCreate(url, UriKind.Absolute, out var uri) ? uri.Host.TrimEnd('.').Split('.') : [];
        return OfService(labels, "-client") ?? (labels.Length > 1 ? OfService(labels[1..], "-peers") : null);

        string? OfService(string[] host, string suffix) =>
            host is [var service, .. var domain] && service.EndsWith(suffix, StringComparison.Ordinal)
            && (domain is [] || (domain[0] == Namespace && domain is [_] or [_, "svc", ..]))
                ? service[..^suffix.Length]
                : null;
    }

    private static int? Ordinal(string name, string prefix) =>
        name.StartsWith(prefix, StringComparison.Ordinal)
        && int.TryParse(name.AsSpan(prefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
            ? ordinal
            : null;
}
