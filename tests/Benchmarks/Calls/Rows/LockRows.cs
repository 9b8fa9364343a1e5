// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.Etcd.Locks;
using static Raft.Benchmarks.Calls.Rows.Fixture;
using Lock = Raft.Protocol.Etcd.Locks.Lock;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>The rows of locks and elections. Each call has a name of its own, so none waits for another.</summary>
internal static class LockRows
{
    public static IEnumerable<CallRow> All =>
    [
        new(Lock.Descriptor, "Lock", static (trial, fixture) => trial.TimeAsync(NewLock(fixture))),
        new(Lock.Descriptor, "Unlock", UnlockAsync),
        new(Election.Descriptor, "Campaign", static (trial, fixture) => trial.TimeAsync(NewCampaign(fixture))),
        AsLeader("Proclaim", static (trial, leader) => trial.TimeAsync(new ProclaimRequest { Leader = leader, Value = leader.Name })),
        AsLeader("Leader", static (trial, leader) => trial.TimeAsync(new LeaderRequest { Name = leader.Name })),
        AsLeader("Observe", static (trial, leader) => trial.TimeAsync(new LeaderRequest { Name = leader.Name }, until: leader.Key)),
        AsLeader("Resign", static (trial, leader) => trial.TimeAsync(new ResignRequest { Leader = leader })),
    ];

    private static LockRequest NewLock(Fixture fixture) => new() { Name = Bytes(fixture.NewName()), Lease = LeaseOfLocks };

    private static CampaignRequest NewCampaign(Fixture fixture) =>
        new() { Name = Bytes(fixture.NewName()), Lease = LeaseOfLocks, Value = fixture.NewSingleValue() };

    private static async Task UnlockAsync(CallTrial trial, Fixture fixture)
    {
        var held = await new Lock.LockClient(fixture.Leader).LockAsync(NewLock(fixture));
        await trial.TimeAsync(new UnlockRequest { Key = held.Key });
    }

    private static CallRow AsLeader(string method, Func<CallTrial, LeaderKey, Task> run) =>
        new(Election.Descriptor, method, async (trial, fixture) =>
        {
            var won = await new Election.ElectionClient(fixture.Leader).CampaignAsync(NewCampaign(fixture));
            await run(trial, won.Leader);
        });
}
