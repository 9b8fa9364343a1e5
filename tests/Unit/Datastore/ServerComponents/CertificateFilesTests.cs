// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Processes;
using Raft.Server;
using Raft.Server.Connections.Tls;
using Raft.Server.Settings;

namespace Raft.ServerComponents.Tests;

/// <summary>
/// Verifies which certificate files the server accepts at startup and on reload, and which callers it trusts as a result.
/// </summary>
public sealed class CertificateFilesTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");
    private readonly TestAuthority _authority = new("authority");
    private readonly TestAuthority _other = new("other authority");

    public CertificateFilesTests()
    {
        File.WriteAllText(GetPath("ca.crt"), _authority.Certificate.ExportCertificatePem());
        _authority.Issue(_folder.FullName, "server");
        _authority.Issue(_folder.FullName, "alice");
        _authority.Issue(_folder.FullName, "bob");
        _other.Issue(_folder.FullName, "stranger");
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private TlsFiles Files => new(GetPath("server.crt"), GetPath("server.key"), GetPath("ca.crt"), RequireClientCertificate: true);

    public void Dispose()
    {
        _authority.Dispose();
        _other.Dispose();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("ca.crt", "")]
    [InlineData("ca.crt", "no certificate")]
    [InlineData("ca.crt", "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n")]
    [InlineData("ca.crt", "server.key")]
    [InlineData("server.crt", "")]
    [InlineData("server.crt", "server.key")]
    [InlineData("server.key", "")]
    [InlineData("server.key", "alice.key")]
    [InlineData("server.key", "server.crt")]
    [InlineData("revoked.crl", "")]
    [InlineData("revoked.crl", "no list")]
    [InlineData("revoked.crl", "ca.crt")]
    public async Task Rejects_an_invalid_file_at_startup_and_ignores_it_on_reload(string file, string content)
    {
        Revoke("bob");
        var files = Files with { RevocationListFile = GetPath("revoked.crl") };
        var log = new EventLog();
        var running = new CertificateFiles(files, log);

        await File.WriteAllTextAsync(
            GetPath(file), File.Exists(GetPath(content)) ? await File.ReadAllTextAsync(GetPath(content), Stop) : content, Stop);

        var error = Assert.Throws<CertificateException>(() => new CertificateFiles(files, NullLogger.Instance));
        Assert.Contains(file, error.Message, StringComparison.Ordinal);
        await Until.TrueAsync(
            "the file is rejected and the previous content is used",
            async () => await AcceptsAsync(running, "alice") && log.Events.Contains(nameof(LogMessages.CertificateNotReloaded)));
        Assert.True(await AcceptsAsync(running, "alice"));
        Assert.False(await AcceptsAsync(running, "bob"));
        Assert.False(await AcceptsAsync(running, "stranger"));
    }

    [Fact]
    public async Task A_certificate_that_TLS_cannot_use_is_ignored_on_reload()
    {
        Revoke("bob");
        var log = new EventLog();
        var running = new CertificateFiles(Files with { RevocationListFile = GetPath("revoked.crl") }, log);
        string[] arguments = ["req", "-x509", "-subj", "/CN=server", "-key", GetPath("server.key"), "-out", GetPath("server.crt")];

        await using (var key = ChildProcess.Start("openssl", ["dsaparam", "-genkey", "-noout", "-out", GetPath("server.key"), "1024"]))
            Assert.Equal(0, await key.WaitForExitAsync());
        await using (var certificate = ChildProcess.Start("openssl", arguments))
            Assert.Equal(0, await certificate.WaitForExitAsync());

        Revoke("alice");
        await Until.TrueAsync("the files have been read again", async () => !await AcceptsAsync(running, "alice"));
        Assert.True(await AcceptsAsync(running, "bob"));
        Assert.Contains(nameof(LogMessages.CertificateNotReloaded), log.Events);
    }

    [Fact]
    public async Task Rejects_a_revoked_certificate_as_soon_as_the_CRL_contains_it()
    {
        Revoke("bob");
        var files = new CertificateFiles(Files with { RevocationListFile = GetPath("revoked.crl") }, NullLogger.Instance);
        Assert.True(await AcceptsAsync(files, "alice"));
        Assert.False(await AcceptsAsync(files, "bob"));

        Revoke("alice");

        await Until.TrueAsync("the certificate is rejected", async () => !await AcceptsAsync(files, "alice"));
        Assert.True(await AcceptsAsync(files, "bob"));
    }

    [Theory]
    [InlineData("server.key")]
    [InlineData("ca.crt")]
    public async Task A_broken_file_does_not_hold_back_a_revocation(string broken)
    {
        Revoke("bob");
        var log = new EventLog();
        var files = new CertificateFiles(Files with { RevocationListFile = GetPath("revoked.crl") }, log);

        await File.WriteAllTextAsync(GetPath(broken), "broken", Stop);
        Revoke("alice");

        await Until.TrueAsync("the certificate is rejected", async () => !await AcceptsAsync(files, "alice"));
        Assert.True(await AcceptsAsync(files, "bob"));
        Assert.Contains(nameof(LogMessages.CertificateNotReloaded), log.Events);
    }

    [Theory]
    [InlineData("der", "der")]
    [InlineData("der with a line end", "der with a line end")]
    [InlineData("pem without a line end", "pem")]
    [InlineData("pem without a line end", "pem after text")]
    [InlineData("pem from Windows", "pem from Windows")]
    [InlineData("pem between comments", "pem between comments")]
    [InlineData("pem with its CA", "pem")]
    [InlineData("pem", "pem after a copy that is commented out")]
    [InlineData("utf-16", "utf-16")]
    public async Task Joined_revocation_lists_are_read_whole(string first, string second)
    {
        var files = new CertificateFiles(JoinLists(first, second), NullLogger.Instance);

        Assert.False(await AcceptsAsync(files, "alice"));
        Assert.False(await AcceptsAsync(files, "bob"));
        Assert.True(await AcceptsAsync(files, "server"));
    }

    [Theory]
    [InlineData("der", "cut der", "at byte [1-9]")]
    [InlineData("der", "pem", "line [1-9]")]
    [InlineData("pem", "der", "line [5-9]")]
    [InlineData("pem", "cut pem", "line [5-9]")]
    [InlineData("cut pem", "pem", "line 1 ")]
    [InlineData("pem", "pem without its last dash", "line [5-9]")]
    [InlineData("pem", "pem of a cut list", "line [5-9]")]
    [InlineData("pem", "pem from a chat", "line [5-9]")]
    [InlineData("pem", "pem without markers", "line [5-9]")]
    [InlineData("pem", "pem with another label", "line [5-9]")]
    [InlineData("pem", "pem cut in its first line", "line [5-9]")]
    [InlineData("pem", "pem in Base64", "line [5-9]")]
    [InlineData("pem", "utf-16", "line [5-9]")]
    [InlineData("utf-16", "pem", "line [5-9]")]
    public void A_damaged_revocation_list_is_refused_with_its_place(string first, string second, string place)
    {
        var error = Assert.Throws<CertificateException>(() => new CertificateFiles(JoinLists(first, second), NullLogger.Instance));

        Assert.Matches(place, error.Message);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("\r\n# ----- the second CA -----\r\nsubject=CN = other\r\n", false)]
    [InlineData("\n-----BEGIN CERTIFICATE-----\nMIIB\n", true)]
    [InlineData("\n-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n", true)]
    public async Task Joined_CAs_are_read_whole_and_a_damaged_block_only_warns(string between, bool warns)
    {
        var log = new EventLog();
        File.AppendAllText(GetPath("ca.crt"), between + _other.Certificate.ExportCertificatePem());

        var files = new CertificateFiles(Files, log);

        Assert.True(await AcceptsAsync(files, "alice"));
        Assert.True(await AcceptsAsync(files, "stranger"));
        Assert.Equal(warns, log.Events.Contains(nameof(LogMessages.CertificateSkipped)));
    }

    [Fact]
    public async Task Loads_DER_encoded_CRLs_and_files_with_several_CRLs()
    {
        var serialNumber = Load("alice").SerialNumberBytes.ToArray();
        var own = List(_authority, Load("bob").SerialNumberBytes.ToArray());
        var others = List(_other, serialNumber, Load("stranger").SerialNumberBytes.ToArray());
        await File.WriteAllBytesAsync(GetPath("der.crl"), own, Stop);
        await File.WriteAllTextAsync(GetPath("both.crl"), Pem(others) + "\n" + Pem(own), Stop);

        foreach (var file in new[] { "der.crl", "both.crl" })
        {
            var files = new CertificateFiles(Files with { RevocationListFile = GetPath(file) }, NullLogger.Instance);

            // Alice is accepted, even though a different CA revoked a certificate with the same serial number.
            Assert.True(await AcceptsAsync(files, "alice"));
            Assert.False(await AcceptsAsync(files, "bob"));
        }
    }

    [Fact]
    public async Task Rejects_a_server_whose_certificate_is_revoked()
    {
        Revoke("server");
        var caller = new CertificateFiles(Files with { RevocationListFile = GetPath("revoked.crl") }, NullLogger.Instance);
        var server = new CertificateFiles(Files, NullLogger.Instance);

        Assert.False(await ConnectsAsync(server, caller.ForClient()));
        Assert.True(await ConnectsAsync(server, new CertificateFiles(Files, NullLogger.Instance).ForClient()));
    }

    [Fact]
    public async Task Trusts_an_intermediate_CA_without_its_root_but_nothing_else_under_that_root()
    {
        using TestAuthority trusted = new("team", _other), sibling = new("sibling", _other), namesake = new("team", _other);
        await File.WriteAllTextAsync(GetPath("ca.crt"), trusted.Certificate.ExportCertificatePem(), Stop);
        trusted.Issue(_folder.FullName, "member");
        trusted.Issue(_folder.FullName, "only-server", TestAuthority.ServerUsage);
        sibling.Issue(_folder.FullName, "cousin");
        namesake.Issue(_folder.FullName, "forged");
        var log = new EventLog();
        var files = new CertificateFiles(Files, log);

        Assert.True(await AcceptsAsync(files, "member"));
        foreach (var client in new[] { "only-server", "cousin", "forged", "stranger", "stranger" })
            Assert.False(await AcceptsAsync(files, client), client);
        Assert.Equal(4, log.Events.Count(name => name == nameof(LogMessages.CertificateRefused)));
    }

    [Fact]
    public async Task Enforces_TLS_versions_and_cipher_suites()
    {
        var old = new TlsPolicy(MaxVersion: SslProtocols.Tls12) { CipherSuites = [TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256] };
        var other = new TlsPolicy { CipherSuites = [TlsCipherSuite.TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384] };
        var modern = new TlsPolicy(MinVersion: SslProtocols.Tls13);

        Assert.True(await ConnectsAsync(With(old), With(new()).ForClient()));
        Assert.True(await ConnectsAsync(With(other), With(modern).ForClient()));
        Assert.False(await ConnectsAsync(With(other), With(old).ForClient()));
        Assert.False(await ConnectsAsync(With(modern), With(old).ForClient()));

        CertificateFiles With(TlsPolicy policy) => new(Files, NullLogger.Instance, policy);
    }

    [Fact]
    public async Task A_peer_can_use_a_separate_client_certificate()
    {
        _authority.Issue(_folder.FullName, "server", TestAuthority.ServerUsage);
        var single = new CertificateFiles(Files, NullLogger.Instance);
        var separate = Files with { ClientCertificateFile = GetPath("alice.crt"), ClientKeyFile = GetPath("alice.key") };

        Assert.False(await ConnectsAsync(single, single.ForClient()));
        Assert.True(await ConnectsAsync(single, new CertificateFiles(separate, NullLogger.Instance).ForClient()));
    }

    [Fact]
    public void Names_an_encrypted_key()
    {
        var encryption = new PbeParameters(PbeEncryptionAlgorithm.Aes128Cbc, HashAlgorithmName.SHA256, 1);
        File.WriteAllText(GetPath("server.key"), Load("server").GetECDsaPrivateKey()!.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption));

        Assert.Contains("the key is encrypted", Assert.Throws<CertificateException>(() => new CertificateFiles(Files, NullLogger.Instance)).Message);
    }

    private static string Pem(byte[] list) => PemEncoding.WriteString("X509 CRL", list);

    private static byte[] List(TestAuthority authority, params byte[][] serialNumbers)
    {
        var list = new CertificateRevocationListBuilder();
        foreach (var serialNumber in serialNumbers)
        {
            list.AddEntry(serialNumber);
        }

        return list.Build(authority.Certificate, 1, DateTimeOffset.UtcNow.AddDays(1), HashAlgorithmName.SHA256);
    }

    /// <summary>Joins a list that revokes Alice with one that revokes Bob.</summary>
    private TlsFiles JoinLists(string first, string second)
    {
        File.WriteAllBytes(GetPath("revoked.crl"), [.. Save("alice", first), .. Save("bob", second)]);
        return Files with { RevocationListFile = GetPath("revoked.crl") };

        byte[] Save(string name, string form)
        {
            var list = List(_authority, Load(name).SerialNumberBytes.ToArray());
            var pem = Pem(list) + "\n";
            return form switch
            {
                "der" => list,
                "der with a line end" => [.. list, .. "\r\n"u8],
                "cut der" => list[..^10],
                "utf-16" => Encoding.Unicode.GetBytes("\uFEFF" + pem),
                _ => Encoding.UTF8.GetBytes(form switch
                {
                    "pem" => pem,
                    "pem without a line end" => pem[..^1],
                    "pem without its last dash" => pem[..^2],
                    "pem after text" => "Certificate Revocation List (CRL):\n    Version 2 (0x1)\n" + pem,
                    "pem from Windows" => "\uFEFF" + pem.ReplaceLineEndings("\r\n"),
                    "pem between comments" => $"#------BEGIN team A------\n{pem}# --END of team A\n",
                    "pem after a copy that is commented out" => $"# {pem.TrimEnd().ReplaceLineEndings("\n# ")}\n{pem}",
                    "pem with its CA" => $"{_authority.Certificate.ExportCertificatePem()}\n{pem}",
                    "pem from a chat" => pem.Replace("-----", "\u2014\u2013", StringComparison.Ordinal),
                    "pem without markers" => Convert.ToBase64String(list, Base64FormattingOptions.InsertLineBreaks),
                    "pem with another label" => pem.Replace("X509 CRL", "CRL", StringComparison.Ordinal),
                    "pem cut in its first line" => pem[..9],
                    "pem in Base64" => Convert.ToBase64String(Encoding.UTF8.GetBytes(pem)),
                    "cut pem" => pem[..100] + "\n",
                    "pem of a cut list" => Pem(list[..^10]),
                    _ => throw new ArgumentException(form),
                }),
            };
        }
    }

    private void Revoke(string name) =>
        File.WriteAllText(GetPath("revoked.crl"), Pem(List(_authority, Load(name).SerialNumberBytes.ToArray())));

    private X509Certificate2 Load(string name) => X509Certificate2.CreateFromPemFile(GetPath($"{name}.crt"), GetPath($"{name}.key"));

    private Task<bool> AcceptsAsync(CertificateFiles server, string client)
    {
        var trusted = new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        trusted.CustomTrustStore.Add(_authority.Certificate);
        return ConnectsAsync(server, new() { ClientCertificates = [Load(client)], CertificateChainPolicy = trusted });
    }

    /// <summary>Whether the client and the server accept each other's certificates.</summary>
    private static async Task<bool> ConnectsAsync(CertificateFiles server, SslClientAuthenticationOptions client)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var connection = new TcpClient();
        await connection.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Stop);
        using var accepted = await listener.AcceptTcpClientAsync(Stop);
        await using var atServer = new SslStream(accepted.GetStream());
        await using var atClient = new SslStream(connection.GetStream());
        client.TargetHost = "localhost";
        client.ApplicationProtocols = [SslApplicationProtocol.Http2];
        var handshake = atServer.AuthenticateAsServerAsync(server.ForServer(HttpProtocols.Http2), Stop);
        try
        {
            await atClient.AuthenticateAsClientAsync(client, Stop);
            await handshake;
            return true;
        }
        catch (Exception error) when (error is AuthenticationException or IOException)
        {
            // Abort the server's handshake in case the client rejected the certificate.
            connection.Close();
            await handshake.ContinueWith(static _ => { }, TaskScheduler.Default);
            return false;
        }
    }

    private string GetPath(string name) => Path.Combine(_folder.FullName, name);
}
