// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Raft.Consensus;

namespace Raft.Transport.Tests;

/// <summary>A member without a node: a transport, a server with its own port, and an inbox that records what it receives.</summary>
internal sealed class TestPeer : IAsyncDisposable
{
    private readonly WebApplication _app;
    private readonly PeerEndpoint _endpoint;
    private bool _isDisposed;

    private TestPeer(WebApplication app, PeerOptions options, TestInbox inbox, TestLog log)
    {
        _app = app;
        Options = options;
        Inbox = inbox;
        Log = log;
        Transport = new(options, inbox, app.Services.GetRequiredService<ILogger<PeerTransport>>());
        _endpoint = app.Services.GetRequiredService<PeerEndpoint>();
    }

    public PeerOptions Options { get; }

    public TestInbox Inbox { get; }

    public TestLog Log { get; }

    public PeerTransport Transport { get; }

    public MemberId Id => Options.Self;

    public string Url => _app.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.Single();

    public int Port => new Uri(Url).Port;

    /// <summary>Starts a member.</summary>
    /// <param name="port">The port, or 0 for any free port.</param>
    /// <param name="useTls">Configures TLS, if not null.</param>
    /// <param name="isRunning">Whether the member accepts peers. Otherwise, it behaves like an uninitialized member.</param>
    /// <param name="handshakeTimeout">Overrides the default timeout.</param>
    public static async Task<TestPeer> StartAsync(
        PeerOptions options, int port = 0, Action<ListenOptions>? useTls = null, bool isRunning = true, TimeSpan? handshakeTimeout = null)
    {
        var log = new TestLog();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders().AddProvider(log);
        builder.WebHost.UseKestrelHttpsConfiguration();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, port, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            useTls?.Invoke(listen);
            listen.UsePeerProtocol(isTls: useTls is not null);
        }));
        if (handshakeTimeout is { } timeout)
        {
            builder.Services.AddSingleton(new PeerEndpoint { HandshakeTimeout = timeout });
        }

        builder.Services.AddPeerEndpoint();
        var app = builder.Build();
        await app.StartAsync();
        var member = new TestPeer(app, options, new TestInbox(), log);
        if (isRunning)
        {
            member._endpoint.Serve(options, member.Inbox, member.Transport);
        }

        return member;
    }

    public void SetPeers(params (MemberId Id, string[] Urls)[] peers) =>
        Transport.Update(peers.ToDictionary(peer => peer.Id, peer => (IReadOnlyList<string>)peer.Urls));

    public void SetPeers(TestPeer other) => SetPeers((other.Id, [other.Url]));

    public Task UntilConnectedAsync(MemberId peer) => Until.TrueAsync($"connected to {peer}", () => Transport.IsConnected(peer));

    public async ValueTask DisposeAsync()
    {
        if (_isDisposed)
        {
            return;
        }

        _isDisposed = true;
        await Transport.DisposeAsync();
        _endpoint.Close();
        await _app.DisposeAsync();
    }
}
