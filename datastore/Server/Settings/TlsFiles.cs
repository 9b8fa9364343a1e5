// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Settings;

/// <summary>The TLS files for clients or peers. TLS is disabled if no certificate file is set.</summary>
internal sealed record TlsFiles(string CertificateFile, string KeyFile, string TrustedCaFile, bool RequireClientCertificate)
{
    public static TlsFiles None { get; } = new("", "", "", false);

    /// <summary>The allowed names. A caller's certificate must match one of them.</summary>
    public AllowedNames Allowed { get; init; } = AllowedNames.Any;

    /// <summary>The certificate revocation list (CRL) file. If unset, no certificate is treated as revoked.</summary>
    public string RevocationListFile { get; init; } = "";

    /// <summary>The certificate for outgoing connections, if it differs from the listener's.</summary>
    public string ClientCertificateFile { get; init; } = "";

    public string ClientKeyFile { get; init; } = "";

    /// <summary>Whether a self-signed certificate replaces a missing one.</summary>
    public bool IsAutomatic { get; init; }

    /// <summary>Whether the certificate has been generated. The peers' certificates then cannot be verified without a CA file.</summary>
    public bool IsGenerated { get; init; }

    /// <summary>Whether callers may omit the certificate for which the listener asks.</summary>
    public bool IsCertificateOptional { get; init; }

    /// <summary>Whether removing a CA ends the open connections that rely on it. For peers, a wrong file would cost the quorum.</summary>
    public bool ClosesUntrusted { get; init; }

    public bool IsEnabled => CertificateFile.Length > 0;

    /// <summary>Whether the listener asks for certificates and verifies them. As in etcd, a trusted CA file implies this.</summary>
    public bool DemandsCertificate => RequireClientCertificate || TrustedCaFile.Length > 0;

    /// <summary>The paths of all configured files.</summary>
    public IEnumerable<string> All =>
        new[] { CertificateFile, KeyFile, TrustedCaFile, RevocationListFile, ClientCertificateFile, ClientKeyFile }
            .Where(static file => file.Length > 0);
}
