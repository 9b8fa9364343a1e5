// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Leases;
using Raft.Node.Leases;

namespace Raft.Node.Tests;

public sealed class LeaseDeadlinesTests
{
    private const int TickMs = 100;

    /// <summary>Regression test: revoked leases used to occupy memory until their original deadline.</summary>
    [Fact]
    public void Deadlines_of_revoked_leases_do_not_accumulate()
    {
        var deadlines = new LeaseDeadlines(TickMs, LeaseRules.Standard);
        deadlines.Start(now: 0);
        deadlines.Apply(new LeaseChange(1, new GrantedLease(1, 3600)), applied: default, now: 0);
        for (var lease = 2; lease < 100_000; lease++)
        {
            deadlines.Apply(new LeaseChange(lease, new GrantedLease(lease, 3600)), applied: default, now: 1);
            deadlines.Apply(new LeaseChange(lease, Lease: null), applied: default, now: 1);
        }

        Assert.InRange(deadlines.Scheduled, 1, 2_000);
        Assert.Equal([1L], deadlines.TakeExpired(now: 36_002, max: 10, retryTicks: 30));
    }

    /// <summary>When the ID is reused, the expiry schedule still contains the deadline of the earlier lease.</summary>
    [Fact]
    public void A_lease_with_a_reused_ID_expires_once_at_its_own_deadline()
    {
        var deadlines = new LeaseDeadlines(TickMs, LeaseRules.Standard);
        deadlines.Start(now: 0);
        deadlines.Apply(new LeaseChange(7, new GrantedLease(7, 1)), applied: default, now: 0);
        deadlines.Apply(new LeaseChange(7, Lease: null), applied: default, now: 5);
        deadlines.Apply(new LeaseChange(7, new GrantedLease(7, 1)), applied: default, now: 5);

        Assert.Empty(deadlines.TakeExpired(now: 12, max: 10, retryTicks: 30));
        Assert.Equal([7L], deadlines.TakeExpired(now: 17, max: 10, retryTicks: 30));
    }
}
