// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Raft.Server.Tls;

/// <summary>Verifies the other side's certificate. Each method returns the reason for a refusal, or null.</summary>
internal sealed class CertificateCheck(TlsFiles files, X509Certificate2Collection authorities, RevocationLists revoked)
{
    // Extended key usages (RFC 5280, section 4.2.1.12). A certificate without this extension is valid for every use.
    private static readonly Oid ForServers = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ForClients = new("1.3.6.1.5.5.7.3.2");

    public string? CheckClient(X509Certificate2? certificate, X509Chain? presented) =>
        !files.DemandsCertificate || (files.IsCertificateOptional && certificate is null)
            ? null
            : Check(certificate, presented, ForClients);

    /// <summary>As in etcd, a peer's server certificate is subject to the same restrictions as its client certificate.</summary>
    public string? CheckServer(X509Certificate2? certificate, X509Chain? presented, SslPolicyErrors errors) => files switch
    {
        { IsGenerated: true, TrustedCaFile: "" } => null,
        _ when errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch) => "it is not valid for the host in the peer's URL",
        { TrustedCaFile: "" } => errors == SslPolicyErrors.None ? null : "the system does not trust it; set --peer-trusted-ca-file",
        _ => Check(certificate, presented, ForServers),
    };

    private string? Check(X509Certificate2? certificate, X509Chain? presented, Oid use)
    {
        if (certificate is null)
            return "none was presented";

        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(authorities);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck; // the lists are checked below
        chain.ChainPolicy.DisableCertificateDownloads = true;
        chain.ChainPolicy.ApplicationPolicy.Add(use);
        chain.ChainPolicy.ExtraStore.AddRange(presented?.ChainElements.Select(element => element.Certificate).ToArray() ?? []);
        _ = chain.Build(certificate);

        // .NET trusts only self-signed roots, but any certificate in the CA file is a trust anchor. All other faults still count.
        var path = chain.ChainElements.Select(element => element.Certificate).ToList();
        var faults = chain.ChainStatus.Aggregate(X509ChainStatusFlags.NoError, (all, each) => all | each.Status)
            & ~(X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot);
        if (!path.Exists(each => authorities.Any(trusted => trusted.RawDataMemory.Span.SequenceEqual(each.RawDataMemory.Span))))
            return $"its issuer {certificate.Issuer} is not in {files.TrustedCaFile}";
        return faults switch
        {
            X509ChainStatusFlags.NotTimeValid => "it, or one of its CAs, has expired or is not valid yet",
            X509ChainStatusFlags.NotValidForUsage => $"its extended key usage lacks {(use == ForClients ? "clientAuth" : "serverAuth")}",
            not X509ChainStatusFlags.NoError => $"its chain is invalid ({faults})",
            _ when path.Find(revoked.Contains) is { } listed =>
                $"{files.RevocationListFile} lists the serial number {listed.SerialNumber} as revoked",
            _ => files.Allowed.Permits(certificate) ? null : "its name is not on the allowlist",
        };
    }
}
