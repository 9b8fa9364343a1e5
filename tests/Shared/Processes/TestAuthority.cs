// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Raft.Processes;

public sealed class TestAuthority : IDisposable
{
    public const string ServerUsage = "1.3.6.1.5.5.7.3.1";
    public const string ClientUsage = "1.3.6.1.5.5.7.3.2";

    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly TimeSpan _validity;

    /// <param name="validity">For how long before and after their creation the issued certificates are valid. Defaults to an hour.</param>
    public TestAuthority(string name, TestAuthority? issuer = null, TimeSpan? validity = null)
    {
        _validity = validity ?? TimeSpan.FromHours(1);
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        Certificate = issuer is null
            ? request.CreateSelfSigned(DateTimeOffset.UtcNow - (24 * _validity), DateTimeOffset.UtcNow + (24 * _validity))
            : request.Create(issuer.Certificate, issuer.Certificate.NotBefore, issuer.Certificate.NotAfter, [1]).CopyWithPrivateKey(_key);
    }

    public X509Certificate2 Certificate { get; }

    /// <summary>Writes NAME.crt and NAME.key for localhost. Existing files are replaced atomically.</summary>
    /// <param name="folder">The output directory.</param>
    /// <param name="name">The common name of the certificate.</param>
    /// <param name="usages">The extended key usages. Defaults to both server and client authentication.</param>
    public void Issue(string folder, string name, params string[] usages) =>
        Issue(folder, name, $"CN={name}", usages.Length == 0 ? [ServerUsage, ClientUsage] : usages, []);

    /// <summary>Writes a server and client certificate that is also valid for the given host names or addresses.</summary>
    public void IssueFor(string folder, string name, params string[] hostNames) =>
        Issue(folder, name, $"CN={name}", [ServerUsage, ClientUsage], hostNames);

    /// <summary>Writes a client certificate without a common name, which therefore names no user.</summary>
    public void IssueAnonymous(string folder, string name) => Issue(folder, name, $"O={name}", [ClientUsage], []);

    /// <summary>Returns another certificate of this root CA, with the same name and key.</summary>
    public string RenewAsPem()
    {
        var request = new CertificateRequest(Certificate.SubjectName, _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using var renewed = request.CreateSelfSigned(Certificate.NotBefore, Certificate.NotAfter.AddDays(1));
        return renewed.ExportCertificatePem();
    }

    public void Dispose()
    {
        Certificate.Dispose();
        _key.Dispose();
    }

    private void Issue(string folder, string name, string subject, string[] usages, string[] hostNames)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject, key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        foreach (var host in hostNames.Prepend("localhost"))
        {
            if (IPAddress.TryParse(host, out var address))
                names.AddIpAddress(address);
            else
                names.AddDnsName(host);
        }

        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([.. usages.Select(usage => new Oid(usage))], false));
        using var certificate = request.Create(
            Certificate, DateTimeOffset.UtcNow - _validity, DateTimeOffset.UtcNow + _validity, RandomNumberGenerator.GetBytes(8));
        Replace(Path.Combine(folder, name + ".crt"), certificate.ExportCertificatePem());
        Replace(Path.Combine(folder, name + ".key"), key.ExportPkcs8PrivateKeyPem());
    }

    private static void Replace(string path, string text)
    {
        File.WriteAllText(path + ".new", text);
        File.Move(path + ".new", path, overwrite: true);
    }
}
