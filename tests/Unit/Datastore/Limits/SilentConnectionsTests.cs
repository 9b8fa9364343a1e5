// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Server.Connections.Accepting;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Limits.Tests;

public sealed class SilentConnectionsTests : IDisposable
{
    private readonly LimitTable _limits = TestLimits.Create(mebibytes: 256);
    private readonly CallerAccounts _accounts;
    private readonly SilentConnectionRelief _relief;
    private readonly List<string?> _causes = [];
    private int _addresses;

    public SilentConnectionsTests()
    {
        _accounts = new(_limits, new ServerOptions { Memory = new(256L << 20) });
        _accounts.Silent.Closed += (_, limit) => _causes.Add(limit?.Name);
        _relief = new(_accounts, _limits, TimeProvider.System, NullLogger<SilentConnectionRelief>.Instance);
    }

    public void Dispose() => _relief.Dispose();

    [Fact]
    public async Task A_member_with_capacity_closes_no_silent_connection()
    {
        var fleet = ConnectUpTo(300);
        fleet.ForEach(_accounts.Silent.Mark);

        Assert.Equal(300, ConnectUpTo(300).Count);
        await _relief.RelieveAsync();

        Assert.DoesNotContain(fleet, static connection => connection.IsReset);
    }

    [Fact]
    public void A_full_member_closes_the_oldest_silent_connections_and_only_as_many_as_it_needs()
    {
        var fleet = ConnectUpTo(int.MaxValue);
        fleet[100..200].ForEach(_accounts.Silent.Mark);
        fleet[100].IsStillSilent = false;

        Assert.Equal(10, ConnectUpTo(10).Count);

        Assert.Equal(fleet[101..111], fleet.FindAll(static connection => connection.IsReset));
        Assert.Equal(Enumerable.Repeat("connection_memory", 10), _causes);
        Assert.Equal(89, ConnectUpTo(int.MaxValue).Count);
    }

    [Fact]
    public void A_closed_connection_that_ends_later_is_not_released_twice()
    {
        var fleet = ConnectUpTo(int.MaxValue);
        _accounts.Silent.Mark(fleet[0]);
        Assert.Single(ConnectUpTo(1));

        fleet[0].Account!.Dispose();

        Assert.Empty(ConnectUpTo(1));
    }

    [Fact]
    public void Only_a_connection_that_has_watches_is_closed_for_a_watch()
    {
        var fleet = ConnectUpTo(3);
        fleet[1].Account!.Owner.Add(Resource.Watches, _limits.Watches.Capacity);
        fleet[..2].ForEach(_accounts.Silent.Mark);

        Assert.Null(_accounts.CheckWatch(fleet[2].Account!.Owner));

        Assert.Equal([false, true, false], fleet.Select(static connection => connection.IsReset));
    }

    [Fact]
    public async Task Silent_connections_return_the_memory_that_they_have_borrowed_once_a_call_waits_for_it()
    {
        _ = new MemoryLoan(_limits, _accounts);
        var fleet = ConnectUpTo(int.MaxValue);
        fleet.ForEach(_accounts.Silent.Mark);
        await _relief.RelieveAsync();
        Assert.Empty(_causes);

        var wanted = _limits.ListParts.Size / 2;
        using var wait = _limits.ListParts.BeginWait(caller: null, wanted);
        await _relief.RelieveAsync();

        Assert.InRange(_limits.ListParts.Capacity, wanted, wanted * 1.1);
    }

    [Fact]
    public async Task A_snapshot_takes_the_slot_of_a_silent_client_and_of_no_other()
    {
        var slots = new Slots(_limits.SnapshotExports, _accounts.Silent, LimitErrors.TooManyCalls);
        var (bystander, silent, healthy, waiting) = (Connect(), Connect(), Connect(), Connect());
        silent.Held = await slots.TakeAsync(silent.Caller);
        healthy.Held = await slots.TakeAsync(healthy.Caller);
        _accounts.Silent.Mark(bystander);
        await Assert.ThrowsAsync<RpcException>(() => slots.TakeAsync(waiting.Caller).AsTask());

        _accounts.Silent.Mark(silent);
        using var slot = await slots.TakeAsync(waiting.Caller);

        Assert.Equal((false, true, false), (bystander.IsReset, silent.IsReset, healthy.IsReset));
    }

    [Fact]
    public async Task Unsent_events_close_no_connection_but_a_stop_closes_the_silent_ones()
    {
        var (silent, healthy) = (Connect(), Connect());
        silent.Account!.Owner.Add(Resource.Watches, 1);
        _accounts.Silent.Mark(silent);
        _limits.UnsentEventMemory.Add(2 * _limits.UnsentEventMemory.Capacity);
        await _relief.RelieveAsync();
        Assert.False(silent.IsReset);

        _accounts.Silent.ResetAll();

        Assert.Equal((true, false), (silent.IsReset, healthy.IsReset));
    }

    private Connection Connect() => ConnectUpTo(1).Single();

    /// <summary>Each connection has its own address. Stops at the first refusal.</summary>
    private List<Connection> ConnectUpTo(int count) =>
    [
        .. Enumerable.Range(0, count)
            .Select(_ => ConnectionAccount.TryOpen(_accounts, new IPEndPoint(++_addresses, 1), MemoryLimits.TlsConnectionBytes))
            .TakeWhile(static account => account is not null)
            .Select(static account => new Connection(account!)),
    ];

    private sealed class Connection(ConnectionAccount account) : ISilentConnection
    {
        private readonly TaskCompletionSource _ended = new();

        public ConnectionAccount? Account => account;

        public bool IsStillSilent { get; set; } = true;

        public bool IsReset => Ended.IsCompleted;

        public Task Ended => _ended.Task;

        public IDisposable? Held { get; set; }

        public Caller Caller => new(new FeatureCollection { [typeof(ConnectionAccount)] = account });

        public void Reset()
        {
            Held?.Dispose();
            _ended.SetResult();
        }
    }
}
