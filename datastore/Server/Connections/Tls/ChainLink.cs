// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Raft.Server.Connections.Tls;

/// <summary>A certificate in an accepted chain, reduced to the facts for a later check.</summary>
/// <param name="Holder">The subject and a digest of its key, which a renewal keeps.</param>
internal sealed record ChainLink(CertificateId Id, string Holder)
{
    /// <summary>Whether the client has presented the certificate. Otherwise, it came from the CA file.</summary>
    public bool WasSent { get; init; }

    public static ChainLink Of(X509Certificate2 certificate) => new(CertificateId.Of(certificate), HolderOf(certificate));

    public static string HolderOf(X509Certificate2 certificate) =>
        $"{certificate.Subject} {Convert.ToBase64String(SHA256.HashData(certificate.GetPublicKey()))}";
}

/// <summary>Identifies a certificate. Serial numbers are only unique within one CA.</summary>
/// <param name="SerialNumber">In hexadecimal, without the leading zeros that the DER encoding may add.</param>
internal readonly record struct CertificateId(string Issuer, string SerialNumber)
{
    public static CertificateId Of(X509Certificate2 certificate) => Of(certificate.IssuerName.Name, certificate.SerialNumberBytes.Span);

    public static CertificateId Of(string issuer, ReadOnlySpan<byte> serialNumber) =>
        new(issuer, Convert.ToHexString(serialNumber.TrimStart((byte)0)));
}
