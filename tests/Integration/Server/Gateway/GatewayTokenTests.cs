// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.WebSockets;
using Grpc.Net.Client;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Gateway;

public sealed class GatewayTokenTests
{
    [Theory]
    [InlineData("", HttpStatusCode.OK)]
    [InlineData("Bearer ", HttpStatusCode.OK)]
    [InlineData("bearer  ", HttpStatusCode.OK)]
    [InlineData("Bearer x", HttpStatusCode.Unauthorized)]
    [InlineData("Basic ", HttpStatusCode.Unauthorized)]
    public async Task A_token_is_accepted_with_or_without_the_Bearer_scheme(string prefix, HttpStatusCode expected)
    {
        await using var server = await InProcessServer.StartAsync();
        using var http = new HttpClient();
        http.DefaultRequestHeaders.TryAddWithoutValidation("Authorization", prefix + await EnableAuthenticationAsync(server));

        using var response = await http.PostAsync($"{server.ClientUrl}/v3/auth/user/list", null, TestContext.Current.CancellationToken);

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task A_WebSocket_takes_its_token_from_the_header_or_the_subprotocols()
    {
        await using var server = await InProcessServer.StartAsync();
        var token = await EnableAuthenticationAsync(server);

        Assert.Null(await GetRejectionAsync("Authorization", $"Bearer {token}"));
        Assert.Null(await GetRejectionAsync("Authorization", null, "Bearer", token));
        Assert.EndsWith("invalid auth token", await GetRejectionAsync("Authorization", null, "Bearer", "x.1"), StringComparison.Ordinal);
        Assert.EndsWith("user name is empty", await GetRejectionAsync("Cookie", $"token={token}"), StringComparison.Ordinal);

        async Task<string?> GetRejectionAsync(string header, string? value, params string[] protocols)
        {
            using var socket = new ClientWebSocket();
            if (value is not null)
            {
                socket.Options.SetRequestHeader(header, value);
            }

            Array.ForEach(protocols, socket.Options.AddSubProtocol);
            await socket.OpenAsync(server.ClientUrl, "watch");
            Assert.Equal(protocols.FirstOrDefault(), socket.SubProtocol);
            return (string?)(await socket.ExchangeAsync("""{"create_request":{"key":"YQ=="}}"""))["result"]!["cancel_reason"];
        }
    }

    /// <summary>Returns the token of the root user.</summary>
    private static async Task<string> EnableAuthenticationAsync(InProcessServer server)
    {
        using var channel = GrpcChannel.ForAddress(server.ClientUrl);
        var auth = new Auth.AuthClient(channel);
        await auth.UserAddAsync(new() { Name = "root", Password = "pw" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        return (await auth.AuthenticateAsync(new() { Name = "root", Password = "pw" })).Token;
    }
}
