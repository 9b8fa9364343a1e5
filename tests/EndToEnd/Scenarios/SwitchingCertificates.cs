// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using k8s;
using k8s.Models;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Follows both procedures in docs/how-to/enable-tls.md. The test writes the Secrets as cert-manager's CA issuer does.</summary>
public sealed class SwitchingCertificates(EndToEndEnvironment environment) : IAsyncLifetime
{
    private const string Namespace = EndToEndEnvironment.Namespace;

    private readonly RaftClusterUnderTest _cluster = new(environment, "switched");

    private ICoreV1Operations Api => environment.Kubernetes.Client.CoreV1;

    public async ValueTask InitializeAsync() => await _cluster.CreateAsync(3);

    public async ValueTask DisposeAsync()
    {
        await _cluster.DeleteAsync();
        await _cluster.KubectlAsync("delete", "secrets", "--selector=test=switched");
    }

    [Fact]
    public async Task Secrets_from_other_CAs_stall_until_the_cluster_is_parked_and_those_from_its_own_need_no_pause()
    {
        await _cluster.PluginAsync("put", "key", "value");
        await IssueAsync("other", CreateAuthority(), CreateAuthority());
        await IssueAsync("same", await ReadAuthorityAsync("switched-ca"), await ReadAuthorityAsync("switched-ca-peers"));

        var outcome = await _cluster.UnderLoadAsync("refuse other CAs, then switch with the same ones", async _ =>
        {
            await RequestAsync("other");
            await VolumeMoves.WaitForAsync(_cluster, "Stalled", stalled => (string?)stalled["reason"] == "SecretsNotTrusted");
            await _cluster.KubectlAsync("delete", "pod", "switched-1");
            await Until.NoProblemAsync("the pod rejoins", TimeSpan.FromMinutes(3), stop => _cluster.Membership.GetProblemAsync(3, stop));
            await WaitUntilTrueAsync("Available");
            await RequestAsync("same");
        }, () => VolumeMoves.WaitUntilMovedAsync(_cluster, 3));
        outcome.LostNothing();
        await AssertMountedAsync("same");

        await _cluster.PatchAsync("""{"hibernated": true}""");
        await WaitUntilTrueAsync("Hibernated");
        await RequestAsync("other");
        await _cluster.PatchAsync("""{"hibernated": false}""");
        await WaitUntilTrueAsync("Ready");

        await AssertMountedAsync("other");
        Assert.Contains("value", await _cluster.PluginAsync("get", "key"));
    }

    private static X509Certificate2 CreateAuthority()
    {
        var request = new CertificateRequest("CN=authority", ECDsa.Create(ECCurve.NamedCurves.nistP256), HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(X509BasicConstraintsExtension.CreateForCertificateAuthority());
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, critical: false));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(2));
    }

    private async Task<X509Certificate2> ReadAuthorityAsync(string secret)
    {
        var data = (await Api.ReadNamespacedSecretAsync(secret, Namespace)).Data;
        return X509Certificate2.CreateFromPem(Encoding.ASCII.GetString(data["tls.crt"]), Encoding.ASCII.GetString(data["tls.key"]));
    }

    private async Task IssueAsync(string set, X509Certificate2 clients, X509Certificate2 peers)
    {
        foreach (var (use, authority) in new[] { ("server", clients), ("peer", peers), ("client", clients) })
        {
            using var key = RSA.Create(2048);
            var request = new CertificateRequest(
                $"CN=switched-{use}-tls.{Namespace}", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
            var names = new SubjectAlternativeNameBuilder();
            names.AddDnsName(use == "client" ? "client" : $"*.switched-peers.{Namespace}.svc");
            request.CertificateExtensions.Add(names.Build());
            request.CertificateExtensions.Add(X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, true, false));
            using var certificate = request.Create(
                authority.SubjectName, X509SignatureGenerator.CreateForECDsa(authority.GetECDsaPrivateKey()!), authority.NotBefore,
                DateTimeOffset.UtcNow.AddDays(1), [1, .. RandomNumberGenerator.GetBytes(8)]);
            var secret = new V1Secret
            {
                Metadata = new() { Name = $"{set}-{use}", Labels = new Dictionary<string, string> { ["test"] = "switched" } },
                StringData = new Dictionary<string, string>
                {
                    ["tls.crt"] = certificate.ExportCertificatePem(),
                    ["tls.key"] = key.ExportPkcs8PrivateKeyPem(),
                    ["ca.crt"] = authority.ExportCertificatePem(),
                },
            };
            await Api.CreateNamespacedSecretAsync(secret, Namespace);
        }
    }

    /// <summary>Changes the spec as the chart does.</summary>
    private Task RequestAsync(string set) => _cluster.PatchAsync($$"""
        {
          "tls": {"serverSecretName": "{{set}}-server", "peerSecretName": "{{set}}-peer", "operatorSecretName": "{{set}}-client"},
          "serverOptions": {"extraFlags": {"peer-cert-allowed-cn": "switched-peer-tls.{{Namespace}}"} }
        }
        """);

    private Task WaitUntilTrueAsync(string type) =>
        VolumeMoves.WaitForAsync(_cluster, type, condition => (string?)condition["status"] == "True");

    private async Task AssertMountedAsync(string set) => Assert.All(
        await _cluster.Membership.PodsAsync(), pod => Assert.Contains(pod.Spec.Volumes, one => one.Secret?.SecretName == $"{set}-peer"));
}
