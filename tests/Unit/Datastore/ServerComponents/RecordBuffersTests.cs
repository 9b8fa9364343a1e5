// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Raft.Server.Connections.Tls;

namespace Raft.ServerComponents.Tests;

public sealed class RecordBuffersTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0x30000130, true, 0)]
    [InlineData(0x30100080, true, 0)]
    [InlineData(0x30200000, true, 17)]
    [InlineData(0x30500090, true, 17)]
    [InlineData(0x30000130, false, 34)]
    [InlineData(0x40000000, false, 34)]
    public void A_connection_counts_the_buffers_that_its_OpenSSL_keeps(long version, bool canSetMode, int kibibytes) =>
        Assert.Equal(kibibytes * 1024, RecordBuffers.GetKeptBytes(version, canSetMode));

    /// <summary>The limits count on the saved memory, so a runtime that prevents it must be noticed.</summary>
    [Fact]
    public async Task A_connection_releases_its_buffers_and_still_carries_data()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Other systems do not use OpenSSL.");
        using var key = ECDsa.Create();
        using var certificate = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var dialing = new TcpClient();
        await dialing.ConnectAsync((IPEndPoint)listener.LocalEndpoint, Stop);
        using var accepted = await listener.AcceptTcpClientAsync(Stop);
        await using var client = new SslStream(dialing.GetStream(), false, (_, sent, _, _) => certificate.Equals(sent));
        await using var server = new SslStream(accepted.GetStream());
        await Task.WhenAll(server.AuthenticateAsServerAsync(certificate), client.AuthenticateAsClientAsync("a"));

        Assert.True(RecordBuffers.TryReleaseWhenIdle(server));

        var (data, received) = (RandomNumberGenerator.GetBytes(100_000), new byte[100_000]);
        foreach (var (from, to) in new[] { (client, server), (server, client) })
        {
            await Task.WhenAll(from.WriteAsync(data, Stop).AsTask(), to.ReadExactlyAsync(received, Stop).AsTask());
            Assert.Equal(data, received);
        }
    }
}
