// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics.CodeAnalysis;
using System.Text;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Access;

namespace Raft.Operator.Effects.Access;

/// <summary>Builds the Secrets of a cluster's users. Their keys follow the Service Binding specification.</summary>
/// <param name="own">The Secret with the operator's client certificate.</param>
/// <param name="authority">The Secret with the CA, or null if the operator does not issue the certificates.</param>
internal sealed class UserSecret(RaftCluster cluster, V1Secret own, V1Secret? authority, DateTimeOffset now)
{
    /// <summary>Every client needs a certificate to connect. For those that log in with a password, it names no user.</summary>
    private const string Anonymous = "raft.io:anonymous";

    public static string NameOf(RaftUser user) => user.Spec.SecretName ?? $"{user.Name()}-credentials";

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
    public V1Secret? Build(RaftUser user, string name, string? password, V1Secret? existing)
    {
        var host = $"{ClusterNames.Of(cluster).ClientService}.{cluster.Namespace()}.svc";
        var metadata = existing?.Metadata ?? new() { Name = NameOf(user), NamespaceProperty = user.Namespace() };
        var secret = new V1Secret { ApiVersion = "v1", Kind = V1Secret.KubeKind, Type = "servicebinding.io/etcd", Metadata = metadata };
        var pair = authority is null ? null : GetCertificate(secret, existing, password is null ? name : Anonymous, authority);
        var data = new Dictionary<string, string?>
        {
            ["type"] = "etcd",
            ["provider"] = RaftCluster.Group,
            ["host"] = host,
            ["port"] = $"{ClusterNames.ClientPort}",
            ["endpoints"] = $"https://{host}:{ClusterNames.ClientPort}",
            ["username"] = name,
            ["password"] = password,
            ["ca.crt"] = Text(own, "ca.crt"),
            ["tls.crt"] = pair?.CertificatePem,
            ["tls.key"] = pair?.KeyPem,
        };
        secret.Data = data.Where(one => one.Value is not null).ToDictionary(one => one.Key, one => Encoding.UTF8.GetBytes(one.Value!));
        secret.SetLabel(Labels.Cluster, cluster.Name());
        var isCurrent = secret.GetController() is not null && secret.GetAnnotation(Labels.Identity) == DeclaredAccess.IdentityOf(user);
        secret.SetAnnotation(Labels.Identity, DeclaredAccess.IdentityOf(user));
        metadata.OwnerReferences ??=
            [new() { ApiVersion = user.ApiVersion, Kind = user.Kind, Name = user.Name(), Uid = user.Uid(), Controller = true }];
        return isCurrent && data.All(one => one.Value == Text(existing, one.Key)) ? null : secret;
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
