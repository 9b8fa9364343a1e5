// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using k8s.Models;

namespace Raft.Operator.Effects.Certificates;

/// <summary>Converts certificate Secrets to views for the planner, omitting the private keys.</summary>
internal static class SecretReader
{
    /// <summary>Annotation that records when the set of trusted CAs last changed.</summary>
    public const string TrustChangedAt = "raft.io/trust-changed-at";

    /// <summary>Annotation that records when the certificate last changed.</summary>
    public const string CertificateChangedAt = "raft.io/certificate-changed-at";

    /// <summary>Annotation that holds the digest of the issuing CA.</summary>
    public const string Issuer = "raft.io/issuer";

    /// <summary>Annotation that lists the requested subject names. The certificate itself may store them in a different notation.</summary>
    public const string SubjectNames = "raft.io/subject-names";

    /// <summary>Creates the view of a Secret. Invalid certificates are treated as missing.</summary>
    public static SecretView Read(V1Secret secret) => new()
    {
        Name = secret.Metadata.Name,
        Certificate = View(secret, "tls.crt"),
        Trusted = [.. Certificates(secret, "ca.crt").Select(Digest)],
        Authorities = [.. Certificates(secret, "ca.crt").Select(CertificateChain.NameOf)],
        Issuers = [.. Certificates(secret, "tls.crt").Select(CertificateChain.IssuerOf)],
        ExpiresAt = CertificateChain.FindExpiry(Certificates(secret, "tls.crt"), Certificates(secret, "ca.crt")),
        NextAuthority = View(secret, "next.crt"),
        TrustChangedAt = Time(secret, TrustChangedAt),
        CertificateChangedAt = Time(secret, CertificateChangedAt),
        CommonName = Certificates(secret, "tls.crt").Take(1).Select(CommonName.Of).FirstOrDefault(name => name.Length > 0),
        AuthorityProblem = secret.GetAnnotation(Labels.AdoptBy) is null ? null : AuthorityValidator.FindProblem(secret),
        CanBePruned = Labels.Unpruned.Keys.Any(name => secret.GetAnnotation(name) is null),
        Ownership = Ownership.Of(secret),
    };

    /// <summary>Returns the SHA-256 digest of a certificate, in hexadecimal.</summary>
    public static string Digest(X509Certificate2 certificate) => Convert.ToHexStringLower(SHA256.HashData(certificate.RawData));

    /// <summary>Returns the certificates in the given Secret entry. Like a member, it skips damaged blocks.</summary>
    public static IReadOnlyList<X509Certificate2> Certificates(V1Secret secret, string key)
    {
        if (secret.Data is null || !secret.Data.TryGetValue(key, out var pem))
            return [];

        return [.. PemCertificates.Parse(PemText.Decode(pem)).All];
    }

    private static CertificateView? View(V1Secret secret, string key)
    {
        if (Certificates(secret, key) is not [var certificate, ..])
            return null;
        return new CertificateView(
            Digest(certificate), secret.GetAnnotation(Issuer), certificate.NotBefore, certificate.NotAfter,
            secret.GetAnnotation(SubjectNames) is { } names
                ? [.. names.Split(',', StringSplitOptions.RemoveEmptyEntries)]
                : SubjectNamesOf(certificate));
    }

    private static ImmutableArray<string> SubjectNamesOf(X509Certificate2 certificate)
    {
        var extension = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        return extension is null
            ? []
            : [.. extension.EnumerateDnsNames().Concat(extension.EnumerateIPAddresses().Select((IPAddress address) => address.ToString()))
                .Order(StringComparer.Ordinal)];
    }

    private static DateTimeOffset? Time(V1Secret secret, string annotation) =>
        DateTimeOffset.TryParse(
            secret.GetAnnotation(annotation), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var time)
            ? time
            : null;
}
