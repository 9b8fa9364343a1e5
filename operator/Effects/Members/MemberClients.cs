// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Certificates;

namespace Raft.Operator.Effects.Members;

/// <summary>Pools the connections to members across reconciliations, and closes those that have been idle for a minute.</summary>
internal sealed class MemberClients(SecretStore secrets, TimeProvider time) : IDisposable
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan CleanupInterval = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<ClientKey, PooledClient> _clients = new();
    private readonly ConcurrentDictionary<string, WeakReference<MemberCredentials>> _credentials = new(StringComparer.Ordinal);
    private DateTimeOffset _nextCleanup;

    // The key includes the address and the credentials, because a change to either requires a new connection.
    private sealed record ClientKey(string Namespace, string Pod, string Address, string? CredentialsDigest);

    private sealed class PooledClient(MemberClient client)
    {
        public MemberClient Client => client;
        public DateTimeOffset LastUsed { get; set; }
    }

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

    /// <summary>Returns the connections to the member on a pod.</summary>
    public MemberClient GetOrCreate(RaftCluster cluster, string pod, string address, CredentialSecrets credentials)
    {
        CloseIdleClients();
        var names = ClusterNames.Of(cluster);
        var pooled = _clients.GetOrAdd(
            new ClientKey(names.Namespace, pod, address, credentials.Digest),
            _ => new PooledClient(new MemberClient(names.Host(pod), address, Parse(credentials))));
        pooled.LastUsed = time.GetUtcNow();
        return pooled.Client;
    }

    public void Dispose()
    {
        foreach (var pooled in _clients.Values)
            pooled.Client.Dispose();
    }

    /// <summary>Parses the credentials. Parsing is slow, so the result is cached and shared by all connections to a cluster.</summary>
    private MemberCredentials? Parse(CredentialSecrets secrets)
    {
        if (secrets.Digest is not { } digest)
            return null;
        if (_credentials.TryGetValue(digest, out var reference) && reference.TryGetTarget(out var known))
            return known;
        var parsed = secrets.Parse()!;
        _credentials[digest] = new WeakReference<MemberCredentials>(parsed);
        return parsed;
    }

    private void CloseIdleClients()
    {
        var now = time.GetUtcNow();
        if (now < _nextCleanup)
            return;
        _nextCleanup = now + CleanupInterval;
        foreach (var (key, pooled) in _clients)
        {
            // Another thread may have just added the client and not set LastUsed yet.
            var isNew = pooled.LastUsed == default;
            if (!isNew && !pooled.Client.HasStream && now - pooled.LastUsed > IdleTimeout && _clients.TryRemove(key, out var removed))
                removed.Client.Dispose();
        }

        foreach (var (digest, reference) in _credentials)
        {
            if (!reference.TryGetTarget(out _))
                _credentials.TryRemove(digest, out _);
        }
    }
}
