// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using k8s;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning.Certificates;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Certificates;

/// <summary>
/// Creates and updates certificate Secrets. Each task reads the live Secret and uses its resource version as a precondition, so concurrent
/// changes are never overwritten. Only Secrets that the cluster owns are used, which prevents a CA controlled by another user from signing
/// the cluster's certificates.
/// </summary>
internal sealed class CertificateIssuer(IKubernetesClient kubernetes, SecretStore secrets, Expectations expectations, TimeProvider time)
{
    /// <exception cref="StepRejectedException">A Secret has changed since the task was planned, or the cluster does not own it.</exception>
    public async Task ExecuteAsync(RaftCluster cluster, CertificateTask task, CancellationToken cancellationToken)
    {
        var existing = await ReadAsync(cluster, task.Secret, cancellationToken).ConfigureAwait(false);
        var type = task is CertificateTask.IssueLeaf ? "kubernetes.io/tls" : "Opaque";
        var secret = existing ?? new V1Secret { ApiVersion = "v1", Kind = "Secret", Type = type };
        if (!Change(secret, task, await ReadAuthorityAsync(cluster, task, cancellationToken).ConfigureAwait(false)))
            return;
        if (task is CertificateTask.CreateAuthority { Leaves: var leaves })
        {
            foreach (var name in leaves)
            {
                if (await ReadAsync(cluster, name, cancellationToken).ConfigureAwait(false) is { } leaf)
                    AddTrustedAuthorities(secret, leaf);
            }
        }

        var written = await WriteAsync(cluster, task.Secret, secret, isNew: existing is null, cancellationToken).ConfigureAwait(false);
        expectations.AddWritten(ObjectKey.Of(cluster), written);
        secrets.Add(cluster, written);
    }

    private Task<V1Secret> WriteAsync(RaftCluster cluster, string name, V1Secret secret, bool isNew, CancellationToken cancellationToken)
    {
        var @namespace = cluster.Metadata.NamespaceProperty;
        var metadata = ObjectBuilder.Metadata(cluster, name, secret.Metadata?.Annotations);
        if (isNew)
        {
            secret.Metadata = metadata;
            return kubernetes.ApiClient.CoreV1.CreateNamespacedSecretAsync(secret, @namespace, cancellationToken: cancellationToken);
        }

        foreach (var (key, value) in metadata.Labels)
            secret.SetLabel(key, value);
        return kubernetes.ApiClient.CoreV1.ReplaceNamespacedSecretAsync(secret, name, @namespace, cancellationToken: cancellationToken);
    }

    private async Task<V1Secret?> ReadAuthorityAsync(
        RaftCluster cluster, CertificateTask task, CancellationToken cancellationToken) => task switch
        {
            CertificateTask.IssueLeaf leaf => await ReadAsync(cluster, leaf.Authority, cancellationToken).ConfigureAwait(false),
            CertificateTask.UpdateTrust trust => await ReadAsync(cluster, trust.Authority, cancellationToken).ConfigureAwait(false),
            _ => null,
        };

    private async Task<V1Secret?> ReadAsync(RaftCluster cluster, string name, CancellationToken cancellationToken)
    {
        if (await kubernetes.GetAsync<V1Secret>(name, cluster.Metadata.NamespaceProperty, cancellationToken).ConfigureAwait(false)
            is not { } secret)
            return null;
        return Ownership.Of(secret).IsOwnedBy(cluster)
            ? secret
            : throw new StepRejectedException($"secret {name} does not belong to RaftCluster {cluster.Metadata.Name}");
    }

    /// <summary>Changes the Secret in memory. Returns false if an earlier attempt has already made the change.</summary>
    private bool Change(V1Secret secret, CertificateTask task, V1Secret? authority)
    {
        secret.Metadata ??= new V1ObjectMeta();
        secret.Data ??= new Dictionary<string, byte[]>();
        switch (task)
        {
            case CertificateTask.CreateAuthority create:
                // Never overwrite an existing CA: it may have signed certificates that are still in use.
                if (SecretReader.Certificates(secret, "tls.crt").Count > 0)
                    return false;
                var first = CertificateFactory.CreateAuthority(create.CommonName, time.GetUtcNow(), create.Lifetime);
                Put(secret, ("tls.crt", first.CertificatePem), ("tls.key", first.KeyPem), ("ca.crt", first.CertificatePem));
                return true;

            case CertificateTask.AddNextAuthority add:
                if (SecretReader.Certificates(secret, "next.crt").Count > 0)
                    return false;
                var next = CertificateFactory.CreateAuthority(add.CommonName, time.GetUtcNow(), add.Lifetime);
                var trusted = Text(secret, "ca.crt").TrimEnd() + "\n" + next.CertificatePem;
                Put(secret, ("next.crt", next.CertificatePem), ("next.key", next.KeyPem), ("ca.crt", trusted));
                return true;

            case CertificateTask.SwitchAuthority change:
                VerifyCertificate(secret, "next.crt", change.NextDigest);
                Put(secret, ("tls.crt", Text(secret, "next.crt")), ("tls.key", Text(secret, "next.key")));
                secret.Data.Remove("next.crt");
                secret.Data.Remove("next.key");
                SetTime(secret, SecretReader.CertificateChangedAt);
                return true;

            case CertificateTask.DropOldAuthorities drop:
                VerifyCertificate(secret, "tls.crt", drop.KeepDigest);
                Put(secret, ("ca.crt", Text(secret, "tls.crt")));
                return true;

            case CertificateTask.IssueLeaf leaf:
                IssueLeaf(secret, leaf, authority ?? throw Missing(leaf.Authority));
                return true;

            case CertificateTask.UpdateTrust trust:
                Put(secret, ("ca.crt", Text(authority ?? throw Missing(trust.Authority), "ca.crt")));
                SetTime(secret, SecretReader.TrustChangedAt);
                return true;

            default:
                throw new ArgumentException($"unknown task {task}", nameof(task));
        }

        static StepRejectedException Missing(string name) => new($"secret {name} does not exist");
    }

    private static void VerifyCertificate(V1Secret secret, string key, string digest)
    {
        if (SecretReader.Certificates(secret, key) is not [var certificate, ..] || SecretReader.Digest(certificate) != digest)
            throw new StepRejectedException($"{key} in secret {secret.Metadata.Name} has changed");
    }

    private static void AddTrustedAuthorities(V1Secret secret, V1Secret other)
    {
        var known = SecretReader.Certificates(secret, "ca.crt").Select(SecretReader.Digest).ToHashSet(StringComparer.Ordinal);
        foreach (var authority in SecretReader.Certificates(other, "ca.crt").Where(authority => known.Add(SecretReader.Digest(authority))))
            Put(secret, ("ca.crt", Text(secret, "ca.crt") + authority.ExportCertificatePem()));
    }

    private void IssueLeaf(V1Secret secret, CertificateTask.IssueLeaf leaf, V1Secret authority)
    {
        var signing = new CertificateFactory.Pair(Text(authority, "tls.crt"), Text(authority, "tls.key"));
        var pair = CertificateFactory.CreateLeaf(signing, leaf.CommonName, leaf.SubjectNames, time.GetUtcNow(), leaf.Lifetime);
        var trusted = Text(authority, "ca.crt");
        if (Text(secret, "ca.crt") != trusted)
            SetTime(secret, SecretReader.TrustChangedAt);
        Put(secret, ("tls.crt", pair.CertificatePem), ("tls.key", pair.KeyPem), ("ca.crt", trusted));
        SetTime(secret, SecretReader.CertificateChangedAt);
        secret.SetAnnotation(SecretReader.Issuer, SecretReader.Digest(SecretReader.Certificates(authority, "tls.crt")[0]));
        secret.SetAnnotation(SecretReader.SubjectNames, string.Join(',', leaf.SubjectNames));
    }

    private void SetTime(V1Secret secret, string annotation) =>
        secret.SetAnnotation(annotation, time.GetUtcNow().ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture));

    private static string Text(V1Secret secret, string key) =>
        secret.Data.TryGetValue(key, out var bytes) ? Encoding.UTF8.GetString(bytes) : string.Empty;

    private static void Put(V1Secret secret, params ReadOnlySpan<(string Key, string Value)> entries)
    {
        foreach (var (key, value) in entries)
            secret.Data[key] = Encoding.UTF8.GetBytes(value.TrimEnd() + "\n");
    }
}
