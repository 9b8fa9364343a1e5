// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using static Raft.Transport.Tests.TestMessages;

namespace Raft.Transport.Tests;

public sealed class TlsTests
{
    private static readonly X509Certificate2 Authority = NewAuthority("peer authority");
    private static readonly X509Certificate2 OtherAuthority = NewAuthority("other authority");

    [Fact]
    public async Task Members_with_certificates_from_the_same_CA_connect()
    {
        await using var one = await TestPeer.StartAsync(Options(One) with { ClientTls = () => Tls(Issue(Authority)) });
        await using var two = await TestPeer.StartAsync(Options(Two), useTls: ListenTls);
        one.SetPeers((Two, [$"https://localhost:{two.Port}"]));
        await one.UntilConnectedAsync(Two);
        one.Transport.Send([Heartbeat(5)]);
        Assert.Equal(5UL, (await two.Inbox.NextAsync()).Context);
    }

    [Fact]
    public async Task Reconnects_with_the_renewed_certificate_after_a_rejection()
    {
        var authority = OtherAuthority;
        await using var one = await TestPeer.StartAsync(Options(One) with { ClientTls = () => Tls(Issue(authority)) });
        await using var two = await TestPeer.StartAsync(Options(Two), useTls: ListenTls);
        one.SetPeers((Two, [$"https://localhost:{two.Port}"]));
        await one.Log.UntilContainsAsync("Connection to peer 2222");
        Assert.False(one.Transport.IsConnected(Two));
        authority = Authority;
        await one.UntilConnectedAsync(Two);
    }

    [Fact]
    public async Task Logs_the_peer_URL_when_a_TLS_connection_reaches_a_plaintext_listener()
    {
        await using var one = await TestPeer.StartAsync(Options(One) with { ClientTls = () => Tls(Issue(Authority)) });
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers((Two, [$"https://localhost:{two.Port}"]));
        await one.Log.UntilContainsAsync($"Connection to peer 2222 (messages) failed; retrying: https://localhost:{two.Port}");
    }

    private static void ListenTls(ListenOptions options) => options.UseHttps(https =>
    {
        https.ServerCertificate = Issue(Authority);
        https.ClientCertificateMode = ClientCertificateMode.RequireCertificate;
        https.ClientCertificateValidation = (certificate, _, _) => IsTrusted(certificate);
    });

    private static SslClientAuthenticationOptions Tls(X509Certificate2 certificate) => new()
    {
        ClientCertificates = [certificate],
        RemoteCertificateValidationCallback = (_, remote, _, _) => remote is X509Certificate2 server && IsTrusted(server),
    };

    private static bool IsTrusted(X509Certificate2 certificate)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.Add(Authority);
        return chain.Build(certificate);
    }

    private static X509Certificate2 NewAuthority(string name)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        return request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(10));
    }

    private static X509Certificate2 Issue(X509Certificate2 authority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=localhost", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName("localhost");
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.Create(
            authority, DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddDays(5), RandomNumberGenerator.GetBytes(8));
        using var withKey = certificate.CopyWithPrivateKey(key);
        return X509CertificateLoader.LoadPkcs12(withKey.Export(X509ContentType.Pfx), null);
    }
}
