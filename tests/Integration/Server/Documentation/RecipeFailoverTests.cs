// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using static Raft.Documentation.Tests.RecipeRuns;

namespace Raft.Documentation.Tests;

/// <summary>Runs the programs of <c>docs/how-to/recipes.md</c> while members fail.</summary>
public sealed class RecipeFailoverTests
{
    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_holder_and_a_leader_that_reach_no_member_stop_when_they_are_replaced()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var other = await cluster.WaitForLeaderAsync();
        var own = cluster.Members.First(member => member != other);
        await using var holder = StartProgram(own.ClientUrl, "lock", "a");
        await using var leader = StartProgram(own.ClientUrl, "election", "a");
        await Task.WhenAll(AwaitAsync(holder, "written"), AwaitAsync(leader, "a leads"));
        await using var nextHolder = StartProgram(other.ClientUrl, "lock", "b");
        await using var nextLeader = StartProgram(other.ClientUrl, "election", "b");

        // A paused member neither responds nor closes its connections.
        await own.Process!.SuspendAsync();

        await Task.WhenAll(AwaitAsync(nextHolder, "written"), AwaitAsync(nextLeader, "b leads"));

        // Both have stopped by now. The limit only allows for their output, on a busy machine.
        await Until.TrueAsync("both have stopped", TimeSpan.FromSeconds(4), () => Task.FromResult(
            holder.Output.Contains("lost the lock", StringComparison.Ordinal)
            && leader.Output.Contains("lost the leadership", StringComparison.Ordinal)));
        Assert.Equal((0, 0), (await holder.WaitForExitAsync(), await leader.WaitForExitAsync()));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_candidate_that_has_left_a_paused_member_keeps_its_key_when_that_member_continues()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        var other = await cluster.WaitForLeaderAsync();
        var paused = cluster.Members.First(member => member != other);
        var kv = new KV.KVClient(cluster.GetChannel(other));
        await kv.PutAsync(new() { Key = Bytes("/elections/scheduler/first") });
        await using var candidate = StartProgram($"{paused.ClientUrl},{other.ClientUrl}", "election", "a");
        var earlier = await AwaitQueueAsync(kv, "/elections/scheduler", 2);

        await paused.Process!.SuspendAsync();
        await kv.DeleteRangeAsync(new() { Key = earlier[0] });
        await AwaitAsync(candidate, "a leads");
        await paused.Process.ResumeAsync();

        // The paused member can delete only the key of the call that it has served.
        Assert.DoesNotContain(Assert.Single(await AwaitQueueAsync(kv, "/elections/scheduler", 1)), earlier);
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task With_several_endpoints_all_programs_outlast_a_restart_of_each_member(bool isGraceful)
    {
        await using var cluster = await LocalCluster.StartAsync(size: 3);
        await using var holder = StartProgram(cluster.Endpoints, "lock", "a");
        await using var leader = StartProgram(cluster.Endpoints, "election", "a");
        await using var instance = StartProgram(cluster.Endpoints, "discovery", "a");
        await using var cache = StartProgram(cluster.Endpoints, "cache");
        await Task.WhenAll(AwaitAsync(holder, "written"), AwaitAsync(leader, "a leads"), AwaitAsync(instance, "instances: a"));
        await using var waiter = StartProgram(cluster.Endpoints, "lock", "b");
        var queue = await AwaitQueueAsync(ClientOf(0), "/locks/report", 2);

        foreach (var (number, member) in cluster.Members.Index())
        {
            await (isGraceful ? member.Process!.TerminateAsync() : member.Process!.KillAsync());
            await using var counter = StartProgram(cluster.Endpoints, "counter");
            Assert.Equal(0, await counter.WaitForExitAsync());
            var other = ClientOf((number + 1) % cluster.Members.Count);
            await LocalCluster.WaitUntilAsync("a put succeeds", cluster.Members.First(each => each != member), async () =>
                await other.PutAsync(new() { Key = Bytes($"/config/{number}") }) is not null);
            await AwaitAsync(cache, $"cache: {number + 1} keys");
            cluster.Restart(member);
            await cluster.WaitUntilReadyAsync(member);
        }

        var kv = ClientOf(0);
        Assert.Equal(("3", "a:8080"), (await GetAsync(kv, "/counter"), await GetAsync(kv, "/services/shop/a")));
        Assert.Equal(queue[0], (await AwaitQueueAsync(kv, "/locks/report", 2))[0]);
        Assert.All([holder, waiter, leader, instance, cache], program => Assert.False(program.HasExited, program.Output));
        Assert.DoesNotContain("registering again", instance.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("written", waiter.Output, StringComparison.Ordinal);
        await kv.DeleteRangeAsync(new() { Key = queue[0] });
        await AwaitAsync(waiter, "written");

        KV.KVClient ClientOf(int member) => new(cluster.GetChannel(cluster.Members[member]));
    }
}
