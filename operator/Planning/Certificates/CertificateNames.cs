// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Certificates;

/// <summary>The Secret names and subject names for a cluster's certificates.</summary>
/// <param name="Authority">The Secret that holds the CA for the client port.</param>
/// <param name="PeerAuthority">The Secret that holds the CA for the peer port.</param>
/// <param name="Server">The Secret that holds the members' server certificate.</param>
/// <param name="Peer">The Secret that holds the members' peer certificate.</param>
/// <param name="Client">The Secret that holds the operator's client certificate.</param>
/// <param name="IssuedByOperator">Whether the operator issues the certificates. If not, the spec refers to user-provided Secrets.</param>
internal sealed record CertificateNames(
    string Authority, string PeerAuthority, string Server, string Peer, string Client, bool IssuedByOperator)
{
    /// <summary>Returns the Secrets in use. They differ from those of the spec until the operator has accepted a change.</summary>
    public static CertificateNames Of(RaftCluster cluster) =>
        cluster.Status?.Secrets is { Server: { } server, Peer: { } peer, Operator: { } client, IssuedByOperator: var isIssued }
            ? InSpec(cluster) with { Server = server, Peer = peer, Client = client, IssuedByOperator = isIssued == true }
            : InSpec(cluster);

    public static CertificateNames InSpec(RaftCluster cluster)
    {
        var name = cluster.Metadata.Name;
        // The peer CA's Secret is not named NAME-peer-ca, because that name would collide with the client CA of a cluster named NAME-peer.
        var (authority, peerAuthority) = ($"{name}-ca", $"{name}-ca-peers");
        return cluster.Spec.Tls is { ServerSecretName: { } server, PeerSecretName: { } peer, OperatorSecretName: { } client }
            ? new CertificateNames(authority, peerAuthority, server, peer, client, IssuedByOperator: false)
            : new CertificateNames(
                authority, peerAuthority, $"{name}-server-tls", $"{name}-peer-tls", $"{name}-client-tls", IssuedByOperator: true);
    }

    /// <summary>Returns the Secrets in use, followed by those of the spec if they differ.</summary>
    public static IEnumerable<CertificateNames> InUseOrSpec(RaftCluster cluster) => new[] { Of(cluster), InSpec(cluster) }.Distinct();

    /// <summary>The Secrets that must exist before a pod can start.</summary>
    public ImmutableArray<string> Leaves => [Server, Peer, Client];

    public ImmutableArray<string> All => IssuedByOperator ? [.. Leaves, Authority, PeerAuthority] : Leaves;

    /// <summary>Returns the sorted DNS names and IP addresses that clients use to reach the members.</summary>
    public static ImmutableArray<string> ServerSubjects(RaftCluster cluster)
    {
        var names = ClusterNames.Of(cluster);
        var peers = $"{names.PeerService}.{names.Namespace}.svc";
        var client = names.ClientService;
        return Sort(
        [
            $"*.{peers}", $"*.{peers}.cluster.local", peers,
            client, $"{client}.{names.Namespace}", $"{client}.{names.Namespace}.svc", $"{client}.{names.Namespace}.svc.cluster.local",
            "localhost", "127.0.0.1", "::1", .. cluster.Spec.ClientService?.ExternalNames ?? [],
            .. cluster.Spec.Tls.ExtraSubjectNames ?? [],
        ]);
    }

    /// <summary>Returns the sorted DNS names that members use to reach each other.</summary>
    public static ImmutableArray<string> PeerSubjects(RaftCluster cluster)
    {
        var names = ClusterNames.Of(cluster);
        var peers = $"{names.PeerService}.{names.Namespace}.svc";
        return Sort([$"*.{peers}", $"*.{peers}.cluster.local", peers]);
    }

    private static ImmutableArray<string> Sort(IEnumerable<string> names) =>
        [.. names.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
}
