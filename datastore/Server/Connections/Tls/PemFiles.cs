// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Client.Connections;

namespace Raft.Server.Connections.Tls;

/// <summary>Reads certificates and keys. Each method throws a <see cref="CertificateException"/> if it cannot use a file.</summary>
internal static class PemFiles
{
    /// <summary>Throws if the file has no certificate, because .NET would fall back to the system trust store.</summary>
    public static X509Certificate2Collection ReadCertificates(string file, ILogger logger)
    {
        var certificates = Use(file, static file => PemCertificates.Read(file) switch
        {
            { All.Count: 0 } none => throw new CryptographicException(none.Annotate("the file contains no certificate in PEM format")),
            var found => found,
        });
        if (certificates.Damage is { } damage)
            logger.CertificateSkipped(file, damage);
        return certificates.All;
    }

    public static SslStreamCertificateContext ReadPair(string certificateFile, string keyFile, ILogger logger)
    {
        var certificates = ReadCertificates(certificateFile, logger);
        var leaf = Use(keyFile, key => certificates[0].GetKeyAlgorithm() switch
        {
            "1.3.101.112" or "1.3.101.113" =>
                throw new CryptographicException("Ed25519 and Ed448 keys are not supported; use ECDSA or RSA"),
            _ when File.ReadLines(key).Any(line => line.Trim() is "-----BEGIN ENCRYPTED PRIVATE KEY-----" or "Proc-Type: 4,ENCRYPTED") =>
                throw new CryptographicException("the key is encrypted; decrypt it with: openssl pkey -in FILE -out NEW-FILE"),
            _ => PemText.ReadPair(certificateFile, key),
        });

        certificates.RemoveAt(0);
        return Use(certificateFile, _ => SslStreamCertificateContext.Create(leaf, certificates, offline: true));
    }

    /// <remarks>The libraries do not document all errors that a file can cause, and none of them may stop a running member.</remarks>
    public static T Use<T>(string file, Func<string, T> read)
    {
        try
        {
            return read(file);
        }
        catch (Exception error) when (error is not CertificateException)
        {
            throw new CertificateException($"cannot use '{file}': {error.Message}", error);
        }
    }
}
