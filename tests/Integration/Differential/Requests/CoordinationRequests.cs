// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Differential.Tests.Comparison;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.Etcd.Locks;

namespace Raft.Differential.Tests.Requests;

/// <summary>Generates uncontended lock and election requests. Each lease has its own lock and election, so that no call blocks.</summary>
internal sealed class CoordinationRequests(RandomChoices random)
{
    private const long NoLease = 7;

    private static readonly long[] Leases = [1001, 1002];

    public IEnumerable<CallStep> Any() => random.Weighted<IEnumerable<CallStep>>(
        (2, () => [new(new LeaseGrantRequest { ID = random.Pick(Leases), TTL = 3000 })]),
        (4, () => LockAnew(Lease())),
        (2, () => [new(new UnlockRequest { Key = Key("lock", Lease()) })]),
        (4, () => CampaignAnew(Lease())),
        (3, CampaignAndProclaim),
        (2, () => [new(new ProclaimRequest { Leader = Leader(Lease()), Value = KvRequests.Bytes("later") })]),
        (3, () => [new(new LeaderRequest { Name = KvRequests.Bytes($"election-{Lease()}") })]),
        (2, () => [new(new ResignRequest { Leader = Leader(Lease()) })]));

    private long Lease() => random.Percent(8) ? NoLease : random.Pick(Leases);

    /// <summary>Unlike in etcd, a call whose key exists takes a revision, after which the servers could not be compared.</summary>
    private static CallStep[] LockAnew(long lease) => [new(new UnlockRequest { Key = Key("lock", lease) }), new(Lock(lease))];

    private CallStep[] CampaignAnew(long lease) => [new(new UnlockRequest { Key = Key("election", lease) }), new(Campaign(lease))];

    private static LockRequest Lock(long lease) => new() { Name = KvRequests.Bytes($"lock-{lease}"), Lease = lease };

    private CampaignRequest Campaign(long lease) =>
        new() { Name = KvRequests.Bytes($"election-{lease}"), Lease = lease, Value = KvRequests.Bytes(random.Pick("", "one", "two")) };

    private CallStep[] CampaignAndProclaim()
    {
        var lease = Lease();
        return
        [
            .. CampaignAnew(lease),
            new(new ProclaimRequest { Leader = Leader(lease, revision: Placeholders.Revision(0)), Value = KvRequests.Bytes("said") }),
            new(new ResignRequest { Leader = Leader(lease, revision: Placeholders.Revision(-random.Below(3))) }),
        ];
    }

    private LeaderKey Leader(long lease) => Leader(lease, Placeholders.Revision(-random.Below(6)));

    private static LeaderKey Leader(long lease, long revision) =>
        new() { Name = KvRequests.Bytes($"election-{lease}"), Key = Key("election", lease), Rev = revision, Lease = lease };

    /// <summary>Builds the ownership key from the lock or election name and the hexadecimal lease ID.</summary>
    private static ByteString Key(string kind, long lease) => KvRequests.Bytes($"{kind}-{lease}/{lease:x}");
}
