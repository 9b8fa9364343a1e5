// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Certificates;

namespace Raft.Operator.Effects.Members;

/// <summary>Pools the connections to the members' client ports across reconciliations.</summary>
internal sealed class MemberClients(SecretStore secrets) : IDisposable
{
    private readonly ConcurrentDictionary<ObjectKey, ClusterConnections> _clusters = new();

    /// <summary>Reads the Secrets that the operator uses to authenticate to a cluster's members.</summary>
    /// <exception cref="StepRejectedException">A Secret is missing or incomplete.</exception>
    public async Task<CredentialSecrets> ReadCredentialsAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        if (!cluster.Spec.Tls.Enabled)
            return CredentialSecrets.None;
        var names = CertificateNames.Of(cluster);
        var client = ReadAsync(names.Client);
        var peer = ReadAsync(names.Peer);
        return new CredentialSecrets(await client.ConfigureAwait(false), await peer.ConfigureAwait(false));

        async Task<IDictionary<string, byte[]>> ReadAsync(string name)
        {
            var secret = await secrets.ReadAsync(cluster, name, cancellationToken).ConfigureAwait(false);
            if (names.IssuedByOperator && secret?.View.Ownership.IsOwnedBy(cluster) == false)
                throw new StepRejectedException($"secret {name} does not belong to RaftCluster {cluster.Metadata.Name}");
            return CredentialSecrets.Keys.All(key => secret?.Credentials?.ContainsKey(key) == true)
                ? secret!.Credentials!
                : throw new StepRejectedException(
                    $"secret {name} with {string.Join(", ", CredentialSecrets.Keys)} is missing or incomplete");
        }
    }

    /// <summary>Returns the pooled connection to the client port of a pod.</summary>
    public MemberClient GetOrCreate(RaftCluster cluster, string pod, string address, CredentialSecrets credentials) => _clusters
        .GetOrAdd(ObjectKey.Of(cluster), _ => new ClusterConnections())
        .GetOrCreate(ClusterNames.Of(cluster).Host(pod), address, credentials);

    /// <summary>Creates a connection to the peer port of a pod. It is not pooled, because it is rarely needed.</summary>
    public static MemberClient CreateForPeerPort(RaftCluster cluster, string pod, string address, CredentialSecrets credentials) =>
        new(ClusterNames.Of(cluster).Host(pod), address, ClusterNames.PeerPort, TlsCredentials.Parse(credentials.Peer));

    /// <summary>Closes all connections to a cluster's members, optionally keeping one open.</summary>
    public void Close(ObjectKey cluster, MemberClient? keep = null)
    {
        if (keep is null ? _clusters.TryRemove(cluster, out var connections) : _clusters.TryGetValue(cluster, out connections))
            connections.Close(keep);
    }

    public void Dispose()
    {
        foreach (var cluster in _clusters.Keys)
            Close(cluster);
    }

    /// <summary>
    /// The connections to one cluster's members. They share one set of credentials, because parsing certificates is slow.
    /// </summary>
    private sealed class ClusterConnections
    {
        private readonly Lock _lock = new();
        private readonly Dictionary<string, MemberClient> _byHost = [];
        private CredentialSecrets _secrets = CredentialSecrets.None;
        private TlsCredentials? _credentials;

        public MemberClient GetOrCreate(string host, string address, CredentialSecrets secrets)
        {
            lock (_lock)
            {
                if (!secrets.HasSameClientCredentials(_secrets))
                {
                    (_credentials, _secrets) = (TlsCredentials.Parse(secrets.Client), secrets);
                    Close(keep: null);
                }

                if (_byHost.TryGetValue(host, out var client) && client.Address == address)
                    return client;
                client?.Dispose();
                return _byHost[host] = new MemberClient(host, address, ClusterNames.ClientPort, _credentials);
            }
        }

        public void Close(MemberClient? keep)
        {
            lock (_lock)
            {
                foreach (var (host, client) in _byHost.Where(entry => entry.Value != keep).ToList())
                {
                    _byHost.Remove(host);
                    client.Dispose();
                }
            }
        }
    }
}
