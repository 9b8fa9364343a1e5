// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Certificates;

/// <summary>A cached Secret. Its private key is kept only if the operator needs it.</summary>
/// <param name="Version">The resource version of the Secret.</param>
/// <param name="View">The planner's view of the Secret.</param>
/// <param name="Credentials">The Secret data if the operator uses it to connect to members; otherwise null.</param>
internal sealed record StoredSecret(string Version, SecretView View, IDictionary<string, byte[]>? Credentials);

/// <summary>
/// Reads Secrets from the API server and caches them until their resource version changes. The informer caches only Secret metadata, so
/// that CA private keys do not stay in memory.
/// </summary>
internal sealed class SecretStore(IKubernetesClient kubernetes, IEnumerable<IInformer> informers) : IClusterState
{
    private readonly ObjectCache<V1Secret>? _metadata = informers.OfType<Informer<V1Secret>>().FirstOrDefault()?.Cache;
    private readonly ConcurrentDictionary<ObjectKey, StoredSecret> _secrets = new();

    /// <summary>
    /// Strips annotations and owner references before the informer caches a Secret. kubectl's last-applied-configuration annotation can
    /// contain the private keys.
    /// </summary>
    public static void Trim(V1Secret secret) => (secret.Metadata.Annotations, secret.Metadata.OwnerReferences) = (null, null);

    /// <summary>Returns a Secret that a cluster uses, or null if it does not exist.</summary>
    public async Task<StoredSecret?> ReadAsync(RaftCluster cluster, string name, CancellationToken cancellationToken)
    {
        var owner = ObjectKey.Of(cluster);
        var key = new ObjectKey(owner.Namespace, name);
        // User-provided Secrets lack the cluster label, so the informer has no version for them and they are always read live.
        var version = _metadata?.GetVersion(owner, name);
        if (version is not null && _secrets.TryGetValue(key, out var stored) && stored.Version == version)
            return stored;
        if (await kubernetes.GetAsync<V1Secret>(name, owner.Namespace, cancellationToken).ConfigureAwait(false) is not { } secret)
            return null;
        return version is null ? Convert(cluster, secret) : Add(cluster, secret);
    }

    /// <summary>Caches a Secret that has the cluster label. Adding a Secret after writing it saves a request.</summary>
    public StoredSecret Add(RaftCluster cluster, V1Secret secret) => _secrets[ObjectKey.Of(secret)] = Convert(cluster, secret);

    /// <summary>Evicts a deleted cluster's Secrets from the cache.</summary>
    public void Forget(RaftCluster cluster)
    {
        foreach (var name in CertificateNames.InSpec(cluster).All.Union(CertificateNames.Of(cluster).All))
            _secrets.TryRemove(new ObjectKey(cluster.Metadata.NamespaceProperty, name), out _);
    }

    private static StoredSecret Convert(RaftCluster cluster, V1Secret secret)
    {
        var name = secret.Metadata.Name;
        var isCredential = CertificateNames.InUseOrSpec(cluster).Any(names => name == names.Client || name == names.Peer);
        return new StoredSecret(secret.Metadata.ResourceVersion, SecretReader.Read(secret), isCredential ? secret.Data : null);
    }
}
