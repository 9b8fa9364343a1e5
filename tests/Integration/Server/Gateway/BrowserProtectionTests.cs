// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Text;

namespace Raft.Server.Tests.Gateway;

/// <summary>Verifies that the JSON gateway rejects browser requests unless the CORS settings (--cors) permit their origin.</summary>
public sealed class BrowserProtectionTests
{
    private const string Foreign = "https://attacker.test";

    private static readonly HttpClient Http = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    /// <summary>A browser sends the first three content types without a preflight request.</summary>
    [Theory]
    [InlineData("text/plain")]
    [InlineData("application/x-www-form-urlencoded")]
    [InlineData("multipart/form-data")]
    [InlineData("application/json")]
    public async Task Rejects_only_requests_with_an_Origin_header(string contentType)
    {
        await using var server = await InProcessServer.StartAsync();

        // The origins include an opaque origin ("null") and a host name that resolves to this server (DNS rebinding).
        foreach (var origin in new[] { Foreign, "null", "http://attacker.test", server.ClientUrl })
        {
            using var rejected = await PutAsync(server, contentType, origin, host: "attacker.test");
            Assert.Equal(HttpStatusCode.Forbidden, rejected.StatusCode);
            Assert.Contains("--cors", await rejected.Content.ReadAsStringAsync(Stop), StringComparison.Ordinal);
        }

        using var accepted = await PutAsync(server, contentType, origin: null);
        Assert.Equal(HttpStatusCode.OK, accepted.StatusCode);
        Assert.Contains("\"revision\":\"2\"", await accepted.Content.ReadAsStringAsync(Stop), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--cors=https://app.test,http://other.test:8080", "https://app.test", HttpStatusCode.OK, "https://app.test")]
    [InlineData("--cors=https://app.test,http://other.test:8080", "http://other.test:8080", HttpStatusCode.OK, "http://other.test:8080")]
    [InlineData("--cors=https://app.test,http://other.test:8080", "http://app.test", HttpStatusCode.Forbidden, null)]
    [InlineData("--cors=https://app.test,http://other.test:8080", Foreign, HttpStatusCode.Forbidden, null)]
    [InlineData("--cors=*", Foreign, HttpStatusCode.OK, "*")]
    public async Task Accepts_origins_permitted_by_the_cors_flag(string setting, string origin, HttpStatusCode expected, string? allowed)
    {
        await using var server = await InProcessServer.StartAsync(setting);
        using var preflight = new HttpRequestMessage(HttpMethod.Options, $"{server.ClientUrl}/v3/kv/put");
        preflight.Headers.Add("Origin", origin);
        preflight.Headers.Add("Access-Control-Request-Method", "POST");
        preflight.Headers.Add("Access-Control-Request-Headers", "content-type,authorization");

        using var permission = await Http.SendAsync(preflight, Stop);
        using var response = await PutAsync(server, "application/json", origin);

        Assert.Equal(allowed, AllowedOrigin(permission));
        Assert.Equal(expected, response.StatusCode);
        Assert.Equal(allowed, AllowedOrigin(response));
    }

    [Fact]
    public async Task Host_whitelist_rejects_other_host_names_except_for_grpc()
    {
        await using var server = await InProcessServer.StartAsync("--host-whitelist=127.0.0.1,raft.test");
        foreach (var (host, expected) in new[]
        {
            ("127.0.0.1", HttpStatusCode.OK), ("raft.test:2379", HttpStatusCode.OK), ("RAFT.test", HttpStatusCode.OK),
            ("attacker.test", HttpStatusCode.MisdirectedRequest), ("attacker.test:2379", HttpStatusCode.MisdirectedRequest),
        })
        {
            using var put = await PutAsync(server, "application/json", origin: null, host);
            Assert.Equal(expected, put.StatusCode);
            using var version = new HttpRequestMessage(HttpMethod.Get, server.ClientUrl + "/version") { Headers = { Host = host } };
            using var response = await Http.SendAsync(version, Stop);
            Assert.Equal(expected, response.StatusCode);
        }

        using var channel = Grpc.Net.Client.GrpcChannel.ForAddress(
            server.ClientUrl.Replace("127.0.0.1", "localhost", StringComparison.Ordinal));
        await new Protocol.Etcd.Maintenance.MaintenanceClient(channel).StatusAsync(new(), cancellationToken: Stop);
    }

    private static string? AllowedOrigin(HttpResponseMessage response) =>
        response.Headers.TryGetValues("Access-Control-Allow-Origin", out var values) ? values.Single() : null;

    private static async Task<HttpResponseMessage> PutAsync(InProcessServer server, string contentType, string? origin, string? host = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"{server.ClientUrl}/v3/kv/put");
        request.Content = new StringContent("""{"key":"YQ=="}""", Encoding.UTF8, contentType);
        request.Headers.Host = host;
        if (origin is not null)
        {
            request.Headers.Add("Origin", origin);
        }

        return await Http.SendAsync(request, Stop);
    }
}
