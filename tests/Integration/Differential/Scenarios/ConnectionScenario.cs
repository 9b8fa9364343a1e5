// SPDX-License-Identifier: Apache-2.0

using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Google.Protobuf;
using Raft.Differential.Tests.Servers;
using Raft.Differential.Tests.Wire;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Scenarios;

/// <summary>
/// Compares how the servers close a connection after the client has closed its side gracefully. Clients and proxies report a TCP reset as
/// an error.
/// </summary>
internal static class ConnectionScenario
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(20);

    /// <param name="Description">Describes the bytes that the client sends before it closes the connection.</param>
    /// <param name="Bytes">The bytes to send.</param>
    /// <param name="IsExpectedResponse">Whether the bytes received so far are the expected response.</param>
    private sealed record Case(string Description, byte[] Bytes, Func<string, bool> IsExpectedResponse);

    private static readonly byte[] OpenWatch = Http2Frames.Call(
        "/etcdserverpb.Watch/Watch", new WatchRequest { CreateRequest = new() { Key = ByteString.CopyFromUtf8("a") } }, "localhost",
        isComplete: false);

    private static readonly Case[] Cases =
    [
        new("nothing", [], _ => true),
        new(
            "an HTTP/1.1 request", [.. "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n"u8],
            received => received.Contains("etcdserver", StringComparison.Ordinal)),
        new("half an HTTP/1.1 request", [.. "GET /version HTTP/1.1\r\nHo"u8], _ => true),
        new("the preface of HTTP/2", Http2Frames.Preface, received => received.Length > 0),
        new("an open watch", [.. Http2Frames.Preface, .. OpenWatch], received => Http2Frames.Outcome(received) is not null),
        new(
            "an open watch and half a frame", [.. Http2Frames.Preface, .. OpenWatch, 0, 0, 9, 0],
            received => Http2Frames.Outcome(received) is not null),
    ];

    public static async Task RunAsync(ScenarioReport report)
    {
        var folder = Directory.CreateTempSubdirectory("raft-differential-");
        try
        {
            using var authority = new TestAuthority("authority");
            authority.Issue(folder.FullName, "server");
            string[] tls = [$"--cert-file={folder.FullName}/server.crt", $"--key-file={folder.FullName}/server.key"];
            foreach (var options in new string[][] { [], tls })
            {
                await using var etcd = await TestServers.StartEtcdAsync(options);
                await using var raft = await TestServers.StartRaftAsync(options);
                foreach (var each in Cases)
                {
                    report.Compare(
                        $"the client ends the connection{(options.Length > 0 ? " with TLS" : "")} after {each.Description}",
                        await EndAsync(
                            etcd.Members[0].ClientUrl, each, authority), await EndAsync(raft.Members[0].ClientUrl, each, authority));
                }
            }
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    /// <summary>
    /// Sends the request, waits for the first response bytes, closes the client side, and reports how the server closes the connection.
    /// </summary>
    private static async Task<string> EndAsync(string url, Case sent, TestAuthority authority)
    {
        using var limit = new CancellationTokenSource(Timeout);
        var uri = new Uri(url);
        using var client = new TcpClient { NoDelay = true };
        await client.ConnectAsync(uri.Host, uri.Port, limit.Token);
        var connection = client.GetStream();
        Stream stream = connection;
        if (uri.Scheme == Uri.UriSchemeHttps)
        {
            var secured = new SslStream(stream, leaveInnerStreamOpen: true);
            var protocol = sent.Bytes.AsSpan().StartsWith("PRI"u8) ? SslApplicationProtocol.Http2 : SslApplicationProtocol.Http11;
            var policy =
                new X509ChainPolicy { TrustMode = X509ChainTrustMode.CustomRootTrust, CustomTrustStore = { authority.Certificate } };
            policy.RevocationMode = X509RevocationMode.NoCheck;
            await secured.AuthenticateAsClientAsync(
                new() { TargetHost = "localhost", ApplicationProtocols = [protocol], CertificateChainPolicy = policy }, limit.Token);
            stream = secured;
        }

        var buffer = new byte[64 * 1024];
        await stream.WriteAsync(sent.Bytes, limit.Token);
        try
        {
            for (var received = ""; !sent.IsExpectedResponse(received);)
            {
                var bytes = await stream.ReadAsync(buffer, limit.Token);
                if (bytes == 0) return "closed by the server first";
                received += Encoding.Latin1.GetString(buffer, 0, bytes);
            }

            if (stream is SslStream encrypted) await encrypted.ShutdownAsync();
            client.Client.Shutdown(SocketShutdown.Send);
            while (await connection.ReadAsync(buffer, limit.Token) > 0)
            {
                // Discard the remaining responses.
            }

            return "closed";
        }
        catch (IOException error) when (error.InnerException is SocketException { SocketErrorCode: var code })
        {
            return code.ToString();
        }
        catch (OperationCanceledException)
        {
            return "left open";
        }
    }
}
