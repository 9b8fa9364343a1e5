// SPDX-License-Identifier: Apache-2.0

using Raft.Differential.Tests.Comparison;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Requests;

/// <summary>
/// Generates requests for leases with client-assigned or server-assigned IDs. The leases do not expire during a sequence.
/// </summary>
internal sealed class RandomLeaseRequests(RandomChoices random)
{
    private const long TtlMax = 9_000_000_000;

    private static readonly long[] Ids = [1001, 1002, 1003];

    private int _assigned;

    /// <summary>Returns a lease ID that may or may not have been granted. ID 7 is never granted.</summary>
    public long Id() => random.Weighted<long>(
        (12, () => random.Pick(Ids)), (_assigned > 0 ? 6 : 0, () => Placeholders.Lease(random.Below(_assigned))), (1, () => 7),
        (1, () => -5));

    public IEnumerable<CallStep> Any() => random.Weighted<IEnumerable<CallStep>>(
        (10, () => [new(Grant())]),
        (2, ShortLived),
        (3, () => [new(new LeaseRevokeRequest { ID = Id() })]),
        (3, () => [new(new LeaseKeepAliveRequest { ID = Id() })]),
        (4, () => [new(new LeaseTimeToLiveRequest { ID = Id(), Keys = random.Percent(60) })]),
        (2, () => [new(new LeaseLeasesRequest())]));

    private LeaseGrantRequest Grant()
    {
        if (random.Percent(30))
        {
            _assigned++;
            return new() { TTL = random.Between(1000, 5000) };
        }

        return new()
        {
            ID = Id() is var id && Placeholders.IsLease(id) ? Ids[0] : id,
            TTL = random.Percent(10) ? random.Pick(TtlMax, TtlMax + 1, long.MaxValue) : random.Between(1000, 5000),
        };
    }

    /// <summary>
    /// Grants a lease with a very short TTL, which the servers raise to their minimum, and revokes it before it can expire.
    /// </summary>
    private CallStep[] ShortLived() =>
    [
        new(new LeaseGrantRequest { ID = 1009, TTL = random.Pick(0, -1, 1, 2, long.MinValue) }),
        new(new LeaseRevokeRequest { ID = 1009 }),
    ];
}
