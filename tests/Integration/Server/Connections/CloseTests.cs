// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using static Raft.Server.Tests.Fixtures.RawHttp2Client;

namespace Raft.Server.Tests.Connections;

/// <summary>
/// Verifies that the server closes every connection gracefully: the client reads the end of the stream, never ECONNRESET.
/// </summary>
public sealed class CloseTests : IDisposable
{
    private readonly TlsFolder _tls = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _tls.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_server_closes_the_connection_gracefully_after_a_client_half_close(bool isTls)
    {
        await using var cluster = await _tls.StartAsync(1, isTls);
        using (var idle = await ConnectAsync(cluster.Members[0].ClientUrl, _tls.AuthorityIf(isTls)))
        {
            await idle.ReadAsync();
            await idle.CloseSideAsync();
            await idle.ReadToEndAsync();
        }

        // Repeats the test on several connections, because a reset depends on timing.
        for (var count = 0; count < 20; count++)
        {
            using var watching = await WatchAsync(cluster, isTls);
            await watching.CloseSideAsync();
            await watching.ReadToEndAsync();
        }

        if (isTls)
        {
            using var watching = await WatchAsync(cluster, isTls);
            watching.CloseSocketSide(); // some clients do not send a TLS close_notify
            await watching.ReadToEndAsync();
        }
    }

    [Fact]
    public async Task A_client_has_minutes_to_answer_a_ping_by_default()
    {
        await using var server = await InProcessServer.StartAsync();
        var limits = server.Application.Services.GetRequiredService<IOptions<KestrelServerOptions>>().Value.Limits;

        Assert.InRange(limits.Http2.KeepAlivePingTimeout.TotalMinutes, 2, 10);
    }

    [Fact]
    public async Task A_client_that_answers_no_ping_loses_its_connection()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--grpc-keepalive-interval=1s", "--grpc-keepalive-timeout=1s");
        using var watching = await WatchAsync(cluster, isTls: false);

        var (type, _) = await watching.ReadUntilAsync(stream: 0, FrameType.GoAway).WaitAsync(TimeSpan.FromSeconds(60), Stop);

        Assert.Equal(FrameType.GoAway, type);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Shutdown_closes_a_connection_gracefully_while_the_client_is_still_sending(bool isTls)
    {
        await using var cluster = await _tls.StartAsync(1, isTls);
        using var watching = await WatchAsync(cluster, isTls);
        using var idle = await ConnectAsync(cluster.Members[0].ClientUrl, _tls.AuthorityIf(isTls));
        await idle.ReadAsync();

        var stopping = cluster.Members[0].Process!.TerminateAsync();

        await Task.WhenAll(watching.SendPingsToEndAsync(), idle.SendPingsToEndAsync());
        watching.Dispose();
        idle.Dispose();
        Assert.Equal(0, await stopping);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_client_that_keeps_sending_after_a_protocol_error_receives_GOAWAY(bool isTls)
    {
        await using var cluster = await _tls.StartAsync(1, isTls);
        using var client = await ConnectAsync(cluster.Members[0].ClientUrl, _tls.AuthorityIf(isTls));
        await client.SendAsync(FrameType.Data, 0, 0, new byte[100]); // DATA on stream 0 is a protocol error
        await client.SendAsync(FrameType.Settings, 0, 0, new byte[6 * 2000]);

        Assert.Equal(FrameType.GoAway, (await client.ReadUntilAsync(0, FrameType.GoAway)).Type);

        await client.ReadToEndAsync();
    }

    [Fact]
    public async Task An_http_1_client_that_keeps_sending_receives_the_error_response()
    {
        await using var cluster = await _tls.StartAsync(1, isTls: false);
        using var client = new TcpClient("127.0.0.1", new Uri(cluster.Members[0].ClientUrl).Port);
        var stream = client.GetStream();
        await stream.WriteAsync("POST /v3/kv/put HTTP/1.1\r\nContent-Length: 3000000\r\n\r\n"u8.ToArray(), Stop); // no Host header
        await stream.WriteAsync(new byte[3_000_000], Stop);

        using var reader = new StreamReader(stream);
        Assert.StartsWith("HTTP/1.1 400", await reader.ReadToEndAsync(Stop), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET /health HTTP/1.1\r\nHost: a\r\n\r\n", "\"health\":\"true\"")]
    [InlineData("POST /v3/kv/range HTTP/1.1\r\nHost: a\r\nContent-Length: 14\r\n\r\n{\"key\":\"YQ==\"}", "\"revision\":\"1\"")]
    public async Task An_http_1_client_receives_the_response_after_a_half_close(string request, string expected)
    {
        await using var cluster = await _tls.StartAsync(1, isTls: false);

        // Repeat the test, because the FIN can arrive before, while or after the server starts processing the request.
        for (var count = 0; count < 20; count++)
        {
            using var client = new TcpClient("127.0.0.1", new Uri(cluster.Members[0].ClientUrl).Port);
            var stream = client.GetStream();
            await stream.WriteAsync(Encoding.ASCII.GetBytes(request), Stop);
            client.Client.Shutdown(SocketShutdown.Send);

            using var reader = new StreamReader(stream);
            var response = await reader.ReadToEndAsync(Stop);
            Assert.StartsWith("HTTP/1.1 200", response, StringComparison.Ordinal);
            Assert.Contains(expected, response, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Shutdown_closes_a_connection_gracefully_while_the_peer_is_still_sending(bool isTls)
    {
        await using var cluster = await _tls.StartAsync(1, isTls);
        using var stream = await RawHttp2Client.ConnectAsync(cluster.Members[0].PeerUrl, _tls.AuthorityIf(isTls), "RAFT/1\r\n"u8.ToArray());

        var stopping = cluster.Members[0].Process!.TerminateAsync();

        await stream.SendToEndAsync(new byte[4]); // an empty frame
        stream.Dispose();
        Assert.Equal(0, await stopping);
    }

    private async Task<RawHttp2Client> WatchAsync(LocalCluster cluster, bool isTls)
    {
        var client = await ConnectAsync(cluster.Members[0].ClientUrl, _tls.AuthorityIf(isTls));
        var stream = await client.RequestAsync("/etcdserverpb.Watch/Watch", [], WatchMessage, isLast: false);
        Assert.Equal(FrameType.Data, (await client.ReadUntilAsync(stream, FrameType.Data, FrameType.Reset)).Type);
        return client;
    }
}
