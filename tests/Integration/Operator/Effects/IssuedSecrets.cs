// SPDX-License-Identifier: Apache-2.0

using System.Text;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Objects;

namespace Raft.Operator.Effects.Tests;

/// <summary>A cluster's certificate Secrets, in the form that the operator issues them.</summary>
internal sealed class IssuedSecrets
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(10);

    /// <param name="cluster">The cluster that the certificates are for.</param>
    /// <param name="authority">The CA for the client port.</param>
    /// <param name="peerAuthority">The CA for the peer port.</param>
    /// <param name="trustedPeerAuthorities">The CAs that the peer port trusts. Default: <paramref name="peerAuthority"/>.</param>
    public IssuedSecrets(
        RaftCluster cluster, CertificateFactory.Pair authority, CertificateFactory.Pair peerAuthority,
        params CertificateFactory.Pair[] trustedPeerAuthorities)
    {
        var names = CertificateNames.Of(cluster);
        Server = Secret(cluster, names.Server, authority, CertificateNames.ServerSubjects(cluster), authority);
        Client = Secret(cluster, names.Client, authority, [], authority);
        Peer = Secret(
            cluster, names.Peer, peerAuthority, CertificateNames.PeerSubjects(cluster),
            trustedPeerAuthorities is [] ? [peerAuthority] : trustedPeerAuthorities);
    }

    /// <summary>The server certificate that is mounted into the pods.</summary>
    public V1Secret Server { get; }

    /// <summary>The peer certificate that is mounted into the pods.</summary>
    public V1Secret Peer { get; }

    /// <summary>The operator's own certificate.</summary>
    public V1Secret Client { get; }

    public static CertificateFactory.Pair NewAuthority(string name) =>
        CertificateFactory.CreateAuthority(name, DateTimeOffset.UtcNow, Lifetime);

    private static V1Secret Secret(
        RaftCluster cluster, string name, CertificateFactory.Pair authority, IEnumerable<string> subjectNames,
        params CertificateFactory.Pair[] trusted)
    {
        var leaf = CertificateFactory.CreateLeaf(authority, name, subjectNames, DateTimeOffset.UtcNow, Lifetime);
        return new V1Secret
        {
            Metadata = new V1ObjectMeta { Name = name, OwnerReferences = [ObjectBuilder.Owner(cluster, controller: true)] },
            Data = new Dictionary<string, byte[]>
            {
                ["tls.crt"] = Encoding.UTF8.GetBytes(leaf.CertificatePem),
                ["tls.key"] = Encoding.UTF8.GetBytes(leaf.KeyPem),
                ["ca.crt"] = Encoding.UTF8.GetBytes(string.Join('\n', trusted.Select(each => each.CertificatePem))),
            },
        };
    }
}
