// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Robustness.Tests.Testbed;
using static Raft.Robustness.Tests.Guarantees.FaultyCluster;

namespace Raft.Robustness.Tests.Guarantees;

[Trait("Needs", "programs")]
[Collection(Collection)]
public sealed class FreshReadTests
{
    private static readonly RangeRequest Get = new() { Key = Bytes("key") };

    [Fact]
    public Task A_read_on_a_lagging_member_sees_the_last_acknowledged_write() => AssertFreshAsync(async (member, revision) =>
        (await member.KeyValue.RangeAsync(Get, deadline: TestbedCluster.Deadline(10))).Kvs is [var pair] && pair.ModRevision == revision);

    [Theory]
    [InlineData("compares and reads")]
    [InlineData("only compares")]
    [InlineData("only compares in a nested transaction")]
    public Task A_transaction_on_a_lagging_member_sees_the_last_acknowledged_write(string shape) =>
        AssertFreshAsync(async (member, revision) =>
        {
            var isCurrent = new Compare { Key = Get.Key, Target = Compare.Types.CompareTarget.Mod, ModRevision = revision };
            TxnRequest request = shape switch
            {
                "compares and reads" => new() { Compare = { isCurrent }, Success = { new RequestOp { RequestRange = Get } } },
                "only compares" => new() { Compare = { isCurrent } },
                _ => new() { Success = { new RequestOp { RequestTxn = new() { Compare = { isCurrent } } } } },
            };
            var response = await member.KeyValue.TxnAsync(request, deadline: TestbedCluster.Deadline(10));
            return response.Responses is [{ ResponseTxn: { } nested }] ? nested.Succeeded : response.Succeeded;
        });

    [Fact]
    public async Task A_leader_that_is_cut_off_answers_only_serializable_reads()
    {
        await using var cluster = await StartAsync();
        var (leader, other) = (cluster.Leader, cluster.Followers[0]);
        await RepeatAsync(() => PutAsync(leader, "key"));

        // The first read arrives before the leader can notice the fault.
        await cluster.IsolateAsync(leader);
        await AssertUnansweredAsync();
        var revision = await RepeatAsync(() => PutAsync(other, "key"));
        await AssertUnansweredAsync();

        var stale = await leader.KeyValue.RangeAsync(new(Get) { Serializable = true });
        Assert.InRange(stale.Kvs[0].ModRevision, 1, revision - 1);
        Assert.True((await leader.KeyValue.TxnAsync(new())).Succeeded);
        await cluster.HealAsync();
        var fresh = await RepeatAsync(() => leader.KeyValue.RangeAsync(Get, deadline: Soon()).ResponseAsync);
        Assert.InRange(fresh.Kvs[0].ModRevision, revision, long.MaxValue);

        Task AssertUnansweredAsync() =>
            Assert.ThrowsAsync<RpcException>(() => leader.KeyValue.RangeAsync(Get, deadline: Soon()).ResponseAsync);
    }

    /// <summary>A member applies a write only after its own sync, so a slow disk keeps it behind the acknowledgements.</summary>
    /// <param name="sees">Whether a member returns the key with a revision.</param>
    private static async Task AssertFreshAsync(Func<TestbedMember, long, Task<bool>> sees)
    {
        await using var cluster = await StartAsync();
        var lagging = cluster.Followers[0];
        lagging.Shim.SyncDelay = TimeSpan.FromMilliseconds(300);

        for (var round = 0; round < 3; round++)
        {
            // After a failed put, the key could change once more. This put therefore has only one attempt, with ample time.
            var put = await cluster.Leader.KeyValue.PutAsync(new() { Key = Get.Key }, deadline: TestbedCluster.Deadline(60));
            var revision = put.Header.Revision;
            Assert.True(await RepeatAsync(() => sees(lagging, revision)), $"the response lacks the acknowledged revision {revision}");
        }
    }
}
