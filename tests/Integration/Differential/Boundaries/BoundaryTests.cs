// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Differential.Tests.Comparison;
using Raft.Differential.Tests.Servers;
using Raft.Protocol.Etcd;
using Raft.Protocol.Etcd.Elections;
using Raft.Protocol.Etcd.Locks;

namespace Raft.Differential.Tests.Boundaries;

public sealed class BoundaryTests
{
    private static IEnumerable<IMessage> Requests => BoundaryRequests.All.SelectMany(BoundaryValues.Vary).Distinct();

    [Fact]
    [Trait("Duration", "slow")]
    public async Task Returns_the_same_results_as_etcd_for_the_boundary_values_of_every_field()
    {
        var requests = new Queue<IMessage>(Requests.Where(IsComparable));
        Assert.NotEmpty(requests);
        var problems = new List<string>();
        while (requests.Count > 0)
        {
            await using var pair = await ServerPair.StartAsync();
            while (requests.TryDequeue(out var request))
            {
                if (await pair.RunAsync(BoundaryRequests.Surround(request)) is not { } difference) continue;
                problems.Add($"{MessageText.Of(request)}\n{difference.Summary}");
                break; // The servers may have diverged.
            }
        }

        Assert.True(problems.Count == 0, string.Join('\n', problems));
    }

    /// <summary>Most of these requests crash etcd 3.5, so they cannot be compared.</summary>
    [Fact]
    public async Task Rejects_unknown_sort_options_and_ignores_unknown_alarm_actions()
    {
        await using var server = await ComparedServer.ConnectAsync("raft", TestServers.StartRaftAsync());
        foreach (var request in Requests.Where(HasUnknownOption))
        {
            var result = await server.CallAsync(new(request), now: 1);
            Assert.Equal(request is AlarmRequest ? StatusCode.OK : StatusCode.InvalidArgument, result.Code);
        }

        Assert.Empty(Assert.IsType<AlarmResponse>((await server.CallAsync(new(new AlarmRequest()), now: 1)).Message).Alarms);
    }

    private static bool IsComparable(IMessage request) => request switch
    {
        // Each server grants a lease with a random ID, which no response announces.
        LockRequest { Lease: 0 } or CampaignRequest { Lease: 0 } => false,
        ProclaimRequest { Leader.Lease: 0 } or ResignRequest { Leader.Lease: 0 } => false,

        // WatchStartScenario covers these.
        WatchCreateRequest { StartRevision: < 0 } => false,
        _ => !HasUnknownOption(request),
    };

    private static bool HasUnknownOption(IMessage? request) => request switch
    {
        RangeRequest range => !Enum.IsDefined(range.SortOrder) || !Enum.IsDefined(range.SortTarget),
        TxnRequest txn => txn.Success.Any(operation => HasUnknownOption(operation.RequestRange)),
        AlarmRequest alarm => !Enum.IsDefined(alarm.Action),
        _ => false,
    };
}
