// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Raft.Operator.Effects.Certificates;

/// <summary>Creates certificates with new P-256 keys.</summary>
internal static class CertificateFactory
{
    /// <summary>How far new certificates are backdated to allow for clock skew between nodes.</summary>
    private static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(5);

    /// <summary>A PEM-encoded certificate and its private key.</summary>
    public sealed record Pair(string CertificatePem, string KeyPem);

    /// <summary>Creates a self-signed certificate authority.</summary>
    public static Pair CreateAuthority(string commonName, DateTimeOffset now, TimeSpan lifetime)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(Name(commonName), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(
            certificateAuthority: true, hasPathLengthConstraint: true, pathLengthConstraint: 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(
            X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var certificate = request.CreateSelfSigned(now - ClockTolerance, now + lifetime);
        return new Pair(certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <summary>
    /// Creates a certificate for both server and client authentication. It expires no later than <paramref name="authority"/>.
    /// </summary>
    public static Pair CreateLeaf(
        Pair authority, string commonName, IEnumerable<string> subjectNames, DateTimeOffset now, TimeSpan lifetime)
    {
        using var issuer = X509Certificate2.CreateFromPem(authority.CertificatePem, authority.KeyPem);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(Name(commonName), key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(false, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true));
        // A member uses the same certificate for inbound and outbound peer connections.

        // A client must not be able to pose as a server whose name equals its common name.
        var (server, client) = (new Oid("1.3.6.1.5.5.7.3.1", "serverAuth"), new Oid("1.3.6.1.5.5.7.3.2", "clientAuth"));
        request.CertificateExtensions.Add(
            new X509EnhancedKeyUsageExtension(subjectNames.Any() ? [server, client] : [client], critical: false));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        if (issuer.Extensions.OfType<X509SubjectKeyIdentifierExtension>().Any())
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer, true, false));
        if (SubjectAlternativeNames(subjectNames) is { } names)
            request.CertificateExtensions.Add(names);

        var notBefore = now - ClockTolerance < issuer.NotBefore ? issuer.NotBefore : now - ClockTolerance;
        var notAfter = now + lifetime > issuer.NotAfter ? issuer.NotAfter : now + lifetime;
        // An adopted CA can have an RSA key.
        using var issuerKey = (AsymmetricAlgorithm?)issuer.GetECDsaPrivateKey() ?? issuer.GetRSAPrivateKey();
        var signer = issuerKey switch
        {
            ECDsa ecdsa => X509SignatureGenerator.CreateForECDsa(ecdsa),
            RSA rsa => X509SignatureGenerator.CreateForRSA(rsa, RSASignaturePadding.Pkcs1),
            _ => throw new CryptographicException("the CA has neither an ECDSA key nor an RSA key"),
        };
        using var certificate = request.Create(issuer.SubjectName, signer, notBefore, notAfter, RandomNumberGenerator.GetBytes(16));
        return new Pair(certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    private static X500DistinguishedName Name(string commonName)
    {
        var builder = new X500DistinguishedNameBuilder();
        // X.520 limits common names to 64 characters.
        builder.AddCommonName(commonName.Length > 64 ? commonName[..64] : commonName);
        return builder.Build();
    }

    private static X509Extension? SubjectAlternativeNames(IEnumerable<string> subjectNames)
    {
        var builder = new SubjectAlternativeNameBuilder();
        var isEmpty = true;
        foreach (var name in subjectNames)
        {
            isEmpty = false;
            if (IPAddress.TryParse(name, out var address))
                builder.AddIpAddress(address);
            else
                builder.AddDnsName(name);
        }
        return isEmpty ? null : builder.Build();
    }
}
