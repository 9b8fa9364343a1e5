// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Grpc.Health.V1;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Benchmarks.Calls.Rows;

/// <summary>The rows that concern a whole member or the cluster.</summary>
internal static class MaintenanceRows
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public static IEnumerable<CallRow> Reading =>
    [
        new(Maintenance.Descriptor, "Status", static (trial, _) => trial.TimeAsync(new StatusRequest())),
        new(Maintenance.Descriptor, "Alarm", static (trial, _) => trial.TimeAsync(new AlarmRequest())),
        new(Cluster.Descriptor, "MemberList", static (trial, _) => trial.TimeAsync(new MemberListRequest { Linearizable = true })),
        new(Health.Descriptor, "Check", static (trial, _) => trial.TimeAsync(new HealthCheckRequest())),
        new(Health.Descriptor, "Watch", static (trial, _) => trial.TimeAsync(new HealthCheckRequest(), CallTrial.FirstResponse)),
        OnWholeStore("Hash", new HashRequest()),
        OnWholeStore("HashKV", new HashKVRequest()),
        OnWholeStore("Snapshot", new SnapshotRequest(), Inputs.Uncached),
        OnWholeStore("Defragment", new DefragmentRequest()),
    ];

    /// <summary>These rows discard the history, or start background work that would disturb other rows.</summary>
    public static IEnumerable<CallRow> Disturbing =>
    [
        new(Cluster.Descriptor, "MemberAdd", AddAsync) { SlowWith = Inputs.Basic },
        new(Cluster.Descriptor, "MemberUpdate", UpdateAsync) { SlowWith = Inputs.Basic },
        new(Cluster.Descriptor, "MemberRemove", RemoveAsync) { SlowWith = Inputs.Basic },
        new(Maintenance.Descriptor, "MoveLeader", MoveLeaderAsync) { SlowWith = Inputs.Basic, EtcdWaitsWith = Inputs.Basic },
        new(KV.Descriptor, "Compact", CompactAsync) { SlowWith = Inputs.Basic },
    ];

    private static CallRow OnWholeStore(string method, IMessage request, Inputs further = Inputs.None) =>
        new(Maintenance.Descriptor, method, (trial, _) => trial.TimeAsync(request))
        {
            Inputs = Inputs.Basic | further,
            SlowWith = Inputs.Basic | further,
        };

    private static string NewPeerUrl() => $"http://127.0.0.1:{FreePort.Take()}";

    private static MemberAddRequest NewLearner() => new() { PeerURLs = { NewPeerUrl() }, IsLearner = true };

    /// <summary>etcd accepts a new member only after it has been connected to the others for some seconds.</summary>
    private static async Task<ulong> AddLearnerAsync(Cluster.ClusterClient cluster)
    {
        var deadline = DateTime.UtcNow + Patience;
        while (true)
        {
            try
            {
                return (await cluster.MemberAddAsync(NewLearner())).Member.ID;
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.Unavailable && DateTime.UtcNow < deadline)
            {
                await Task.Delay(RetryInterval);
            }
        }
    }

    private static async Task AddAsync(CallTrial trial, Fixture fixture)
    {
        var cluster = new Cluster.ClusterClient(fixture.Leader);
        var probe = await AddLearnerAsync(cluster);
        await cluster.MemberRemoveAsync(new() { ID = probe });

        await trial.TimeAsync(NewLearner());
        var members = (await cluster.MemberListAsync(new() { Linearizable = true })).Members;
        await cluster.MemberRemoveAsync(new() { ID = members.Single(static member => member.IsLearner).ID });
    }

    private static async Task UpdateAsync(CallTrial trial, Fixture fixture)
    {
        var cluster = new Cluster.ClusterClient(fixture.Leader);
        var learner = await AddLearnerAsync(cluster);
        await trial.TimeAsync(new MemberUpdateRequest { ID = learner, PeerURLs = { NewPeerUrl() } });
        await cluster.MemberRemoveAsync(new() { ID = learner });
    }

    private static async Task RemoveAsync(CallTrial trial, Fixture fixture)
    {
        var learner = await AddLearnerAsync(new(fixture.Leader));
        await trial.TimeAsync(new MemberRemoveRequest { ID = learner });
    }

    private static async Task MoveLeaderAsync(CallTrial trial, Fixture fixture)
    {
        var follower = new Maintenance.MaintenanceClient(fixture.Follower);
        var before = await follower.StatusAsync(new());
        await trial.TimeAsync(new MoveLeaderRequest { TargetID = before.Header.MemberId });
        await follower.MoveLeaderAsync(new() { TargetID = before.Leader });
    }

    private static async Task CompactAsync(CallTrial trial, Fixture fixture)
    {
        var put = await fixture.Kv.PutAsync(fixture.NewPut(fixture.NewPrefix()));
        await trial.TimeAsync(new CompactionRequest { Revision = put.Header.Revision });
    }
}
