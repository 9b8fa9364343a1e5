// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Text;
using k8s;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Access;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Effects.Access;

/// <summary>Builds the Secrets of a cluster's users. Their keys follow the Service Binding specification.</summary>
/// <param name="own">The Secret with the operator's client certificate.</param>
/// <param name="authority">The Secret with the CA, or null if the operator does not issue the certificates.</param>
internal sealed class UserSecret(RaftCluster cluster, V1Secret own, V1Secret? authority, DateTimeOffset now)
{
    /// <summary>The common name for a client that logs in with a password, but needs a certificate to connect.</summary>
    private const string Anonymous = "raft.io:anonymous";

    /// <summary>
    /// Whether the user owns the Secret, or both were restored with their namespace. A user that was deleted and created again has lost its
    /// annotation or its Secret, so it does not get the earlier identity.
    /// </summary>
    public static bool BelongsTo(RaftUser user, [NotNullWhen(true)] V1Secret? secret) => secret?.GetController()?.Uid == user.Uid()
        || (secret is { Metadata.OwnerReferences: null } && user.GetAnnotation(Labels.Identity) is { } identity
            && secret.GetAnnotation(Labels.Identity) == identity);

    public static string? Text(V1Secret? secret, string key) =>
        secret?.Data?.TryGetValue(key, out var bytes) == true ? Encoding.UTF8.GetString(bytes) : null;

    /// <summary>Returns the Secret to write, or null if the existing one is up to date.</summary>
    /// <param name="mistake">The entries of <c>spec.secret</c> that were ignored, if any.</param>
    public V1Secret? Build(RaftUser user, string name, string? password, V1Secret? existing, out Finding? mistake)
    {
        var before = existing is null ? null : KubernetesJson.Serialize(existing.Metadata);
        var metadata = existing?.Metadata ?? new() { Name = SecretLayout.NameOf(user), NamespaceProperty = user.Namespace() };
        var secret = new V1Secret { ApiVersion = "v1", Kind = V1Secret.KubeKind, Type = "servicebinding.io/etcd", Metadata = metadata };
        var layout = SecretLayout.Of(cluster, user, existing?.Data?.Keys ?? []);
        var pair = authority is null || !layout.HasCertificate
            ? null
            : GetCertificate(secret, existing, password is null ? name : Anonymous, authority);
        var host = $"{ClusterNames.Of(cluster).ClientService}.{cluster.Namespace()}.svc";
        var data = new Dictionary<string, string?>
        {
            ["type"] = "etcd",
            ["provider"] = RaftCluster.Group,
            ["host"] = host,
            ["port"] = $"{ClusterNames.ClientPort}",
            ["endpoints"] = $"{(layout.HasAuthority ? "https" : "http")}://{host}:{ClusterNames.ClientPort}",
            ["username"] = name,
            ["password"] = password,
            ["ca.crt"] = layout.HasAuthority ? Text(own, "ca.crt") : null,
            ["tls.crt"] = pair?.CertificatePem,
            ["tls.key"] = pair?.KeyPem,
        }.Where(one => one.Value is not null).ToDictionary(one => one.Key, one => one.Value!);

        var additions = new SecretAdditions(user.Spec.Secret, data.Keys);
        mistake = additions.Problem;
        foreach (var (key, source) in additions.Copies)
            data[key] = data[source];
        ApplyMetadata(secret, additions.Metadata);

        // With this list, a removed key is a change, and keys that others have added are not.
        secret.SetAnnotation(Labels.GivenKeys, additions.Copies.Count == 0 ? null : string.Join(',', additions.Copies.Keys.Order()));
        secret.SetAnnotation(Labels.Identity, DeclaredAccess.IdentityOf(user));
        secret.SetLabel(Labels.Cluster, cluster.Name());
        metadata.OwnerReferences ??=
            [new() { ApiVersion = user.ApiVersion, Kind = user.Kind, Name = user.Name(), Uid = user.Uid(), Controller = true }];
        secret.Data = data.ToDictionary(one => one.Key, one => Encoding.UTF8.GetBytes(one.Value));
        var isCurrent = before == KubernetesJson.Serialize(metadata) && password == Text(existing, "password")
            && data.All(one => one.Value == Text(existing, one.Key));
        return isCurrent ? null : secret;
    }

    private static void ApplyMetadata(V1Secret secret, GivenMetadata given)
    {
        var change = given.Except(GivenMetadata.Of(secret.Metadata));
        foreach (var (label, value) in change.Labels)
            secret.SetLabel(label, value);
        foreach (var (annotation, value) in change.Annotations)
            secret.SetAnnotation(annotation, value);
    }

    private CertificateFactory.Pair GetCertificate(V1Secret secret, V1Secret? existing, string commonName, V1Secret signing)
    {
        // The operator's own certificate moves to a new CA only once all members trust it.
        var issuer = SecretReader.Read(signing).Certificate?.Digest;
        if (existing is not null && Text(existing, "tls.key") is { } key && SecretReader.Read(existing) is { Certificate: { } current } view
            && view.CommonName == commonName && !current.DueForRenewal(now)
            && (current.IssuerDigest == issuer || current.IssuerDigest == own.GetAnnotation(SecretReader.Issuer)))
        {
            return new(Text(existing, "tls.crt")!, key);
        }

        secret.SetAnnotation(SecretReader.Issuer, issuer);
        var lifetime = TimeSpan.FromDays(cluster.Spec.Tls.CertificateDays);
        return CertificateFactory.CreateLeaf(new(Text(signing, "tls.crt")!, Text(signing, "tls.key")!), commonName, [], now, lifetime);
    }
}
