// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Raft.Operator.Effects.Members;

/// <summary>The raw Secret data for connecting to one cluster. It is parsed only when a new connection needs it.</summary>
internal sealed class CredentialSecrets
{
    /// <summary>Keys that each Secret must contain.</summary>
    public static readonly string[] Keys = ["tls.crt", "tls.key", "ca.crt"];

    /// <summary>Credentials of a cluster without TLS.</summary>
    public static readonly CredentialSecrets None = new();

    private readonly IDictionary<string, byte[]>? _client;
    private readonly IDictionary<string, byte[]>? _peer;

    /// <summary>Stores the Secret data for the client port and the peer port.</summary>
    public CredentialSecrets(IDictionary<string, byte[]> client, IDictionary<string, byte[]> peer)
    {
        (_client, _peer) = (client, peer);
        Digest = Convert.ToHexString(SHA256.HashData([.. new[] { client, peer }.SelectMany(data => Keys.SelectMany(key => data[key]))]));
    }

    private CredentialSecrets()
    {
    }

    /// <summary>The SHA-256 digest of all certificates and keys, or null if TLS is disabled.</summary>
    public string? Digest { get; }

    /// <summary>Parses the certificates. Returns null if TLS is disabled.</summary>
    /// <exception cref="CryptographicException">A certificate or key is invalid.</exception>
    public MemberCredentials? Parse() =>
        _client is null || _peer is null ? null : new MemberCredentials(TlsCredentials.Parse(_client), TlsCredentials.Parse(_peer));
}

/// <summary>The operator's credentials for the client port and the peer port.</summary>
/// <param name="Client">The operator's own certificate, for the client port.</param>
/// <param name="Peer">The certificate that the members themselves use, for the peer port.</param>
internal sealed record MemberCredentials(TlsCredentials Client, TlsCredentials Peer);

/// <summary>A client certificate with its key and intermediate certificates, and the CAs that may sign the server's certificate.</summary>
internal sealed record TlsCredentials(SslStreamCertificateContext Certificate, X509Certificate2Collection Authorities)
{
    public static TlsCredentials Parse(IDictionary<string, byte[]> data)
    {
        var chain = Encoding.UTF8.GetString(data["tls.crt"]);
        var certificate = X509Certificate2.CreateFromPem(chain, Encoding.UTF8.GetString(data["tls.key"]));
        // Windows and macOS cannot use an ephemeral key loaded from PEM for TLS. Work around this with a (slow) PKCS#12 round trip.
        if (!OperatingSystem.IsLinux())
        {
            using var pem = certificate;
            certificate = X509CertificateLoader.LoadPkcs12(pem.Export(X509ContentType.Pkcs12), null);
        }

        var intermediates = new X509Certificate2Collection();
        intermediates.ImportFromPem(chain);
        intermediates.RemoveAt(0);
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(Encoding.UTF8.GetString(data["ca.crt"]));
        return new TlsCredentials(SslStreamCertificateContext.Create(certificate, intermediates, offline: true), authorities);
    }

    /// <summary>Creates a policy that trusts only <see cref="Authorities"/> and ignores the system trust store.</summary>
    public X509ChainPolicy CreateChainPolicy()
    {
        var policy = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.AddRange(Authorities);
        return policy;
    }
}
