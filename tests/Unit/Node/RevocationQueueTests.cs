// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.KeyValue.Leases;
using Raft.Node.Leases;

namespace Raft.Node.Tests;

public sealed class RevocationQueueTests
{
    private static readonly LogIndex EarlierIndex = new(9);
    private static readonly LogIndex BatchIndex = new(10);

    private readonly RevocationQueue _queue = new();

    [Fact]
    public void Schedules_leases_in_round_robin_order_until_they_are_deleted()
    {
        ApplyBatch(1);
        ApplyBatch(2);
        Assert.Equal(1, _queue.Tick(EarlierIndex));

        ApplyBatch(1);
        Assert.Equal(2, _queue.Tick(EarlierIndex));

        _queue.Apply(new LeaseChange(2, Lease: null));
        Assert.Equal(1, _queue.Tick(EarlierIndex));
    }

    [Fact]
    public void Pauses_for_as_many_ticks_as_a_batch_was_in_flight()
    {
        ApplyBatch(1);
        _queue.HandleProposed(BatchIndex, isForExpiry: false);

        LogIndex[] applied = [EarlierIndex, EarlierIndex, BatchIndex, BatchIndex, BatchIndex];
        Assert.Equal([null, null, null, null, 1], applied.Select(_queue.Tick));
    }

    [Fact]
    public void A_new_leader_does_not_wait_for_a_batch_from_its_earlier_term()
    {
        ApplyBatch(1);
        _queue.HandleProposed(BatchIndex, isForExpiry: false);

        _queue.Start();

        Assert.Equal(1, _queue.Tick(EarlierIndex));
    }

    private void ApplyBatch(long lease) => _queue.Apply(new LeaseChange(lease, new GrantedLease(lease, 60, IsRevoking: true)));
}
