// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Effects.Members;

namespace Raft.OperatorComponents.Tests;

public sealed class CertificateTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_certificate_validates_only_against_its_issuing_CA()
    {
        var authority = CertificateFactory.CreateAuthority("one", Now, TimeSpan.FromDays(100));
        var other = CertificateFactory.CreateAuthority("two", Now, TimeSpan.FromDays(100));
        var leaf = CertificateFactory.CreateLeaf(authority, "leaf", ["*.store-peers.space.svc", "127.0.0.1"], Now, TimeSpan.FromDays(10));
        Assert.True(IsTrusted(leaf, authority));
        Assert.False(IsTrusted(leaf, other));
    }

    [Fact]
    public void A_certificate_does_not_outlive_its_CA()
    {
        var authority = CertificateFactory.CreateAuthority("one", Now, TimeSpan.FromDays(5));
        using var leaf = X509Certificate2.CreateFromPem(
            CertificateFactory.CreateLeaf(authority, "leaf", [], Now, TimeSpan.FromDays(90)).CertificatePem);
        Assert.True(leaf.NotAfter.ToUniversalTime() <= Now.UtcDateTime + TimeSpan.FromDays(5));
    }

    [Fact]
    public void A_damaged_block_after_a_certificate_does_not_hide_it()
    {
        var authority = CertificateFactory.CreateAuthority("one", Now, TimeSpan.FromDays(100));
        var content = Encoding.UTF8.GetBytes($"{authority.CertificatePem}\n-----BEGIN CERTIFICATE-----\nMIIB\n");
        var secret = new V1Secret { Metadata = new() { Name = "own" }, Data = new Dictionary<string, byte[]> { ["tls.crt"] = content } };

        Assert.NotNull(SecretReader.Read(secret).Certificate);
    }

    [Fact]
    public void Invalid_certificates_in_a_secret_count_as_missing()
    {
        var authority = CertificateFactory.CreateAuthority("one", Now, TimeSpan.FromDays(100));
        var secret = new V1Secret
        {
            Metadata = new V1ObjectMeta { Name = "store-ca" },
            Data = new Dictionary<string, byte[]>
            {
                ["tls.crt"] = Encoding.UTF8.GetBytes(authority.CertificatePem),
                ["ca.crt"] = Encoding.UTF8.GetBytes(authority.CertificatePem),
                ["next.crt"] = [1, 2, 3],
            },
        };
        var view = SecretReader.Read(secret);
        Assert.Equal(Now + TimeSpan.FromDays(100), view.Certificate!.NotAfter);
        Assert.Equal([view.Certificate.Digest], view.Trusted);
        Assert.Null(view.NextAuthority);
    }

    [Fact]
    public void Loads_intermediate_certificates_from_a_secret()
    {
        var root = CertificateFactory.CreateAuthority("root", Now, TimeSpan.FromDays(100));
        var intermediate = Intermediate(root);
        var leaf = CertificateFactory.CreateLeaf(intermediate, "leaf", [], Now, TimeSpan.FromDays(10));
        var data = new Dictionary<string, byte[]>
        {
            ["tls.crt"] = Encoding.UTF8.GetBytes($"{leaf.CertificatePem}\n{intermediate.CertificatePem}"),
            ["tls.key"] = Encoding.UTF8.GetBytes(leaf.KeyPem),
            ["ca.crt"] = Encoding.UTF8.GetBytes(root.CertificatePem),
        };

        var credentials = TlsCredentials.Parse(data)!;

        Assert.Equal("CN=intermediate", Assert.Single(credentials.Certificate!.IntermediateCertificates).Subject);
    }

    private static CertificateFactory.Pair Intermediate(CertificateFactory.Pair root)
    {
        using var issuer = X509Certificate2.CreateFromPem(root.CertificatePem, root.KeyPem);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=intermediate", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        using var certificate = request.Create(issuer, issuer.NotBefore, issuer.NotAfter, [1]);
        return new CertificateFactory.Pair(certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    private static bool IsTrusted(CertificateFactory.Pair leaf, CertificateFactory.Pair authority)
    {
        using var certificate = X509Certificate2.CreateFromPem(leaf.CertificatePem);
        using var root = X509Certificate2.CreateFromPem(authority.CertificatePem);
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.VerificationTime = Now.UtcDateTime + TimeSpan.FromHours(1);
        chain.ChainPolicy.CustomTrustStore.Add(root);
        return chain.Build(certificate);
    }
}
