// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;

namespace Raft.Operator.Planning.Observation;

/// <summary>The planner's view of a certificate Secret. Private keys are not included.</summary>
internal sealed record SecretView
{
    public required string Name { get; init; }

    /// <summary>The certificate under <c>tls.crt</c>, or null if it is missing or invalid.</summary>
    public CertificateView? Certificate { get; init; }

    /// <summary>The common name of <see cref="Certificate"/>, which is the user name of its holder.</summary>
    public string? CommonName { get; init; }

    /// <summary>Digests of the trusted CAs in <c>ca.crt</c>.</summary>
    public ImmutableArray<string> Trusted { get; init; } = [];

    /// <summary>The CAs in <c>ca.crt</c>.</summary>
    public ImmutableArray<AuthorityName> Authorities { get; init; } = [];

    /// <summary>The issuers of the certificates in <c>tls.crt</c>.</summary>
    public ImmutableArray<AuthorityName> Issuers { get; init; } = [];

    /// <summary>When <see cref="Certificate"/> or one of the CAs that it depends on expires.</summary>
    public DateTimeOffset? ExpiresAt { get; init; }

    /// <summary>The next CA during a rotation, which is trusted but not yet used for signing. Set only for CA Secrets.</summary>
    public CertificateView? NextAuthority { get; init; }

    /// <summary>When <see cref="Trusted"/> last changed.</summary>
    public DateTimeOffset? TrustChangedAt { get; init; }

    /// <summary>When <see cref="Certificate"/> last changed. For a CA, only a planned rotation sets it.</summary>
    public DateTimeOffset? CertificateChangedAt { get; init; }

    /// <summary>Why the Secret cannot be used as a CA. Set only for Secrets that are annotated for adoption.</summary>
    public string? AuthorityProblem { get; init; }

    /// <summary>Whether the Secret lacks the annotations in <see cref="Labels.Unpruned"/>.</summary>
    public bool CanBePruned { get; init; }

    public required Ownership Ownership { get; init; }

    /// <summary>Whether <c>ca.crt</c> has a CA of the other Secret's certificate. This checks neither signatures nor dates.</summary>
    public bool Trusts(SecretView other) =>
        other.Certificate is { } leaf && (Trusted.Contains(leaf.Digest) || other.Issuers.Any(issuer => Authorities.Any(issuer.Matches)));
}

/// <summary>Identifies a CA. A renewed CA keeps its subject, and a new key changes the key identifier, which is optional.</summary>
internal sealed record AuthorityName(string Subject, string? KeyId)
{
    public bool Matches(AuthorityName other) => Subject == other.Subject && (KeyId is null || other.KeyId is null || KeyId == other.KeyId);
}

/// <summary>The certificate properties that the planner uses.</summary>
/// <param name="Digest">SHA-256 digest of the certificate, in hexadecimal.</param>
/// <param name="IssuerDigest">Digest of the issuing CA, or null if the operator did not issue the certificate.</param>
/// <param name="SubjectNames">DNS names and IP addresses of the certificate, sorted.</param>
internal sealed record CertificateView(
    string Digest, string? IssuerDigest, DateTimeOffset NotBefore, DateTimeOffset NotAfter, ImmutableArray<string> SubjectNames)
{
    /// <summary>Whether two thirds of the lifetime have passed. The remaining third leaves time to fix a failed renewal.</summary>
    public bool DueForRenewal(DateTimeOffset now) => now >= NotBefore + (NotAfter - NotBefore) * (2.0 / 3.0);
}
