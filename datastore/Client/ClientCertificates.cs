// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;

namespace Raft.Client;

/// <summary>The PEM files of a client.</summary>
/// <param name="AuthorityFile">Null selects the system's root certificates.</param>
/// <param name="CertificateFile">Null for a client without a certificate.</param>
/// <param name="KeyFile">Null if the key is in the certificate's file.</param>
public sealed record ClientCertificates(string? AuthorityFile = null, string? CertificateFile = null, string? KeyFile = null)
{
    /// <summary>Selects those files of a mounted Secret that exist now.</summary>
    public static ClientCertificates In(string? directory)
    {
        return new(Find("ca.crt"), Find("tls.crt"), Find("tls.key"));

        string? Find(string name) => directory is not null && Path.Combine(directory, name) is var path && File.Exists(path) ? path : null;
    }

    /// <exception cref="IOException">A file cannot be read.</exception>
    /// <exception cref="CryptographicException">A file has the wrong content.</exception>
    public SslClientAuthenticationOptions Read()
    {
        var options = new SslClientAuthenticationOptions { CertificateChainPolicy = TrustedAuthorities.CreateSystemPolicy() };
        if (AuthorityFile is not null)
        {
            var trusted = ReadAll(AuthorityFile);
            new TrustedAuthorities(trusted.All, trusted.Annotate(Path.GetFileName(AuthorityFile))).ApplyTo(options);
        }

        if (CertificateFile is not null)
            options.ClientCertificateContext = SslStreamCertificateContext.Create(ReadPair(), ReadAll(CertificateFile).All, offline: true);
        return options;
    }

    private static PemCertificates ReadAll(string file)
    {
        var certificates = PemCertificates.Read(file);
        return certificates.All.Count > 0
            ? certificates
            : throw new CryptographicException(certificates.Annotate($"{file} contains no PEM certificate"));
    }

    private X509Certificate2 ReadPair()
    {
        try
        {
            return PemText.ReadPair(CertificateFile!, KeyFile);
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            throw new CryptographicException($"{KeyFile ?? CertificateFile} has no key for a certificate in {CertificateFile}");
        }
    }
}
