// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Settings;

namespace Raft.Server.Connections.Tls;

/// <summary>The certificates for clients and for peers. Each is null if its TLS is disabled.</summary>
internal sealed record MemberCertificates(CertificateFiles? Client, CertificateFiles? Peer)
{
    public CertificateFiles[] All => [.. new[] { Client, Peer }.OfType<CertificateFiles>()];

    /// <exception cref="CertificateException">A certificate file cannot be used.</exception>
    public static MemberCertificates Load(ServerOptions options, ILogger logger)
    {
        var client = LoadFiles(
            options.ClientTls with { ClosesUntrusted = true }, "client",
            [.. options.ListenClientUrls, .. options.ListenClientHttpUrls, .. options.ListenMetricsUrls, .. options.AdvertiseClientUrls]);
        var peer = LoadFiles(options.PeerTls, "peer", [.. options.ListenPeerUrls, .. options.AdvertisePeerUrls]);
        return new(client, peer);

        CertificateFiles? LoadFiles(TlsFiles files, string purpose, Uri[] urls)
        {
            var directory = Path.Combine(options.DataDirectory, Storage.DataDirectory.CertificatesName, purpose);
            files = SelfSignedCertificate.Provide(files, directory, urls, options.SelfSignedYears);
            return files.IsEnabled ? new CertificateFiles(files, logger, options.Tls) : null;
        }
    }
}
