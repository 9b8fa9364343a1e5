// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Raft.Client.Connections;
using Raft.Server.Settings;

namespace Raft.Server.Connections.Tls;

/// <param name="Name">The common name, or null if the caller has presented no certificate.</param>
/// <param name="WasAccepted">Whether the connection was open when the certificate was revoked, or its CA was removed.</param>
internal sealed record RefusedCertificate(EndPoint? Address, string? Name, string Reason, bool WasAccepted);

/// <summary>
/// Loads certificates from files. Changed files are reloaded, so a renewed certificate applies to the next connection. The certificates,
/// the CAs and the revocation list are reloaded separately, so that one unusable file holds back no other.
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
    private readonly ReloadedFiles<X509Certificate2Collection> _authorities;
    private readonly ReloadedFiles<SslStreamCertificateContext> _own;
    private readonly ReloadedFiles<SslStreamCertificateContext?> _outgoing;
    private readonly ReloadedFiles<RevocationLists> _revoked;
    private readonly OpenConnections _connections = new();

    private Loaded _loaded;
    private long _lastCheck;
    private int _version;

    /// <exception cref="CertificateException">A file cannot be read or used.</exception>
    public CertificateFiles(TlsFiles files, ILogger logger, TlsPolicy? policy = null)
    {
        policy ??= new();
        (_protocols, _ciphers, _refusals) = (policy.Protocols, policy.CreateCipherPolicy(), new RefusalLog(logger));
        (_files, _logger) = (files, logger);
        _authorities = new([files.TrustedCaFile], LoadAuthorities, logger);
        _own = new([files.CertificateFile, files.KeyFile], () => LoadPair(files.CertificateFile, files.KeyFile), logger);
        _outgoing = new(
            [files.ClientCertificateFile, files.ClientKeyFile],
            () => files.ClientCertificateFile.Length > 0 ? LoadPair(files.ClientCertificateFile, files.ClientKeyFile) : null, logger);
        _revoked = new([files.RevocationListFile], LoadRevocations, logger);
        _loaded = Combine();
        _lastCheck = Environment.TickCount64;
    }

    private sealed record Loaded(
        SslStreamCertificateContext Certificate, SslStreamCertificateContext? ClientCertificate, CertificateCheck Check);

    /// <summary>Hears of each caller whose certificate is refused.</summary>
    public Action<RefusedCertificate>? Refused { get; set; }

    public bool CanRevoke => _files.RevocationListFile.Length > 0;

    private bool ChecksOpenConnections => CanRevoke || (_files.ClosesUntrusted && _files.TrustedCaFile.Length > 0);

    /// <summary>Returns a number that grows whenever changed files have been loaded.</summary>
    public int GetVersion()
    {
        lock (_reading)
        {
            ReloadIfDue();
            return _version;
        }
    }

    /// <summary>Creates the TLS options for a listener.</summary>
    public SslServerAuthenticationOptions ForServer(HttpProtocols protocols, ConnectionContext? connection = null)
    {
        var current = Current();
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = current.Certificate,
            ClientCertificateRequired = _files.DemandsCertificate,
            CertificateChainPolicy = TrustedAuthorities.CreateEmptyPolicy(),
            RemoteCertificateValidationCallback = (stream, certificate, presented, _) =>
                AcceptsCaller(current.Check, (SslStream)stream, certificate as X509Certificate2, presented, connection),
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
            RemoteCertificateValidationCallback = (stream, certificate, presented, errors) =>
                AcceptsPeer(current.Check, (SslStream)stream, certificate as X509Certificate2, presented, errors),
            AllowTlsResume = false,
            EnabledSslProtocols = _protocols,
            CipherSuitesPolicy = _ciphers,
        };
    }

    /// <inheritdoc cref="OpenConnections.CloseRefused"/>
    public void CloseRefused()
    {
        if (ChecksOpenConnections)
            _connections.CloseRefused(Current().Check);
    }

    private bool AcceptsCaller(
        CertificateCheck check, SslStream stream, X509Certificate2? certificate, X509Chain? presented, ConnectionContext? connection)
    {
        List<ChainLink> chain = [];
        var refusal = check.CheckClient(certificate, presented, chain);
        if (refusal is null && (chain.Count == 0 || !ChecksOpenConnections))
            return true;

        var (subject, name) = (certificate?.Subject, certificate?.GetNameInfo(X509NameType.SimpleName, forIssuer: false));
        if (refusal is not null)
        {
            Report(refusal, wasAccepted: false);
            return false;
        }

        _connections.Add(stream, new(chain, Close)
        {
            Redirect = () => connection?.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose(),
        });
        return true;

        void Close(string reason)
        {
            connection?.Features.Get<IConnectionLifetimeFeature>()?.Abort(); // a graceful close would serve further calls
            Report(reason, wasAccepted: true);
        }

        void Report(string reason, bool wasAccepted)
        {
            _refusals.Add(subject, reason, connection?.RemoteEndPoint?.ToString());
            Refused?.Invoke(new(connection?.RemoteEndPoint, name, reason, wasAccepted));
        }
    }

    private bool AcceptsPeer(
        CertificateCheck check, SslStream stream, X509Certificate2? certificate, X509Chain? presented, SslPolicyErrors errors)
    {
        var (chain, subject, host) = (new List<ChainLink>(), certificate?.Subject, stream.TargetHostName);
        if (check.CheckServer(certificate, presented, host, errors, chain) is { } refusal)
        {
            _refusals.Add(subject, refusal, host);
            return false;
        }

        if (CanRevoke)
            _connections.Add(stream, new(chain, Close));
        return true;

        void Close(string reason)
        {
            stream.Dispose();
            _refusals.Add(subject, reason, host);
        }
    }

    private Loaded Current()
    {
        lock (_reading)
        {
            ReloadIfDue();
            return _loaded;
        }
    }

    private void ReloadIfDue()
    {
        if (Environment.TickCount64 - _lastCheck < CheckInterval.TotalMilliseconds)
            return;

        _lastCheck = Environment.TickCount64;
        if (!(_authorities.Reload() | _own.Reload() | _outgoing.Reload() | _revoked.Reload()))
            return;

        try
        {
            _loaded = PemFiles.Use(_files.CertificateFile, _ => Combine());
            _version++;
        }
        catch (CertificateException error)
        {
            _logger.CertificateNotReloaded(_files.CertificateFile, error.Message);
        }
    }

    private Loaded Combine()
    {
        var (own, authorities) = (_own.Value, _authorities.Value);
        return new(
            SslStreamCertificateContext.Create(
                own.TargetCertificate, [.. own.IntermediateCertificates], offline: true, Announce(authorities)),
            _outgoing.Value,
            new CertificateCheck(_files, authorities, _revoked.Value));
    }

    private X509Certificate2Collection LoadAuthorities()
    {
        var authorities = _files.TrustedCaFile.Length > 0 ? PemFiles.ReadCertificates(_files.TrustedCaFile, _logger) : [];
        foreach (var authority in authorities)
            WarnIfExpired(_files.TrustedCaFile, authority.Subject, authority.NotAfter);
        return authorities;
    }

    private RevocationLists LoadRevocations()
    {
        var revoked = _files.RevocationListFile.Length > 0
            ? PemFiles.Use(_files.RevocationListFile, static file => RevocationLists.Parse(File.ReadAllBytes(file)))
            : RevocationLists.Empty;
        WarnIfExpired(_files.RevocationListFile, "revocation list", revoked.NextUpdate ?? DateTimeOffset.MaxValue);
        return revoked;
    }

    /// <summary>Names the CAs in the handshake, so that a client with several certificates can choose.</summary>
    private static SslCertificateTrust? Announce(X509Certificate2Collection authorities) =>
        authorities.Sum(authority => authority.SubjectName.RawData.Length + sizeof(ushort)) is > 0 and <= AnnouncedBytesMax
            ? SslCertificateTrust.CreateForX509Collection(authorities, sendTrustInHandshake: true)
            : null;

    private SslStreamCertificateContext LoadPair(string certificateFile, string keyFile)
    {
        var pair = PemFiles.ReadPair(certificateFile, keyFile, _logger);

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
}

/// <summary>Thrown when a certificate file cannot be used. The message names the file and the reason.</summary>
internal sealed class CertificateException(string message, Exception cause) : Exception(message, cause);
