// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography.X509Certificates;

namespace Raft.Server.Tests.Tls;

/// <summary>Tests client certificates and certificate renewal.</summary>
public sealed class TlsTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("raft-server-tests-");
    private readonly TestAuthority _authority = new("test authority");

    public void Dispose()
    {
        _authority.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Rejects_connections_without_a_certificate_from_the_trusted_CA()
    {
        await using var cluster = await StartAsync();
        var endpoint = cluster.Members[0].ClientUrl;
        string[] trusted = ["--cacert", GetPath("ca.crt"), "--cert", GetPath("tls.crt"), "--key", GetPath("tls.key")];

        await Etcdctl.RunAsync(endpoint, [.. trusted, "put", "a", "1"]);
        var (withoutCertificate, _) = await Etcdctl.TryAsync(endpoint, "--cacert", GetPath("ca.crt"), "--command-timeout=2s", "get", "a");
        using var unknown = new TestAuthority("unknown");
        unknown.Issue(_folder.FullName, "unknown");
        var (withUnknown, _) = await Etcdctl.TryAsync(
            endpoint, "--cacert", GetPath("ca.crt"), "--cert", GetPath("unknown.crt"), "--key", GetPath("unknown.key"),
            "--command-timeout=2s", "get", "a");

        Assert.NotEqual(0, withoutCertificate);
        Assert.NotEqual(0, withUnknown);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Rejects_clients_with_a_server_certificate()
    {
        await using var cluster = await StartAsync();
        _authority.Issue(_folder.FullName, "server", TestAuthority.ServerUsage);
        _authority.Issue(_folder.FullName, "client", TestAuthority.ClientUsage);
        var endpoint = cluster.Members[0].ClientUrl;
        string[] As(string name) => ["--cacert", GetPath("ca.crt"), "--cert", GetPath($"{name}.crt"), "--key", GetPath($"{name}.key")];

        await Etcdctl.RunAsync(endpoint, [.. As("client"), "get", "a"]);
        Assert.NotEqual(0, (await Etcdctl.TryAsync(endpoint, [.. As("server"), "--command-timeout=2s", "get", "a"])).ExitCode);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task The_common_name_of_a_certificate_identifies_the_user()
    {
        await using var cluster = await StartAsync();
        _authority.Issue(_folder.FullName, "alice");
        var endpoint = cluster.Members[1].ClientUrl;
        string[] As(string name) => ["--cacert", GetPath("ca.crt"), "--cert", GetPath($"{name}.crt"), "--key", GetPath($"{name}.key")];
        string[][] preparation =
        [
            ["user", "add", "--no-password", "root"], ["user", "grant-role", "root", "root"],
            ["user", "add", "--no-password", "tls"], ["user", "grant-role", "tls", "root"],
            ["role", "add", "app"], ["role", "grant-permission", "app", "readwrite", "a"],
            ["user", "add", "--no-password", "alice"], ["user", "grant-role", "alice", "app"], ["auth", "enable"],
        ];
        foreach (var step in preparation)
        {
            await Etcdctl.RunAsync(endpoint, [.. As("tls"), .. step]);
        }

        await Etcdctl.RunAsync(endpoint, [.. As("alice"), "put", "a", "1"]);
        var (exitCode, output) = await Etcdctl.TryAsync(endpoint, [.. As("alice"), "put", "b", "1"]);
        Assert.NotEqual(0, exitCode);
        Assert.Contains("permission denied", output, StringComparison.Ordinal);
        await Etcdctl.RunAsync(endpoint, [.. As("tls"), "put", "b", "1"]);
        Assert.Equal("alice\nroot\ntls\n", await Etcdctl.RunAsync(endpoint, [.. As("tls"), "user", "list"]));
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Enabling_authentication_ends_only_the_watches_whose_certificate_names_no_permitted_user()
    {
        await using var cluster = await StartAsync();
        _authority.Issue(_folder.FullName, "stranger");
        var endpoint = cluster.Members[0].ClientUrl;
        string[] As(string name) => ["--cacert", GetPath("ca.crt"), "--cert", GetPath($"{name}.crt"), "--key", GetPath($"{name}.key")];
        ChildProcess Watch(string name) => ChildProcess.Start("etcdctl", [$"--endpoints={endpoint}", .. As(name), "watch", "a", "--rev=1"]);
        Task AwaitAsync(ChildProcess watch, string text) => Until.TrueAsync(text, () => watch.Output.Contains(text));
        await Etcdctl.RunAsync(endpoint, [.. As("tls"), "put", "a", "public"]);
        await using var permitted = Watch("tls");
        await using var stranger = Watch("stranger");
        await Task.WhenAll(AwaitAsync(permitted, "public"), AwaitAsync(stranger, "public"));

        string[][] steps =
        [
            ["user", "add", "--no-password", "root"], ["user", "grant-role", "root", "root"],
            ["user", "add", "--no-password", "tls"], ["user", "grant-role", "tls", "root"], ["auth", "enable"], ["put", "a", "secret"],
        ];
        foreach (var step in steps)
        {
            await Etcdctl.RunAsync(endpoint, [.. As("tls"), .. step]);
        }

        await AwaitAsync(permitted, "secret");
        await stranger.WaitForExitAsync();
        Assert.Contains("permission denied", stranger.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", stranger.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Setting_a_trusted_CA_makes_client_certificates_mandatory()
    {
        await File.WriteAllTextAsync(GetPath("ca.crt"), _authority.Certificate.ExportCertificatePem());
        _authority.Issue(_folder.FullName, "tls");
        await using var cluster = await LocalCluster.StartAsync(
            size: 1, $"--cert-file={GetPath("tls.crt")}", $"--key-file={GetPath("tls.key")}", $"--trusted-ca-file={GetPath("ca.crt")}",
            $"--peer-cert-file={GetPath("tls.crt")}", $"--peer-key-file={GetPath("tls.key")}");
        var member = cluster.Members[0];

        await Etcdctl.RunAsync(
            member.ClientUrl, "--cacert", GetPath("ca.crt"), "--cert", GetPath("tls.crt"), "--key", GetPath("tls.key"), "get", "a");
        Assert.NotEqual(
            0, (await Etcdctl.TryAsync(member.ClientUrl, "--cacert", GetPath("ca.crt"), "--command-timeout=2s", "get", "a")).ExitCode);
    }

    /// <summary>Prometheus and curl also offer HTTP/2, which the metrics listener does not support.</summary>
    [Fact]
    public async Task Metrics_over_https_are_available_to_clients_that_prefer_http_2()
    {
        _authority.Issue(_folder.FullName, "tls");
        var program = ServerProgram.Raft.With($"--cert-file={GetPath("tls.crt")}", $"--key-file={GetPath("tls.key")}");
        await using var cluster = new LocalCluster(program, size: 1);
        var member = cluster.Members[0];
        member.MetricsScheme = Uri.UriSchemeHttps;
        cluster.Start(member);
        using var handler = new SocketsHttpHandler();
        handler.SslOptions.CertificateChainPolicy = TlsFolder.Trust(_authority);
        handler.SslOptions.ApplicationProtocols =
            [System.Net.Security.SslApplicationProtocol.Http2, System.Net.Security.SslApplicationProtocol.Http11];
        using var http = new HttpClient(handler);

        await LocalCluster.WaitUntilAsync("the metrics are available", member, async () =>
            (await http.GetStringAsync(member.MetricsUrl + "/metrics")).Contains("etcd_server_has_leader", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Presents_a_renewed_certificate_without_a_restart()
    {
        await using var cluster = await StartAsync();
        var first = await GetSerialNumberAsync(cluster.Members[0]);

        _authority.Issue(_folder.FullName, "tls");

        await LocalCluster.WaitUntilAsync(
            "the server presents the new certificate", cluster.Members[0],
            async () => await GetSerialNumberAsync(cluster.Members[0]) != first);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task Rejects_clients_without_a_permitted_host_name()
    {
        await using var cluster = await StartAsync("--client-cert-allowed-hostname=spare.test,web.clients.test");
        _authority.IssueFor(_folder.FullName, "inside", "*.clients.test");
        _authority.IssueFor(_folder.FullName, "outside", "web.others.test");
        var endpoint = cluster.Members[0].ClientUrl;
        string[] As(string name) => ["--cacert", GetPath("ca.crt"), "--cert", GetPath($"{name}.crt"), "--key", GetPath($"{name}.key")];

        await Etcdctl.RunAsync(endpoint, [.. As("inside"), "get", "a"]);
        Assert.NotEqual(0, (await Etcdctl.TryAsync(endpoint, [.. As("outside"), "--command-timeout=2s", "get", "a"])).ExitCode);
    }

    [Fact]
    public async Task Does_not_start_with_a_key_that_does_not_match_the_certificate()
    {
        _authority.Issue(_folder.FullName, "tls");
        using (var other = new TestAuthority("other"))
        {
            other.Issue(_folder.FullName, "other");
        }

        var (exitCode, output) = await ServerCommand.RunAsync(
            "--listen-client-urls=https://127.0.0.1:1", $"--cert-file={GetPath("tls.crt")}", $"--key-file={GetPath("other.key")}",
            $"--data-dir={_folder.FullName}/data");

        Assert.Equal(ServerCommand.Failed, exitCode);
        Assert.Contains("other.key", output, StringComparison.Ordinal);
        Assert.False(Directory.Exists($"{_folder.FullName}/data"));
    }

    private async Task<LocalCluster> StartAsync(params string[] further)
    {
        await File.WriteAllTextAsync(GetPath("ca.crt"), _authority.Certificate.ExportCertificatePem());
        _authority.Issue(_folder.FullName, "tls");
        return await LocalCluster.StartAsync(size: 3,
        [
            $"--cert-file={GetPath("tls.crt")}", $"--key-file={GetPath("tls.key")}", $"--trusted-ca-file={GetPath("ca.crt")}",
            "--client-cert-auth",
            $"--peer-cert-file={GetPath("tls.crt")}", $"--peer-key-file={GetPath("tls.key")}",
            $"--peer-trusted-ca-file={GetPath("ca.crt")}",
            "--peer-client-cert-auth", .. further,
        ]);
    }

    private async Task<string> GetSerialNumberAsync(LocalMember member)
    {
        var url = new Uri(member.ClientUrl);
        using var client = new System.Net.Sockets.TcpClient(url.Host, url.Port);
        using var own = X509Certificate2.CreateFromPemFile(GetPath("tls.crt"), GetPath("tls.key"));
        await using var tls = new System.Net.Security.SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(new System.Net.Security.SslClientAuthenticationOptions
        {
            TargetHost = "localhost",
            ClientCertificates = [own],
            CertificateChainPolicy = TlsFolder.Trust(_authority),
        });
        return tls.RemoteCertificate!.GetSerialNumberString();
    }

    private string GetPath(string name) => Path.Combine(_folder.FullName, name);
}
