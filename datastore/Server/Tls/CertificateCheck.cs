// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;

namespace Raft.Server.Tls;

/// <summary>Verifies the other side's certificate. Each method returns the reason for a refusal, or null.</summary>
internal sealed class CertificateCheck(TlsFiles files, TrustedAuthorities authorities, RevocationLists revoked)
{
    /// <summary>A changed file creates a new check, and the client and peer ports each have their own.</summary>
    private readonly AcceptedChains _clients = new(TimeProvider.System);

    /// <param name="chain">Receives the certificate and its CAs.</param>
    public string? CheckClient(X509Certificate2? certificate, X509Chain? presented, List<CertificateId>? chain) => certificate switch
    {
        _ when !files.DemandsCertificate || (files.IsCertificateOptional && certificate is null) => null,
        null => authorities.Check(certificate, presented, TrustedAuthorities.ForClients),
        _ => _clients.Check([certificate, .. presented?.ChainPolicy.ExtraStore ?? []], use => authorities.Check(
            certificate, presented, TrustedAuthorities.ForClients, link =>
            {
                use(link);
                return FindRevocation(CertificateId.Of(link));
            }), chain) ?? CheckName(certificate),
    };

    /// <summary>As in etcd, a peer's server certificate is subject to the same restrictions as its client certificate.</summary>
    public string? CheckServer(
        X509Certificate2? certificate, X509Chain? presented, string host, SslPolicyErrors errors, List<CertificateId>? chain) =>
        files switch
        {
            { IsGenerated: true, TrustedCaFile: "" } => null,
            _ when !TrustedAuthorities.HasName(certificate, host, errors) => "it is not valid for the host in the peer's URL",
            { TrustedCaFile: "" } => errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch
                ? null
                : "the system does not trust it; set --peer-trusted-ca-file",
            _ => authorities.Check(certificate, presented, TrustedAuthorities.ForServers, link =>
            {
                chain?.Add(CertificateId.Of(link));
                return FindRevocation(CertificateId.Of(link));
            }) ?? CheckName(certificate!),
        };

    public string? FindRevocation(IReadOnlyList<CertificateId> chain)
    {
        for (var link = 0; link < chain.Count; link++)
        {
            if (FindRevocation(chain[link]) is { } reason)
                return reason;
        }

        return null;
    }

    private string? CheckName(X509Certificate2 certificate) =>
        files.Allowed.Permits(certificate) ? null : "its name is not on the allowlist";

    private string? FindRevocation(CertificateId certificate) =>
        revoked.Contains(certificate) ? $"{files.RevocationListFile} lists the serial number {certificate.SerialNumber} as revoked" : null;
}
