// SPDX-License-Identifier: Apache-2.0

using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Raft.Client.Connections;
using static Raft.Transport.Tests.TestMessages;

namespace Raft.Transport.Tests;

public sealed class HostLookupTests : IDisposable
{
    private readonly ManualResetEventSlim _answer = new();
    private readonly FakeTimeProvider _time = new();
    private int _lookups;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        _answer.Set();
        _answer.Dispose();
    }

    [Fact]
    public async Task Callers_share_a_lookup_that_blocks_no_thread_of_the_pool_and_its_answer_is_not_kept()
    {
        var lookup = new HostLookup(_ => Thread.CurrentThread.IsThreadPoolThread ? [] : ResolveSlowly(), _time);
        var callers = Enumerable.Range(0, 100).Select(_ => lookup.ResolveAsync("peer.test", Stop)).ToList();

        _answer.Set();

        Assert.All(await Task.WhenAll(callers), addresses => Assert.Equal([IPAddress.Loopback], addresses));
        Assert.Equal(1, _lookups);
        await lookup.ResolveAsync("peer.test", Stop);
        Assert.Equal(2, _lookups);
    }

    [Fact]
    public async Task A_lookup_that_hangs_does_not_hold_back_the_answer_of_a_name_server_that_has_returned()
    {
        var lookup = new HostLookup(_ => Volatile.Read(ref _lookups) == 0 ? ResolveSlowly() : [IPAddress.IPv6Loopback], _time);
        var caller = lookup.ResolveAsync("peer.test", Stop);
        await Until.TrueAsync("the first lookup has started", () => _lookups == 1);

        _time.Advance(HostLookup.SlowTime);

        Assert.Equal([IPAddress.IPv6Loopback], await caller);
    }

    [Fact]
    public async Task A_lookup_that_outlasts_the_time_to_connect_leads_to_a_connection_and_a_warning()
    {
        var options = Options(One) with { Lookup = new(_ => ResolveSlowly(), TimeProvider.System) };
        await using var one = await TestPeer.StartAsync(options);
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers((Two, [$"http://peer.test:{two.Port}"]));
        await Until.TrueAsync("the lookup is slow", () => _lookups == 2);

        await Task.Delay(options.ConnectTimeout / 4, Stop); // the slowness that is under test
        _answer.Set();

        await one.UntilConnectedAsync(Two);
        await one.Log.UntilContainsAsync("name server");
    }

    [Fact]
    public async Task A_connected_peer_gets_requests_while_no_name_server_answers()
    {
        var isDown = false;
        var lookup = new HostLookup(_ => isDown ? throw new SocketException((int)SocketError.TryAgain) : [IPAddress.Loopback], _time);
        await using var one = await TestPeer.StartAsync(Options(One) with { Lookup = lookup });
        await using var two = await TestPeer.StartAsync(Options(Two));
        one.SetPeers((Two, [$"http://peer.test:{two.Port}"]));
        await one.UntilConnectedAsync(Two);

        isDown = true;

        Assert.Equal(42UL, (await one.Transport.ReadIndexAsync(Two, term: default, Stop)).Value);
        one.SetPeers((new(3), ["http://other.test:1"]));
        await one.Log.UntilContainsAsync("the lookup of the name other.test has failed");
    }

    private IPAddress[] ResolveSlowly()
    {
        Interlocked.Increment(ref _lookups);
        _answer.Wait();
        return [IPAddress.Loopback];
    }
}
