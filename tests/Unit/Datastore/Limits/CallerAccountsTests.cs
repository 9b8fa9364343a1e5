// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Calls.Admission.Requests;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Limits.Tests;

public sealed class CallerAccountsTests
{
    private readonly LimitTable _limits = TestLimits.Create(mebibytes: 256);
    private readonly Caller _caller = new(new FeatureCollection());
    private readonly CallerAccounts _accounts;

    public CallerAccountsTests() => _accounts = new(_limits, new ServerOptions { Memory = new(256L << 20) });

    [Fact]
    public void A_connection_leaves_streams_to_its_address_which_leaves_some_to_its_user_who_leaves_some_to_others()
    {
        Assert.Equal(2_520, FillWithStreams(_accounts.Open("a", "1")));
        foreach (var (user, address) in new[] { ("a", "1"), ("a", "2"), ("b", "1") })
            Assert.InRange(FillWithStreams(_accounts.Open(user, address)), 50, 200);
    }

    [Fact]
    public void Many_leaking_callers_leave_room_for_a_small_one_and_for_their_own_short_calls()
    {
        var leaking = Enumerable.Range(0, 20).Select(number => _accounts.Open(user: null, $"{number}")).ToList();
        for (var round = 0; round < 200; round++)
            leaking.ForEach(holder => TryStartStream(holder));

        Assert.True(TryStartStream(_accounts.Open(user: null, "other")));
        Assert.All(leaking, holder => Assert.Null(_accounts.CheckShortCall(holder)));
    }

    [Fact]
    public void Leaked_connections_of_a_user_keep_out_no_other_user_at_the_same_address()
    {
        var open = new List<ConnectionAccount> { Connect()! };
        while (open[^1].Identify(_caller, "careless") is not null)
            open.Add(Connect()!);
        open.Add(Connect()!);

        Assert.True(TryStartStream(open[^1].Identify(_caller, "other")!));
        var top = _accounts.Read()[0];
        Assert.Equal(("careless", "127.0.0.1", open.Count - 2L), (top.User, top.Address, top.Connections));
        Assert.InRange(open.Count * (long)(MemoryLimits.TlsConnectionBytes + MemoryLimits.PrepaidBytes), 70 << 20, 88 << 20);
        open.ForEach(static connection => connection.Dispose());
        Assert.Empty(_accounts.Read());
    }

    [Fact]
    public void Leaked_connections_leave_streams_to_the_other_clients_at_their_address()
    {
        var first = Connect()!;
        while (Connect() is not null)
        {
        }

        Assert.InRange(FillWithStreams(first.Owner), 100, 500);
    }

    [Fact]
    public void A_thousand_agents_fit_into_the_least_memory_and_borrow_from_responses_and_writes()
    {
        _ = new MemoryLoan(_limits, _accounts);
        var keptParts = Enumerable.Range(1, 2_000).TakeWhile(address => Connect(address) is not null)
            .Select(_ => (_limits.ListParts.GetKeptPart!(), _limits.WriteMemory.GetKeptPart!())).ToList();

        Assert.InRange(keptParts.Count, 1_000, 1_050);
        Assert.Equal([(1, 1), (1 / 8.0, 1 / 3.0)], [keptParts[300], keptParts[^1]]);
    }

    private ConnectionAccount? Connect(long address = 0x0100007f) =>
        ConnectionAccount.TryOpen(_accounts, new IPEndPoint(address, 1), MemoryLimits.TlsConnectionBytes);

    private int FillWithStreams(Holder holder) => Enumerable.Repeat(holder, int.MaxValue).TakeWhile(TryStartStream).Count();

    private bool TryStartStream(Holder holder)
    {
        var isAdmitted = _accounts.CheckStream(holder) is null;
        new CallLimiter.OpenCall(holder, isStream: true).Charge(isAdmitted ? 1 : 0);
        return isAdmitted;
    }
}
