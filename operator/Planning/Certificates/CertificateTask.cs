// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;

namespace Raft.Operator.Planning.Certificates;

/// <summary>A change to one certificate Secret. The executor creates the keys, because the planner must be deterministic.</summary>
/// <param name="Secret">Name of the Secret.</param>
internal abstract record CertificateTask(string Secret)
{
    /// <summary>
    /// Creates a CA. If a previous CA's Secret was deleted, the certificates that it signed are still in use, so the new trust bundle also
    /// includes the CAs trusted by <paramref name="Leaves"/>.
    /// </summary>
    public sealed record CreateAuthority(string Secret, string CommonName, TimeSpan Lifetime, ImmutableArray<string> Leaves)
        : CertificateTask(Secret);

    /// <summary>Creates the next CA and adds it to the trust bundle. The new CA is not used for signing yet.</summary>
    public sealed record AddNextAuthority(string Secret, string CommonName, TimeSpan Lifetime) : CertificateTask(Secret);

    /// <summary>Makes the next CA the signing CA. The previous CA remains trusted.</summary>
    public sealed record SwitchAuthority(string Secret, string NextDigest) : CertificateTask(Secret);

    /// <summary>Removes all CAs except the signing CA from the trust bundle.</summary>
    public sealed record DropOldAuthorities(string Secret, string KeepDigest) : CertificateTask(Secret);

    /// <summary>Issues or renews a certificate, and copies the trust bundle from the <paramref name="Authority"/> Secret.</summary>
    public sealed record IssueLeaf(
        string Secret, string Authority, string CommonName, ImmutableArray<string> SubjectNames, TimeSpan Lifetime)
        : CertificateTask(Secret);

    /// <summary>Copies the trust bundle from the <paramref name="Authority"/> Secret without reissuing the certificate.</summary>
    public sealed record UpdateTrust(string Secret, string Authority) : CertificateTask(Secret);
}
