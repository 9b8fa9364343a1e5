// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Requests;
using Raft.Differential.Tests.Servers;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Differential.Tests.Scenarios;

/// <summary>Sends every kind of request to a learner.</summary>
internal static class LearnerScenario
{
    public static async Task RunAsync(ScenarioReport report)
    {
        await using var etcd = await ComparedServer.ConnectAsync("etcd", TestServers.WithLearnerAsync(TestServers.StartEtcdAsync()));
        await using var raft = await ComparedServer.ConnectAsync("raft", TestServers.WithLearnerAsync(TestServers.StartRaftAsync()));
        var streams = EtcdRelease.IsAtLeast(3, 6) ? KnownDifference.LearnerStreams : null;

        foreach (var request in RpcTable.EmptyRequests().Append(new LeaseKeepAliveRequest { ID = 7 }).Concat(FurtherRequests()))
        {
            var call = new CallStep(request);
            report.Compare(
                call.ToString(), (await etcd.CallAsync(call, now: 1)).ToString(), (await raft.CallAsync(call, now: 1)).ToString(),
                request is LeaseKeepAliveRequest ? streams : null);
        }

        var watch = new WatchStep(0, new() { CreateRequest = new() { Key = KvRequests.Bytes("a") } });
        report.Compare(
            watch.ToString(), (await etcd.WatchAsync(watch, now: 1)).ToString(), (await raft.WatchAsync(watch, now: 1)).ToString(),
            streams);
    }

    private static IEnumerable<IMessage> FurtherRequests() =>
    [
        new RangeRequest { Key = KvRequests.Bytes("a") },
        new RangeRequest { Key = KvRequests.Bytes("a"), Serializable = true },
        new RangeRequest { Key = KvRequests.Bytes("a"), Serializable = true, Revision = 99 },
        new PutRequest { Key = KvRequests.Bytes("a") },
        new TxnRequest { Success = { new RequestOp { RequestRange = new() { Key = KvRequests.Bytes("a"), Serializable = true } } } },
        new MemberListRequest { Linearizable = true },
    ];
}
