// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Raft.Limits.Tests;
using Raft.Protocol.Etcd;
using Raft.Server.Api.Leases;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Limits;
using Raft.Serving;
using Raft.Serving.Tests.Watching;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.ServerComponents.Tests;

public sealed class LeaseKeysReadTests : IDisposable
{
    private const long Lease = 7;

    private static readonly ByteString[] Keys = [.. Enumerable.Range(0, 5_000).Select(static number => Bytes($"{number:d4}"))];

    private readonly MeasuredStore _ordered = new();
    private readonly LimitTable _limits = TestLimits.Create();
    private readonly ConcurrentStore _store;
    private readonly ResponseBudget _budget;
    private readonly ReadScheduler _reads;

    public LeaseKeysReadTests()
    {
        _store = new(_ordered);
        _budget = new(_limits, TimeProvider.System);
        _reads = new(_limits, _budget, TimeProvider.System);
        Apply(new LeaseGrantRequest { ID = Lease, TTL = 60 });
        Apply(Keys.Select(static key => new PutRequest { Key = key, Lease = Lease }));
    }

    /// <summary>Regression test: the read began again when it moved to the background.</summary>
    [Fact]
    public async Task Reads_each_key_of_a_large_lease_once_and_at_one_revision()
    {
        var (revision, moves) = (_store.Revision, _ordered.CursorMoves);
        _ordered.BeforeCursor = () => Apply(new DeleteRangeRequest { Key = Keys[^1] });

        var lease = await ReadAsync();

        Assert.Equal(Keys, lease.Keys);
        Assert.Equal((revision, 50), (lease.Header.Revision, lease.TTL));
        Assert.InRange(_ordered.CursorMoves - moves, Keys.Length, Keys.Length + 10);
    }

    [Fact]
    public async Task A_read_that_waits_for_a_thread_holds_neither_memory_nor_its_view()
    {
        _limits.ExpensiveReads.Size = 1;
        using var release = new SemaphoreSlim(0);
        var other = _reads.RunExpensiveAsync(() => release.Wait(Timeout.Infinite), TestContext.Current.CancellationToken);

        var reading = ReadAsync();
        var reservedBytes = _budget.ReservedBytes;
        Apply(new DeleteRangeRequest { Key = Keys[0] });
        release.Release();
        await other;

        Assert.Equal(0, reservedBytes);
        Assert.Equal(Keys[1..], (await reading).Keys);
    }

    [Fact]
    public async Task Reports_a_lease_that_has_ended_since_the_leader_answered()
    {
        Apply(new LeaseRevokeRequest { ID = Lease });

        Assert.Equal(new() { Header = new() { Revision = _store.Revision }, ID = Lease, TTL = -1 }, await ReadAsync());
    }

    public void Dispose()
    {
        _store.Dispose();
        _ordered.Dispose();
    }

    private async Task<LeaseTimeToLiveResponse> ReadAsync() =>
        await LeaseKeysRead.RunAsync(_reads, new DefaultHttpContext(), _store, identity: null, new() { ID = Lease, TTL = 50 });

    private void Apply(params IEnumerable<IMessage> requests)
    {
        var transaction = _store.Begin();
        foreach (var request in requests)
        {
            Assert.Null(transaction.Apply(Command(request)).Error);
        }

        _store.Commit(transaction);
    }
}
