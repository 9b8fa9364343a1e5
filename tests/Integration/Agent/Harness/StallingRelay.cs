// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;

namespace Raft.Agent.Tests.Harness;

/// <summary>Relays one connection to a local port, and stalls after a given number of bytes from the client.</summary>
internal sealed class StallingRelay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly TcpClient _server = new();
    private TcpClient? _client;

    public StallingRelay() => _listener.Start();

    public string Url => $"http://{_listener.LocalEndpoint}";

    public async Task ForwardAsync(int port, int bytes)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        _client = await _listener.AcceptTcpClientAsync(timeout.Token);
        await _server.ConnectAsync(IPAddress.Loopback, port, timeout.Token);
        _ = _server.GetStream().CopyToAsync(_client.GetStream());
        var buffer = new byte[16 * 1024];
        while (bytes > 0)
        {
            var read = await _client.GetStream().ReadAtLeastAsync(
                buffer.AsMemory(0, Math.Min(bytes, buffer.Length)), minimumBytes: 1, cancellationToken: timeout.Token);
            await _server.GetStream().WriteAsync(buffer.AsMemory(0, read), timeout.Token);
            bytes -= read;
        }
    }

    public void Dispose()
    {
        _listener.Dispose();
        _server.Dispose();
        _client?.Dispose();
    }
}
