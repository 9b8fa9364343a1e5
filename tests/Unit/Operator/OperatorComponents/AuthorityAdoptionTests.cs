// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Certificates;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.OperatorComponents.Tests;

/// <summary>Tests the adoption of user-created CAs.</summary>
public sealed class AuthorityAdoptionTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UtcNow;
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    [Fact]
    public void Signs_with_an_adopted_RSA_key()
    {
        using var key = RSA.Create(2048);
        var request = new CertificateRequest("CN=company", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        using var root = request.CreateSelfSigned(Now - Lifetime, Now + Lifetime);
        var authority = new CertificateFactory.Pair(root.ExportCertificatePem(), key.ExportRSAPrivateKeyPem());
        Assert.IsType<Step.AdoptObject>(Plan(authority));

        using var leaf = X509Certificate2.CreateFromPem(CertificateFactory.CreateLeaf(authority, "db", [], Now, Lifetime).CertificatePem);

        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(root);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        Assert.True(chain.Build(leaf));
    }

    [Fact]
    public void Does_not_adopt_an_unusable_CA()
    {
        var authority = CertificateFactory.CreateAuthority("company", Now, Lifetime);
        var leaf = CertificateFactory.CreateLeaf(authority, "db", [], Now, Lifetime);
        Assert.IsType<Step.AdoptObject>(Plan(authority));

        AssertRejected("ca.crt", Plan(authority, trusted: ""));
        AssertRejected("tls.key", Plan(authority with { KeyPem = leaf.KeyPem }));
        AssertRejected("tls.crt", Plan(leaf));
        AssertRejected("tls.crt", Plan(CertificateFactory.CreateAuthority("expired", Now - 2 * Lifetime, Lifetime)));

        static void AssertRejected(string entry, Step step) =>
            Assert.Contains($"cannot be adopted: {entry}", Assert.IsType<Step.Wait>(step).Reason, StringComparison.Ordinal);
    }

    private static Step Plan(CertificateFactory.Pair authority, string? trusted = null)
    {
        var secret = new V1Secret
        {
            Metadata = new() { Name = "db-ca" },
            Data = new Dictionary<string, byte[]>
            {
                ["tls.crt"] = Encoding.UTF8.GetBytes(authority.CertificatePem),
                ["tls.key"] = Encoding.UTF8.GetBytes(authority.KeyPem),
                ["ca.crt"] = Encoding.UTF8.GetBytes(trusted ?? authority.CertificatePem),
            },
        };
        secret.SetAnnotation(Labels.AdoptBy, "db");
        var cluster = new RaftCluster { Metadata = new() { Name = "db", NamespaceProperty = "space", Uid = "1" }, Spec = { Version = "1" } };
        return Planner.Plan(new DesiredState(cluster), new ClusterObservation { Secrets = [SecretReader.Read(secret)] }, Now).Step;
    }
}
