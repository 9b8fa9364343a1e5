// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Certificates;

/// <summary>Relates certificates to their issuers by name and key identifier. It verifies nothing.</summary>
internal static class CertificateChain
{
    public static AuthorityName NameOf(X509Certificate2 authority) => new(authority.Subject, ReadKeyId(() =>
        authority.Extensions.OfType<X509SubjectKeyIdentifierExtension>().FirstOrDefault()?.SubjectKeyIdentifierBytes));

    public static AuthorityName IssuerOf(X509Certificate2 certificate) => new(certificate.Issuer, ReadKeyId(() =>
        certificate.Extensions.OfType<X509AuthorityKeyIdentifierExtension>().FirstOrDefault()?.KeyIdentifier));

    /// <summary>Returns when a certificate, a CA on its path to a trusted one, or the last trusted CA expires.</summary>
    /// <param name="chain">The certificate, followed by intermediate CAs.</param>
    public static DateTimeOffset? FindExpiry(IReadOnlyList<X509Certificate2> chain, IReadOnlyList<X509Certificate2> trusted)
    {
        if (chain is not [var leaf, ..])
            return null;

        // Of several copies of a CA, the one that lasts longest counts. A CA that signs none of these certificates does not.
        List<X509Certificate2> path = [leaf];
        while (!trusted.Contains(path[^1]) && trusted.Concat(chain).Except(path)
            .Where(one => NameOf(one).Matches(IssuerOf(path[^1]))).MaxBy(one => one.NotAfter) is { } issuer)
        {
            path.Add(issuer);
        }

        return path.Concat(trusted.OrderBy(one => one.NotAfter).TakeLast(1)).Min(one => one.NotAfter);
    }

    private static string? ReadKeyId(Func<ReadOnlyMemory<byte>?> read)
    {
        try
        {
            return read() is { IsEmpty: false } id ? Convert.ToHexString(id.Span) : null;
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
