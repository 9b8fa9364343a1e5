// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;

namespace Raft.Operator.Effects.Members;

/// <summary>The raw Secret data for connecting to one cluster. It is parsed only when a new connection needs it.</summary>
/// <param name="Client">The operator's own certificate, for the client port. Null if TLS is disabled.</param>
/// <param name="Peer">The certificate that the members themselves use, for the peer port. Null if TLS is disabled.</param>
internal sealed record CredentialSecrets(IDictionary<string, byte[]>? Client, IDictionary<string, byte[]>? Peer)
{
    /// <summary>Keys that each Secret must contain.</summary>
    public static readonly string[] Keys = ["tls.crt", "tls.key", "ca.crt"];

    /// <summary>Credentials of a cluster without TLS.</summary>
    public static readonly CredentialSecrets None = new(null, null);

    public bool HasSameClientCredentials(CredentialSecrets other) => Client is null || other.Client is null
        ? Client == other.Client
        : Keys.All(key => Client[key].AsSpan().SequenceEqual(other.Client[key]));
}

/// <summary>A client certificate with its key and intermediate certificates, and the CAs that may sign the server's certificate.</summary>
/// <param name="Certificate">Null for a client that logs in with only a password.</param>
internal sealed record TlsCredentials(SslStreamCertificateContext? Certificate, X509Certificate2Collection Authorities)
{
    public TrustedAuthorities Trust => new(Authorities, "ca.crt");

    /// <summary>Parses the data of a Secret. Returns null if <paramref name="data"/> is null, which means that TLS is disabled.</summary>
    /// <exception cref="CryptographicException">A certificate or key is invalid.</exception>
    public static TlsCredentials? Parse(IDictionary<string, byte[]>? data)
    {
        if (data is null)
            return null;
        var authorities = PemCertificates.Parse(PemText.Decode(data["ca.crt"])).All;
        if (!data.TryGetValue("tls.crt", out var chainBytes))
            return new(null, authorities);

        var chain = PemText.Decode(chainBytes);
        var certificate = X509Certificate2.CreateFromPem(chain, PemText.Decode(data["tls.key"]));
        // Windows and macOS cannot use an ephemeral key loaded from PEM for TLS. Work around this with a (slow) PKCS#12 round trip.
        if (!OperatingSystem.IsLinux())
        {
            using var pem = certificate;
            certificate = X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null);
        }

        var intermediates = PemCertificates.Parse(chain).All;
        intermediates.RemoveAt(0);
        return new TlsCredentials(SslStreamCertificateContext.Create(certificate, intermediates, offline: true), authorities);
    }

    /// <summary>Creates options that trust only <see cref="Authorities"/> and ignore the system trust store.</summary>
    public SslClientAuthenticationOptions ForClient() => Trust.ApplyTo(new() { ClientCertificateContext = Certificate });
}
