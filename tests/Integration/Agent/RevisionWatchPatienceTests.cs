// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Threading.Channels;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Raft.Client;
using Raft.Client.Reading;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests;

/// <summary>Tests when a watch gives up on its member, with simulated time and a member whose responses the test writes.</summary>
[Trait("Starts", "nothing")]
public sealed class RevisionWatchPatienceTests : IAsyncLifetime
{
    private const long First = 10;

    private readonly FakeTimeProvider _time = new();
    private readonly ScriptedWatches _member = new();
    private WebApplication _server = null!;
    private ClusterClient _cluster = null!;
    private RevisionWatch _watch = null!;
    private long _clusterRevision = First;

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.Protocols = HttpProtocols.Http2));
        builder.Services.AddSingleton(_member).AddGrpc();
        _server = builder.Build();
        _server.MapGrpcService<ScriptedWatches>();
        await _server.StartAsync();
        _cluster = new([new(new(_server.Urls.Single()))]) { Time = _time };
        _watch = new(_cluster, KeyInterval.All, First, _ => Task.FromResult(new ResponseHeader { Revision = _clusterRevision }), default)
        {
            Retry = new() { Applies = static _ => false },
        };
    }

    public async ValueTask DisposeAsync()
    {
        await _watch.DisposeAsync();
        _cluster.Dispose();
        await _server.DisposeAsync();
    }

    [Fact]
    public async Task A_watch_stays_on_a_member_of_an_idle_cluster()
    {
        await ReceiveAsync(await ConnectAsync(), First);

        Assert.Null(await CountChecksUntilFailureAsync(checksMax: 100));
    }

    [Fact]
    public async Task A_watch_that_falls_silent_starts_again_at_its_last_revision_and_then_waits_twice_as_long()
    {
        _clusterRevision = First + 2;
        var silent = await ConnectAsync();
        await ReceiveAsync(silent, First);
        await ReceiveAsync(silent, First + 1);

        // The first five checks have seen events.
        Assert.Equal(10, await CountChecksUntilFailureAsync());
        Assert.Equal(First + 1, (await ConnectAsync()).Request.StartRevision);
        Assert.Equal(10, await CountChecksUntilFailureAsync());
        await ConnectAsync();
        Assert.Equal(20, await CountChecksUntilFailureAsync());
    }

    [Fact]
    public async Task A_watch_stays_on_a_member_that_is_sending_a_backlog()
    {
        _clusterRevision = 1_000_000;
        var slow = await ConnectAsync();

        for (var revision = First; revision < First + 20; revision++)
        {
            await ReceiveAsync(slow, revision);
            Assert.Null(await CountChecksUntilFailureAsync(checksMax: 4));
        }
    }

    private async Task<OpenWatch> ConnectAsync()
    {
        var next = _watch.NextAsync();
        var opened = await _member.Opened.Reader.ReadAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        await opened.Responses.WriteAsync(new() { Header = new(), Created = true });
        await next;
        return opened;
    }

    private async Task ReceiveAsync(OpenWatch stream, long revision)
    {
        await stream.Responses.WriteAsync(new() { Header = new(), Events = { new Event { Kv = new() { ModRevision = revision } } } });
        Assert.Equal(revision, Assert.Single(await _watch.NextAsync()).Revision);
    }

    private async Task<int?> CountChecksUntilFailureAsync(int checksMax = 100)
    {
        for (var checks = 1; checks <= checksMax; checks++)
        {
            var next = _watch.NextAsync();
            _time.Advance(TimeSpan.FromSeconds(1));
            if (await Record.ExceptionAsync(() => next) is { } error)
                return Assert.IsType<RpcException>(error).StatusCode == StatusCode.Unavailable ? checks : throw error;
        }

        return null;
    }

    private sealed record OpenWatch(WatchCreateRequest Request, IServerStreamWriter<WatchResponse> Responses);

    private sealed class ScriptedWatches : Watch.WatchBase
    {
        public Channel<OpenWatch> Opened { get; } = Channel.CreateUnbounded<OpenWatch>();

        public override async Task Watch(
            IAsyncStreamReader<WatchRequest> requestStream, IServerStreamWriter<WatchResponse> responseStream, ServerCallContext context)
        {
            await foreach (var request in requestStream.ReadAllAsync(context.CancellationToken))
                Opened.Writer.TryWrite(new(request.CreateRequest, responseStream));
        }
    }
}
