// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text.RegularExpressions;
using Raft.Processes;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Agent.Tests.Following.StandbyPair;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.Agent.Tests.Following;

/// <summary>The time between the freeze of a source and its release.</summary>
[Trait("Needs", "programs")]
public sealed class FreezeTests
{
    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_release_is_pending_until_etcd_returns_and_never_follows_a_forced_promotion()
    {
        await using var pair = new StandbyPair(isEtcd: true);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        var etcd = pair.Source.Members[0];
        async Task AbandonWhileStoppedAsync()
        {
            await pair.PromoteAsync();
            await etcd.Process!.KillAsync();
            await pair.ChangePhaseAsync(Phase.Following);
            Assert.True((bool)(await pair.PromoteAsync("--dry-run", "-o=json")).Json["releasePending"]!);
            Assert.Matches("its release is pending", (await pair.PromoteAsync(expected: 75, "--source-stopped")).Error);
        }

        await AbandonWhileStoppedAsync();
        pair.Source.Restart(etcd);
        await pair.WaitAsync("the release", static status => !status.State.IsReleasePending);
        await AwaitWriteAsync(pair.SourceCalls);

        // The agent continues with the belief that the standby still follows.
        await AbandonWhileStoppedAsync();
        await pair.WaitAsync("silence", static status => !status.State.HasSourceAt(status.NowUnixMs));
        await pair.Standby.Agent.SuspendAsync();
        await pair.PromoteAsync("--force");
        await pair.RestartFrozenEtcdAsync();
        await pair.Standby.Agent.ResumeAsync();

        Assert.Equal(0, await pair.Standby.Agent.WaitForExitAsync());
        Assert.Matches("corrupt", await RejectionAsync(PutAsync(pair.SourceCalls, "late")));
    }

    [Fact]
    public async Task The_other_members_stand_in_for_the_only_endpoint()
    {
        await using var pair = new StandbyPair(isEtcd: true, sourceSize: 3);
        await pair.StartSourceAsync();
        var given = pair.Source.Members[0];
        await pair.FollowAsync(given.ClientUrl);

        await pair.PromoteAsync(expected: 75, "--stop-command", $"kill -KILL {given.Process!.Id}; exit 123");
        Assert.Matches("is not frozen", (await pair.PromoteAsync("--cancel")).Output);

        await AwaitWriteAsync(pair.SourceCalls);
        await pair.AssertCaughtUpAsync();
        Assert.Matches("has responded", (await pair.PromoteAsync(expected: 75, "--force")).Error);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_silent_network_does_not_count_as_the_stop_of_etcd()
    {
        await using var pair = new StandbyPair(isEtcd: true);
        await using var relay = new TcpRelay(pair.Source.Members[0].ClientPort);
        pair.Source.Start(pair.Source.Members[0], options: $"--advertise-client-urls={relay.Url}");
        await Task.WhenAll(pair.Source.WaitUntilReadyAsync(), pair.Standby.StartMembersAsync());
        await pair.FollowAsync(relay.Url);
        await pair.PromoteAsync();

        relay.SilencedOpening = "";
        await pair.WaitAsync("the warning", static status => status.State.IsUnwatched);
        await pair.DisarmAsync();
        await PutAsync(pair.SourceCalls, "missed");
        await pair.Source.Members[0].Process!.KillAsync();

        Assert.Matches("writes may have been missed", (await pair.PromoteAsync(expected: 75, "--source-stopped")).Error);
        Assert.Matches("is a standby", await RejectionAsync(PutAsync(pair.StandbyCalls, "own")));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task The_leases_are_read_before_the_freeze()
    {
        await using var pair = new StandbyPair(isEtcd: true);
        await pair.StartSourceAsync();
        await using var relay = new TcpRelay(pair.Source.Members[0].ClientPort) { RoundTrip = TimeSpan.FromMilliseconds(80) };
        var (leases, alarms) = (new Lease.LeaseClient(pair.SourceCalls), new Maintenance.MaintenanceClient(pair.SourceCalls));
        await Parallel.ForAsync(1, 1_501, async (id, stop) => await leases.LeaseGrantAsync(new() { ID = id, TTL = 600 }, null, null, stop));
        await pair.FollowAsync(relay.Url);
        await Until.TrueAsync("the leases have been copied", async () =>
            (await new Lease.LeaseClient(pair.StandbyCalls).LeaseLeasesAsync(new())).Leases.Count == 1_500);
        await leases.LeaseRevokeAsync(new() { ID = 7 });
        await leases.LeaseGrantAsync(new() { ID = 7, TTL = 900 });

        var promotion = pair.PromoteAsync();
        await Until.TrueAsync("etcd is frozen", async () => (await alarms.AlarmAsync(new())).Alarms.Count > 0);
        var queries = await CountQueriesAsync();
        await promotion;

        Assert.Equal(queries, await CountQueriesAsync());
        await pair.PromoteAsync("--stop-command", pair.StopCommand);
        Assert.Equal(900, await RenewAsync(pair.StandbyCalls, lease: 7));

        async Task<int> CountQueriesAsync()
        {
            using var http = new HttpClient();
            var metrics = await http.GetStringAsync($"{pair.Source.Members[0].ClientUrl}/metrics");
            var count = Regex.Match(metrics, """grpc_server_started_total\{grpc_method="LeaseTimeToLive".* (\d+)""").Groups[1].Value;
            return int.Parse(count, CultureInfo.InvariantCulture);
        }
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_standby_is_stalled_and_cannot_be_forced_while_another_one_has_frozen_its_source(bool isEtcd)
    {
        await using var pair = new StandbyPair(isEtcd);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        var (source, sourceId) = (new Standby.StandbyClient(pair.SourceCalls), (await ListAsync(pair.SourceCalls)).Header.ClusterId);
        var alarm = new AlarmRequest { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt, MemberID = 7 };
        if (isEtcd)
            await new Maintenance.MaintenanceClient(pair.SourceCalls).AlarmAsync(alarm);
        else
            await source.ChangeAsync(new() { ClusterId = sourceId, Freeze = 7 });

        var stalled = await pair.WaitAsync("a growing lag", static status => status is { State.Stall: not null, LagMs: > 3_000 });
        Assert.Contains("another standby has frozen", stalled.State.Stall, StringComparison.Ordinal);
        Assert.Matches("has responded.*release the source", (await pair.PromoteAsync(expected: 75, "--force")).Error);
        Assert.Matches("corrupt|frozen", await RejectionAsync(PutAsync(pair.SourceCalls, "key")));

        await (isEtcd ? pair.DisarmAsync() : source.ChangeAsync(new() { ClusterId = sourceId, Release = 7 }).ResponseAsync);
        await PutAsync(pair.SourceCalls, "key");
        await pair.AssertCaughtUpAsync();
        await pair.WaitAsync("the end of the stall", static status => status is { State.Stall: null, LagMs: < 3_000 });
    }
}
