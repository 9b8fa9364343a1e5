// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Server.Settings;

namespace Raft.Server.Connections.Tls;

/// <summary>Implements <c>--auto-tls</c> and <c>--peer-auto-tls</c>, with the same file names as etcd.</summary>
internal static class SelfSignedCertificate
{
    /// <summary>Returns the files with a generated certificate, if one is requested and needed. Keeps an existing, valid one.</summary>
    public static TlsFiles Provide(TlsFiles files, string directory, IReadOnlyList<Uri> urls, int years)
    {
        if (files.IsEnabled || !files.IsAutomatic || urls.All(url => url.Scheme != "https"))
            return files;
        files = files with
        {
            CertificateFile = Path.Combine(directory, "cert.pem"),
            KeyFile = Path.Combine(directory, "key.pem"),
            IsGenerated = true,
        };
        if (IsValid(files))
            return files;

        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("O=Raft", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        foreach (var host in urls.Select(url => url.IdnHost).Where(host => host.Length > 0).Union(["localhost", "127.0.0.1"]))
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddYears(years));
        Storage.DataDirectory.RestrictNewFiles();
        Directory.CreateDirectory(directory);
        File.WriteAllText(files.KeyFile, key.ExportPkcs8PrivateKeyPem() + "\n");
        File.WriteAllText(files.CertificateFile, certificate.ExportCertificatePem() + "\n");
        return files;
    }

    private static bool IsValid(TlsFiles files)
    {
        try
        {
            using var certificate = X509Certificate2.CreateFromPemFile(files.CertificateFile, files.KeyFile);
            return certificate.NotAfter > DateTime.Now;
        }
        catch (Exception error) when (error is IOException or CryptographicException or ArgumentException)
        {
            return false;
        }
    }
}
