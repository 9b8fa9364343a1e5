// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;

namespace Raft.Server.Tls;

/// <summary>Verifies the other side's certificate. Each method returns the reason for a refusal, or null.</summary>
internal sealed class CertificateCheck(TlsFiles files, TrustedAuthorities authorities, RevocationLists revoked)
{
    public string? CheckClient(X509Certificate2? certificate, X509Chain? presented) =>
        !files.DemandsCertificate || (files.IsCertificateOptional && certificate is null)
            ? null
            : Check(certificate, presented, TrustedAuthorities.ForClients);

    /// <summary>As in etcd, a peer's server certificate is subject to the same restrictions as its client certificate.</summary>
    public string? CheckServer(X509Certificate2? certificate, X509Chain? presented, string host, SslPolicyErrors errors) => files switch
    {
        { IsGenerated: true, TrustedCaFile: "" } => null,
        _ when !TrustedAuthorities.HasName(certificate, host, errors) => "it is not valid for the host in the peer's URL",
        { TrustedCaFile: "" } => errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch
            ? null
            : "the system does not trust it; set --peer-trusted-ca-file",
        _ => Check(certificate, presented, TrustedAuthorities.ForServers),
    };

    private string? Check(X509Certificate2? certificate, X509Chain? presented, string use) =>
        authorities.Check(certificate, presented, use, FindRevocation)
        ?? (files.Allowed.Permits(certificate!) ? null : "its name is not on the allowlist");

    private string? FindRevocation(X509Certificate2 certificate) =>
        revoked.Contains(certificate) ? $"{files.RevocationListFile} lists the serial number {certificate.SerialNumber} as revoked" : null;
}
