// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Raft.Client.Connections;

namespace Raft.Server.Tls;

/// <summary>
/// Loads certificates from files. Changed files are reloaded, so a renewed certificate or a new revocation list applies to the next
/// connection. If a changed file cannot be used, the previous contents stay in use.
/// </summary>
/// <remarks>Sessions are never resumed, because a resumed one lacks the intermediate certificates that each check needs.</remarks>
internal sealed class CertificateFiles
{
    /// <summary>Java refuses handshake messages above 32 KiB.</summary>
    private const int AnnouncedBytesMax = 30_000;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly TlsFiles _files;
    private readonly ILogger _logger;
    private readonly RefusalLog _refusals;
    private readonly SslProtocols _protocols;
    private readonly CipherSuitesPolicy? _ciphers;
    private readonly Lock _reading = new();
    private Loaded _loaded;
    private long _lastCheck;

    /// <exception cref="CertificateException">A file cannot be read or used.</exception>
    public CertificateFiles(TlsFiles files, ILogger logger, TlsPolicy? policy = null)
    {
        policy ??= new();
        (_protocols, _ciphers, _refusals) = (policy.Protocols, policy.CreateCipherPolicy(), new RefusalLog(logger));
        _files = files;
        _logger = logger;
        _loaded = Load();
        _lastCheck = Environment.TickCount64;
    }

    private sealed record Loaded(
        byte[] Content, SslStreamCertificateContext Certificate, SslStreamCertificateContext? ClientCertificate, CertificateCheck Check);

    /// <summary>Creates the TLS options for a listener.</summary>
    public SslServerAuthenticationOptions ForServer(HttpProtocols protocols)
    {
        var current = Current();
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = current.Certificate,
            ClientCertificateRequired = _files.DemandsCertificate,
            CertificateChainPolicy = TrustedAuthorities.CreateEmptyPolicy(),
            RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
                _refusals.Accepts(certificate, current.Check.CheckClient(certificate as X509Certificate2, chain)),
            AllowTlsResume = false,
            EnabledSslProtocols = _protocols,
            CipherSuitesPolicy = _ciphers,
            ApplicationProtocols = protocols switch
            {
                HttpProtocols.Http1 => [SslApplicationProtocol.Http11],
                HttpProtocols.Http2 => [SslApplicationProtocol.Http2],
                _ => [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
            },
        };
    }

    /// <summary>Creates the TLS options for an outgoing peer connection.</summary>
    public SslClientAuthenticationOptions ForClient()
    {
        var current = Current();
        return new SslClientAuthenticationOptions
        {
            ClientCertificateContext = current.ClientCertificate ?? current.Certificate,
            CertificateChainPolicy = TrustedAuthorities.CreateSystemPolicy(),
            RemoteCertificateValidationCallback = (stream, certificate, chain, errors) => _refusals.Accepts(
                certificate, current.Check.CheckServer(certificate as X509Certificate2, chain, ((SslStream)stream).TargetHostName, errors)),
            AllowTlsResume = false,
            EnabledSslProtocols = _protocols,
            CipherSuitesPolicy = _ciphers,
        };
    }

    private Loaded Current()
    {
        lock (_reading)
        {
            if (Environment.TickCount64 - _lastCheck < CheckInterval.TotalMilliseconds)
            {
                return _loaded;
            }

            _lastCheck = Environment.TickCount64;
            try
            {
                if (!ReadAll().AsSpan().SequenceEqual(_loaded.Content))
                {
                    _loaded = Load();
                    _logger.CertificateReloaded(_files.CertificateFile);
                }
            }
            catch (CertificateException error)
            {
                _logger.CertificateNotReloaded(_files.CertificateFile, error.Message);
            }

            return _loaded;
        }
    }

    private Loaded Load()
    {
        var content = ReadAll();
        var authorities = _files.TrustedCaFile.Length > 0 ? PemFiles.ReadCertificates(_files.TrustedCaFile) : [];
        var own = LoadPair(_files.CertificateFile, _files.KeyFile, Announce(authorities));
        var outgoing = _files.ClientCertificateFile.Length > 0 ? LoadPair(_files.ClientCertificateFile, _files.ClientKeyFile) : null;
        var revoked = _files.RevocationListFile.Length > 0
            ? PemFiles.Use(_files.RevocationListFile, file => RevocationLists.Parse(File.ReadAllBytes(file)))
            : RevocationLists.Empty;

        foreach (var authority in authorities)
        {
            WarnIfExpired(_files.TrustedCaFile, authority.Subject, authority.NotAfter);
        }

        WarnIfExpired(_files.RevocationListFile, "revocation list", revoked.NextUpdate ?? DateTimeOffset.MaxValue);
        return new Loaded(content, own, outgoing, new CertificateCheck(_files, new(authorities, _files.TrustedCaFile), revoked));
    }

    /// <summary>Names the CAs in the handshake, so that a client with several certificates can choose.</summary>
    private static SslCertificateTrust? Announce(X509Certificate2Collection authorities) =>
        authorities.Sum(authority => authority.SubjectName.RawData.Length + sizeof(ushort)) is > 0 and <= AnnouncedBytesMax
            ? SslCertificateTrust.CreateForX509Collection(authorities, sendTrustInHandshake: true)
            : null;

    private SslStreamCertificateContext LoadPair(string certificateFile, string keyFile, SslCertificateTrust? trust = null)
    {
        var pair = PemFiles.ReadPair(certificateFile, keyFile, trust);

        // An expired certificate does not prevent startup, because the clock may still be wrong shortly after boot.
        WarnIfExpired(certificateFile, pair.TargetCertificate.Subject, pair.TargetCertificate.NotAfter);
        return pair;
    }

    private void WarnIfExpired(string file, string subject, DateTimeOffset expiry)
    {
        if (expiry < DateTimeOffset.UtcNow)
        {
            _logger.CertificateExpired(file, subject, expiry);
        }
    }

    private byte[] ReadAll()
    {
        using var content = new MemoryStream();
        foreach (var file in _files.All)
        {
            content.Write(PemFiles.Use(file, File.ReadAllBytes));
        }

        return content.ToArray();
    }
}

/// <summary>Thrown when a certificate file cannot be used. The message names the file and the reason.</summary>
internal sealed class CertificateException(string message, Exception cause) : Exception(message, cause);
