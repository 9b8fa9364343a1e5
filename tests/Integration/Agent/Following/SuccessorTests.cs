// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Logging.Abstractions;
using Raft.AgentApi;
using Raft.Processes;

namespace Raft.Agent.Tests.Following;

[Trait("Needs", "programs")]
public sealed class SuccessorTests
{
    [Fact]
    public async Task Only_a_promoted_standby_of_the_cluster_counts_as_its_successor()
    {
        await using var pair = new StandbyPair(isEtcd: false);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        var (source, standby) = (pair.Source.Members[0].ClientUrl, pair.Standby.Cluster.Members[0].ClientUrl);
        var id = (await pair.ReadAsync()).State.SourceClusterId;
        Assert.False((await CheckAsync(standby, id)).IsReplaced);

        await pair.PromoteAsync();

        Assert.True((await CheckAsync(standby, id)).IsReplaced);
        Assert.False((await CheckAsync(standby, id + 1)).IsReplaced);
        Assert.False((await CheckAsync(source, id)).IsReplaced);
        Assert.False((await CheckAsync($"https://127.0.0.1:{FreePort.Take()}", id)).IsReplaced);
        Assert.Contains("may have replaced", (await CheckAsync(standby.Replace("http", "https"), id)).Failure?.Message);
    }

    [Fact]
    public async Task Only_another_cluster_that_accepts_writes_counts_as_a_returned_source()
    {
        await using var pair = new StandbyPair(isEtcd: false);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        var (source, standby) = (pair.Source.Members[0].ClientUrl, pair.Standby.Cluster.Members[0].ClientUrl);
        var id = (await pair.ReadAsync()).Header.ClusterId;
        Assert.True(await IsWritableAsync(source, id));

        await pair.PromoteAsync();

        Assert.False(await IsWritableAsync(source, id));
        Assert.False(await IsWritableAsync(standby, id));
        Assert.False(await IsWritableAsync($"http://127.0.0.1:{FreePort.Take()}", id));
    }

    private static async Task<bool> IsWritableAsync(string url, ulong promoted)
    {
        using var stop = new CancellationTokenSource();
        var (members, runner) = (new MemberAccess([new(url, url)], null), new TaskRunner(NullLogger.Instance));
        Task running = runner.RunAsync(new OldSourceTask(new(members, members), promoted), stop.Token);
        await Until.TrueAsync("a report", () => runner.Status.IsOldSourceWritable is not null);
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return runner.Status.IsOldSourceWritable == true;
    }

    private static Task<AgentResult> CheckAsync(string url, ulong clusterId)
    {
        var members = new MemberAccess([new(url, url)], url.StartsWith("https", StringComparison.Ordinal) ? "missing-secret" : null);
        return new TaskRunner(NullLogger.Instance)
            .RunAsync(new SuccessorTask(new(members, members), clusterId), TestContext.Current.CancellationToken);
    }
}
