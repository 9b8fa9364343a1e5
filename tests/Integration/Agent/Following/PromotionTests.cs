// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Agent.Tests.Following.StandbyPair;

namespace Raft.Agent.Tests.Following;

[Trait("Needs", "programs")]
public sealed class PromotionTests
{
    [Fact]
    [Trait("Duration", "slow")]
    public async Task An_attempt_ends_and_releases_etcd_unless_etcd_stays_unchanged_and_stops_in_time()
    {
        await using var pair = new StandbyPair(isEtcd: true);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        var alarms = new Maintenance.MaintenanceClient(pair.SourceCalls);
        async Task AssertAbandonedAsync(string reason)
        {
            var status = await pair.WaitAsync("the release", static now => !now.State.IsPromoting && !now.State.MaySourceBeFrozen);
            Assert.Contains(reason, status.State.AbandonedBecause, StringComparison.Ordinal);
            Assert.Matches("is not frozen", (await pair.PromoteAsync(expected: 75, "--source-stopped")).Error);
            Assert.Empty((await alarms.AlarmAsync(new())).Alarms);
            await PutAsync(pair.SourceCalls, "key");
        }

        Assert.Matches("does not serve yet", (await pair.PromoteAsync("--timeout=3s")).Output);
        Assert.Matches("corrupt", await RejectionAsync(PutAsync(pair.SourceCalls, "key")));
        await AssertAbandonedAsync("etcd is still running");

        // Once a stop has begun, only the user gives up.
        Assert.Matches("etcd still responds", (await pair.PromoteAsync(expected: 75, "--timeout=3s", "--stop-command=true")).Error);
        Assert.Matches("corrupt", await RejectionAsync(PutAsync(pair.SourceCalls, "key")));
        await pair.PromoteAsync("--cancel");
        await AssertAbandonedAsync("canceled");

        // Disarming another alarm lifts the freeze, although its alarm remains.
        await pair.PromoteAsync();
        await pair.Standby.Agent.SuspendAsync();
        foreach (var action in new[] { AlarmRequest.Types.AlarmAction.Activate, AlarmRequest.Types.AlarmAction.Deactivate })
            await alarms.AlarmAsync(new() { Action = action, Alarm = AlarmType.Nospace, MemberID = 1 });
        await pair.Standby.Agent.ResumeAsync();
        await AssertAbandonedAsync("freeze has been lifted");

        var revision = await pair.AssertCaughtUpAsync();
        await pair.PromoteAsync();
        await pair.Source.Members[0].Process!.KillAsync();
        await pair.PromoteAsync("--source-stopped");
        Assert.Equal(revision + 1, await PutAsync(pair.StandbyCalls, "key"));
        Assert.Matches("is final", (await pair.PromoteAsync(expected: 75, "--cancel")).Error);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Users_keep_their_passwords_and_later_changes_arrive_or_need_an_approval(bool isEtcd)
    {
        await using var pair = new StandbyPair(isEtcd);
        await pair.StartSourceAsync();
        await pair.EnableAuthenticationAsync();
        await pair.FollowAsync();
        Task LogInAsync(string user, string password) =>
            new Auth.AuthClient(pair.StandbyCalls).AuthenticateAsync(new() { Name = user, Password = password }).ResponseAsync;
        await LogInAsync("patroni", "secret");
        var anonymous = new Standby.StandbyClient(pair.Standby.Cluster.GetChannel(pair.Standby.Cluster.Members[0]));
        Assert.Matches("user name is empty", await RejectionAsync(anonymous.ReadPasswordsAsync(new()).ResponseAsync));
        Assert.Matches("user name is empty", await RejectionAsync(anonymous.ChangeAsync(new() { ForceAtRevision = 1 }).ResponseAsync));

        var auth = new Auth.AuthClient(pair.SourceCalls);
        var permission = new Permission { Key = Bytes("app/"), RangeEnd = Bytes("app0"), PermType = Permission.Types.Type.Readwrite };
        await auth.UserDeleteAsync(new() { Name = "patroni" });
        await auth.RoleAddAsync(new() { Name = "app" });
        await auth.RoleGrantPermissionAsync(new() { Name = "app", Perm = permission });
        await auth.UserAddAsync(new() { Name = "app", Password = "new" });
        await auth.UserGrantRoleAsync(new() { User = "app", Role = "app" });
        if (isEtcd)
        {
            await pair.WaitAsync("the warning", static status => status.State.Report.HasOldPasswords);
            Assert.Matches("--accept-old-passwords", (await pair.PromoteAsync(expected: 75)).Error);
            await new Auth.AuthClient(pair.StandbyCalls).UserChangePasswordAsync(new() { Name = "app", Password = "new" });
        }

        await pair.PromoteAsync(isEtcd ? ["--accept-old-passwords", "--stop-command", pair.StopCommand] : []);
        var app = pair.Connect(pair.Standby.Cluster, ("app", "new"));
        await PutAsync(app, "app/key");
        Assert.Matches("permission denied", await RejectionAsync(PutAsync(app, "other")));
        Assert.Matches("authentication failed", await RejectionAsync(LogInAsync("patroni", "secret")));
    }

    [Fact]
    public async Task A_source_with_this_server_stops_serving_for_good_unless_it_is_released_by_force()
    {
        await using var pair = new StandbyPair(isEtcd: false, sourceSize: 3);
        await pair.StartSourceAsync();
        var lease = (await new Lease.LeaseClient(pair.SourceCalls).LeaseGrantAsync(new() { TTL = 600 })).ID;
        await PutAsync(pair.SourceCalls, "leased", lease: lease);
        await pair.FollowAsync();
        await pair.PromoteAsync();
        Assert.Equal(600, await RenewAsync(pair.StandbyCalls, lease));

        await (await pair.Source.WaitForLeaderAsync()).Process!.KillAsync();
        await pair.Source.WaitForLeaderAsync();
        foreach (var member in pair.Source.Members.Where(static member => member.IsRunning))
        {
            var calls = pair.Source.GetChannel(member).CreateCallInvoker();
            Assert.Matches("is frozen", await RejectionAsync(PutAsync(calls, "late")));
            Assert.Matches("is frozen", await RejectionAsync(new KV.KVClient(calls).RangeAsync(new() { Key = Bytes("a") }).ResponseAsync));
            Assert.Matches("is frozen", await RejectionAsync(new Auth.AuthClient(calls).RoleAddAsync(new() { Name = "a" }).ResponseAsync));
            Assert.Matches("renews no leases", await RejectionAsync(RenewAsync(calls, lease)));
        }

        await Harness.CommandRun.OfAsync([], ["promote", "--force", "--yes", "--endpoints", pair.Source.Endpoints]);
        await AwaitWriteAsync(pair.SourceCalls);
        Harness.RevisionAssert.HasJumped((await ListAsync(pair.SourceCalls)).Header.Revision);
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_running_member_of_etcd_prevents_the_promotion_even_if_the_endpoints_omit_it()
    {
        await using var pair = new StandbyPair(isEtcd: true, sourceSize: 2);
        await pair.StartSourceAsync();
        await pair.StartAgentAsync(pair.Source.Members[0].ClientUrl);
        await pair.WaitAsync("the comparison", static status => status.State.Report.IsCompared);

        await pair.PromoteAsync("--timeout=10s");
        await pair.Source.Members[0].Process!.KillAsync();

        var refusal = await pair.PromoteAsync(expected: 75, "--source-stopped");
        Assert.Contains($"still responds at {pair.Source.Members[1].ClientUrl}", refusal.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_open_standby_receives_no_keys_once_etcd_rejects_the_agent()
    {
        await using var pair = new StandbyPair(isEtcd: true);
        await pair.StartSourceAsync();
        await pair.FollowAsync();
        await pair.EnableAuthenticationAsync();
        await PutAsync(pair.SourceCalls, "protected");

        var since = (await pair.ReadAsync()).NowUnixMs;
        await pair.WaitAsync("the remedy", status =>
            status.State.ReportUnixMs > since + 2000 && $"{status.State.Stall}".Contains("needs a user with the root role"));
        Assert.Empty((await ListAsync(pair.StandbyCalls)).Kvs);
        Assert.Matches("has responded", (await Harness.CommandRun.OfAsync(
            [], ["promote", "--force", "--yes", "--endpoints", pair.Standby.Cluster.Endpoints], expected: 75)).Error);
    }
}
