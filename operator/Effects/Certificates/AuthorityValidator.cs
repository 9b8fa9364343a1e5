// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;

namespace Raft.Operator.Effects.Certificates;

/// <summary>
/// Validates a user-provided CA before it is adopted. Adopting an unusable CA would break the cluster, and deleting that cluster would then
/// also delete the user's private key.
/// </summary>
internal static class AuthorityValidator
{
    /// <summary>
    /// Returns the reason the Secret cannot be used for signing, or null if it is usable. An empty Secret is valid, because the operator
    /// generates a new CA and stores it there.
    /// </summary>
    public static string? FindProblem(V1Secret secret)
    {
        if (secret.Data is not { Count: > 0 } data)
            return null;
        if (SecretReader.Certificates(secret, "tls.crt") is not [var certificate, ..] || !IsRootAuthority(certificate))
            return "tls.crt must contain a valid, self-signed CA certificate";
        if (!SecretReader.Certificates(secret, "ca.crt").Select(SecretReader.Digest).Contains(SecretReader.Digest(certificate)))
            return "ca.crt must include the certificate in tls.crt";
        return data.TryGetValue("tls.key", out var key) && CanSign(certificate, Encoding.UTF8.GetString(key))
            ? null
            : "tls.key must contain the certificate's unencrypted RSA or ECDSA key";
    }

    private static bool IsRootAuthority(X509Certificate2 certificate)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(certificate);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        return chain.Build(certificate)
            && certificate.Extensions.OfType<X509BasicConstraintsExtension>().Any(constraints => constraints.CertificateAuthority)
            && certificate.Extensions.OfType<X509KeyUsageExtension>().All(usage => usage.KeyUsages.HasFlag(X509KeyUsageFlags.KeyCertSign));
    }

    private static bool CanSign(X509Certificate2 certificate, string key)
    {
        try
        {
            CertificateFactory.CreateLeaf(new(certificate.ExportCertificatePem(), key), "test", [], certificate.NotBefore, TimeSpan.Zero);
            return true;
        }
        catch (Exception error) when (error is CryptographicException or ArgumentException)
        {
            return false;
        }
    }
}
