// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;
using Raft.Server.Settings;

namespace Raft.Server.Connections.Tls;

/// <summary>Verifies the other side's certificate. Each method returns the reason for a refusal, or null.</summary>
internal sealed class CertificateCheck(TlsFiles files, X509Certificate2Collection trusted, RevocationLists revoked)
{
    private readonly TrustedAuthorities _authorities = new(trusted, files.TrustedCaFile);
    private readonly HashSet<string> _trustedHolders = [.. trusted.Select(ChainLink.HolderOf)];

    /// <summary>A changed file creates a new check, and the client and peer ports each have their own.</summary>
    private readonly AcceptedChains _clients = new(TimeProvider.System);

    /// <param name="chain">Receives the certificate and its CAs.</param>
    public string? CheckClient(X509Certificate2? certificate, X509Chain? presented, List<ChainLink> chain) => certificate switch
    {
        _ when !files.DemandsCertificate || (files.IsCertificateOptional && certificate is null) => null,
        null => _authorities.Check(certificate, presented, TrustedAuthorities.ForClients),
        _ => _clients.Check([certificate, .. presented?.ChainPolicy.ExtraStore ?? []], use => _authorities.Check(
            certificate, presented, TrustedAuthorities.ForClients, link =>
            {
                use(link);
                return FindRevocation(CertificateId.Of(link));
            }), chain) ?? CheckName(certificate),
    };

    /// <summary>As in etcd, a peer's server certificate is subject to the same restrictions as its client certificate.</summary>
    public string? CheckServer(
        X509Certificate2? certificate, X509Chain? presented, string host, SslPolicyErrors errors, List<ChainLink> chain) =>
        files switch
        {
            { IsGenerated: true, TrustedCaFile: "" } => null,
            _ when !TrustedAuthorities.HasName(certificate, host, errors) => "it is not valid for the host in the peer's URL",
            { TrustedCaFile: "" } => errors is SslPolicyErrors.None or SslPolicyErrors.RemoteCertificateNameMismatch
                ? null
                : "the system does not trust it; set --peer-trusted-ca-file",
            _ => _authorities.Check(certificate, presented, TrustedAuthorities.ForServers, link =>
            {
                chain.Add(ChainLink.Of(link));
                return FindRevocation(CertificateId.Of(link));
            }) ?? CheckName(certificate!),
        };

    public string? FindRevocation(IReadOnlyList<ChainLink> chain)
    {
        for (var link = 0; link < chain.Count; link++)
        {
            if (FindRevocation(chain[link].Id) is { } reason)
                return reason;
        }

        return null;
    }

    /// <summary>Checks a chain that was accepted earlier. It ignores the dates, so that an expiry ends no connection.</summary>
    public string? FindLostTrust(IReadOnlyList<ChainLink> chain)
    {
        if (!files.ClosesUntrusted)
            return null;

        for (var link = 0; link < chain.Count; link++)
        {
            if (_trustedHolders.Contains(chain[link].Holder))
                return null;

            // Without this intermediate CA, the client's chain no longer reaches the next one.
            if (!chain[link].WasSent)
                break;
        }

        return $"its CA was removed from {files.TrustedCaFile}";
    }

    private string? CheckName(X509Certificate2 certificate) =>
        files.Allowed.Permits(certificate) ? null : "its name is not on the allowlist";

    private string? FindRevocation(CertificateId certificate) =>
        revoked.Contains(certificate) ? $"{files.RevocationListFile} lists the serial number {certificate.SerialNumber} as revoked" : null;
}
