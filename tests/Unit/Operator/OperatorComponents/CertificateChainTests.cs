// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Planning.Observation;

namespace Raft.OperatorComponents.Tests;

/// <summary>Reads Secrets as cert-manager writes them: the root in ca.crt, and the rest of the chain in tls.crt.</summary>
public sealed class CertificateChainTests
{
    private static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(90, 60, 30, 30)]
    [InlineData(90, 20, 30, 20)]
    [InlineData(10, 60, 30, 10)]
    public void The_first_expiry_in_the_chain_counts(int rootDays, int issuerDays, int leafDays, int expected)
    {
        var root = Issue("root", rootDays);
        var issuer = Issue("issuer", issuerDays, root);
        Assert.Equal(Start.AddDays(expected), Read([Issue("leaf", leafDays, issuer), issuer], [root]).ExpiresAt);
    }

    [Fact]
    public void An_expired_copy_of_a_CA_and_a_CA_that_signs_nothing_do_not_count()
    {
        var root = Issue("root", 90);
        Pair[] trusted = [Issue("root", 1, key: root.Key), Issue("root", 2), Issue("other", 3), root];
        Assert.Equal(Start.AddDays(30), Read([Issue("leaf", 30, root)], trusted).ExpiresAt);
    }

    [Fact]
    public void A_root_trusts_the_certificates_of_all_its_intermediate_CAs_but_not_those_of_its_namesake()
    {
        var (root, namesake) = (Issue("root", 90), Issue("root", 90));
        var (peers, clients) = (Issue("peers", 90, root), Issue("clients", 90, root));
        var client = Read([Issue("client", 30, clients), clients], [root]);

        Assert.Equal([true, false, false], new[] { root, peers, namesake }.Select(trusted => Read([], [trusted]).Trusts(client)));
    }

    private static SecretView Read(Pair[] chain, Pair[] trusted) => SecretReader.Read(new V1Secret
    {
        Metadata = new() { Name = "secret" },
        Data = new Dictionary<string, byte[]> { ["tls.crt"] = Encode(chain), ["ca.crt"] = Encode(trusted) },
    });

    private static byte[] Encode(Pair[] pairs) =>
        Encoding.ASCII.GetBytes(string.Join('\n', pairs.Select(pair => pair.Certificate.ExportCertificatePem())));

    private static Pair Issue(string name, int days, Pair? issuer = null, ECDsa? key = null)
    {
        key ??= ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        if (issuer is not null)
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(issuer.Certificate, true, false));
        var signer = X509SignatureGenerator.CreateForECDsa(issuer?.Key ?? key);
        byte[] serial = [1, .. RandomNumberGenerator.GetBytes(8)];
        return new(request.Create(issuer?.Certificate.SubjectName ?? request.SubjectName, signer, Start, Start.AddDays(days), serial), key);
    }

    private sealed record Pair(X509Certificate2 Certificate, ECDsa Key);
}
