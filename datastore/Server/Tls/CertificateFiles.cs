// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Raft.Server.Tls;

/// <summary>
/// Loads certificates from files. Changed files are reloaded, so a renewed certificate or a new revocation list applies to the next
/// connection. If a changed file cannot be used, the previous contents stay in use.
/// </summary>
internal sealed class CertificateFiles
{
    // Extended key usages (RFC 5280, section 4.2.1.12). A certificate without this extension is valid for every use.
    private static readonly Oid ForServers = new("1.3.6.1.5.5.7.3.1");
    private static readonly Oid ForClients = new("1.3.6.1.5.5.7.3.2");

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly TlsFiles _files;
    private readonly ILogger _logger;
    private readonly Lock _reading = new();
    private Loaded _loaded;
    private long _lastCheck;

    /// <exception cref="CertificateException">A file cannot be read or used.</exception>
    public CertificateFiles(TlsFiles files, ILogger logger)
    {
        _files = files;
        _logger = logger;
        _loaded = Load();
        _lastCheck = Environment.TickCount64;
    }

    private sealed record Loaded(
        byte[] Content, SslStreamCertificateContext Certificate, X509Certificate2Collection Authorities, RevocationLists Revoked);

    /// <summary>Creates the TLS options for a listener.</summary>
    public SslServerAuthenticationOptions ForServer(HttpProtocols protocols)
    {
        var current = Current();
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = current.Certificate,
            ClientCertificateRequired = _files.DemandsCertificate,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
                !_files.DemandsCertificate
                || (certificate is X509Certificate2 presented && IsTrusted(presented, chain, current, ForClients) && IsAllowed(presented)),
            ApplicationProtocols = protocols switch
            {
                HttpProtocols.Http1 => [SslApplicationProtocol.Http11],
                HttpProtocols.Http2 => [SslApplicationProtocol.Http2],
                _ => [SslApplicationProtocol.Http2, SslApplicationProtocol.Http11],
            },
        };
    }

    /// <summary>
    /// Creates the TLS options for an outgoing peer connection, using the same certificate and CAs as the listener. As in etcd, the
    /// server's certificate is subject to the same restrictions as a certificate on an incoming peer connection.
    /// </summary>
    public SslClientAuthenticationOptions ForClient()
    {
        var current = Current();
        return new SslClientAuthenticationOptions
        {
            ClientCertificateContext = current.Certificate,
            RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
                certificate is X509Certificate2 presented
                && (errors & SslPolicyErrors.RemoteCertificateNameMismatch) == 0
                && (_files.TrustedCaFile.Length == 0
                    ? errors == SslPolicyErrors.None && !IsRevoked(chain, current)
                    : IsTrusted(presented, chain, current, ForServers))
                && IsAllowed(presented),
        };
    }

    /// <summary>Whether a trusted certificate has one of the permitted names.</summary>
    private bool IsAllowed(X509Certificate2 certificate)
    {
        var isAllowed = _files.Allowed.Permits(certificate);
        if (!isAllowed)
        {
            _logger.CertificateNotAllowed(certificate.Subject, _files.TrustedCaFile);
        }

        return isAllowed;
    }

    private bool IsTrusted(X509Certificate2 certificate, X509Chain? presented, Loaded current, Oid use)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(current.Authorities);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck; // see IsRevoked
        chain.ChainPolicy.ApplicationPolicy.Add(use);
        if (presented is not null)
        {
            chain.ChainPolicy.ExtraStore.AddRange(presented.ChainElements.Select(element => element.Certificate).ToArray());
        }

        return chain.Build(certificate) && !IsRevoked(chain, current);
    }

    /// <summary>Whether any certificate in the chain, including an intermediate CA, has been revoked.</summary>
    private bool IsRevoked(X509Chain? chain, Loaded current)
    {
        var revoked = chain?.ChainElements.Select(element => element.Certificate).FirstOrDefault(current.Revoked.Contains);
        if (revoked is not null)
        {
            _logger.CertificateRevoked(revoked.Subject, revoked.SerialNumber, _files.RevocationListFile);
        }

        return revoked is not null;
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
        var certificates = Use(_files.CertificateFile, ReadCertificates);
        var leaf = Use(_files.KeyFile, key => X509Certificate2.CreateFromPemFile(_files.CertificateFile, key));
        var authorities = _files.TrustedCaFile.Length > 0 ? Use(_files.TrustedCaFile, ReadCertificates) : [];
        var revoked = _files.RevocationListFile.Length > 0
            ? Use(_files.RevocationListFile, file => RevocationLists.Parse(File.ReadAllBytes(file)))
            : RevocationLists.Empty;

        // An expired certificate does not prevent startup, because the clock may still be wrong shortly after boot.
        WarnIfExpired(_files.CertificateFile, leaf.Subject, leaf.NotAfter);
        foreach (var authority in authorities)
        {
            WarnIfExpired(_files.TrustedCaFile, authority.Subject, authority.NotAfter);
        }

        WarnIfExpired(_files.RevocationListFile, "revocation list", revoked.NextUpdate ?? DateTimeOffset.MaxValue);
        certificates.RemoveAt(0);
        return new Loaded(content, SslStreamCertificateContext.Create(leaf, certificates, offline: true), authorities, revoked);
    }

    /// <summary>
    /// Reads the certificates in a PEM file. Throws if there are none, because .NET would fall back to the system trust store if the CA
    /// list were empty.
    /// </summary>
    private static X509Certificate2Collection ReadCertificates(string file)
    {
        var certificates = new X509Certificate2Collection();
        certificates.ImportFromPemFile(file);
        return certificates.Count > 0 ? certificates : throw new CryptographicException("the file contains no certificate in PEM format");
    }

    private static T Use<T>(string file, Func<string, T> read)
    {
        try
        {
            return read(file);
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException or IOException or UnauthorizedAccessException)
        {
            throw new CertificateException($"cannot use '{file}': {error.Message}", error);
        }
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
            content.Write(Use(file, File.ReadAllBytes));
        }

        return content.ToArray();
    }
}

/// <summary>Thrown when a certificate file cannot be used. The message names the file and the reason.</summary>
internal sealed class CertificateException(string message, Exception cause) : Exception(message, cause);
