// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.Agent.Tests.Harness;
using Raft.Processes;
using Raft.Protocol.Etcd;
using static Raft.Agent.Tests.Following.StandbyPair;

namespace Raft.Agent.Tests.Following;

/// <summary>The agent's access to both clusters, and that of others to the standby.</summary>
[Trait("Needs", "programs")]
public sealed class AccessTests
{
    [Fact]
    public async Task Nothing_is_imported_or_added_if_the_endpoints_name_another_standby_or_no_member()
    {
        await using var first = new StandbyPair(isEtcd: true);
        await first.StartSourceAsync();
        await first.FollowAsync();
        await using var second = new LocalStandby(ServerProgram.Raft, size: 2, AgentProcess.ProgramPath);
        await second.StartMembersAsync();
        var (one, other) = (second.Cluster.Members[0], second.Cluster.Members[1]);
        var source = $"--source-endpoints={first.Source.Endpoints}";
        async Task<string> FailAsync(string endpoints) => (await CommandRun.OfAsync(
            [], ["follow", source, $"--endpoints={endpoints}", $"--peer-urls={one.PeerUrl},{other.PeerUrl}"], expected: null)).Error;

        Assert.Matches("belongs to a running cluster.*Nothing was imported", await FailAsync(first.Standby.Cluster.Endpoints));
        Assert.Matches("Cannot reach.*Nothing was imported", await FailAsync($"http://127.0.0.1:{FreePort.Take()}"));

        // An earlier agent has imported the first member, and was stopped before the other one had joined.
        string[] import = [source, $"--endpoints={one.ClientUrl}", $"--peer-urls={one.PeerUrl}"];
        await using (ChildProcess.Start(AgentProcess.ProgramPath, ["follow", $"--scratch-dir={second.Cluster.Folder}", .. import]))
            await second.Cluster.WaitUntilReadyAsync(one);
        Assert.Matches("no member at --peer-urls belongs", await FailAsync(first.Standby.Cluster.Endpoints));
        Assert.Single((await new Cluster.ClusterClient(first.StandbyCalls).MemberListAsync(new())).Members);
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(true, "root")]
    [InlineData(false, "root")]
    [InlineData(false, "patroni")]
    public async Task The_agent_keeps_its_access_when_its_password_changes_or_its_user_is_deleted(bool isEtcd, string formerUser)
    {
        await using var pair = new StandbyPair(isEtcd);
        await pair.StartSourceAsync();
        await pair.EnableAuthenticationAsync();
        await pair.FollowAsync();
        await pair.Standby.Agent.KillAsync();
        var auth = new Auth.AuthClient(pair.SourceCalls);
        await auth.UserDeleteAsync(new() { Name = "patroni" });
        await auth.UserChangePasswordAsync(new() { Name = "root", Password = "new" });

        await pair.Standby.StartAgentAsync(pair.Source.Endpoints, "--source-user=root:new");
        Assert.Equal(75, await pair.Standby.Agent.WaitForExitAsync());
        Assert.Contains("give the former one with --user", pair.Standby.Agent.Output, StringComparison.Ordinal);
        await pair.Standby.StartAgentAsync(pair.Source.Endpoints, "--source-user=root:new", $"--user={formerUser}:secret");
        var (source, standby) = (pair.Connect(pair.Source, ("root", "new")), pair.Connect(pair.Standby.Cluster, ("root", "new")));
        await Until.NoProblemAsync("the users are copied", TimeSpan.FromMinutes(1), async stop =>
            (await new Auth.AuthClient(standby).UserListAsync(new(), cancellationToken: stop)).Users is ["root"] ? null : "other users");

        foreach (var key in (string[])["before a restart", "after it"])
        {
            var revision = await PutAsync(source, key);
            await Until.TrueAsync("the write is copied", async () => (await ListAsync(standby)).Header.Revision == revision);
            await pair.Standby.RestartAgentAsync();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_key_that_is_written_right_after_authentication_is_enabled_is_never_open_in_the_standby(bool isEtcd)
    {
        await using var pair = new StandbyPair(isEtcd);
        await AssertProtectedAsync(pair, isEtcd);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_key_that_is_written_right_after_a_role_is_revoked_is_never_readable_with_it_in_the_standby(bool isEtcd)
    {
        await using var pair = new StandbyPair(isEtcd);
        await pair.StartSourceAsync();
        await pair.EnableAuthenticationAsync();
        await pair.FollowAsync();
        var revoked = pair.Connect(pair.Standby.Cluster, ("patroni", "secret"));
        await ListAsync(revoked);

        await new Auth.AuthClient(pair.SourceCalls).UserRevokeRoleAsync(new() { Name = "patroni", Role = "root" });
        var revision = await PutAsync(pair.SourceCalls, "protected");
        await pair.WaitAsync("the write is copied", status => status.Header.Revision == revision);

        Assert.Equal(StatusCode.PermissionDenied, (await Assert.ThrowsAsync<RpcException>(() => ListAsync(revoked))).StatusCode);
    }

    internal static async Task AssertProtectedAsync(StandbyPair pair, bool isEtcd)
    {
        await pair.StartSourceAsync();
        await pair.Standby.StartAgentAsync(pair.Source.Endpoints, "--source-user=root:secret");
        await pair.WaitAsync("the comparison", static status => status.State.Report.IsCompared);
        var anonymous = pair.StandbyCalls;

        await pair.EnableAuthenticationAsync();
        await PutAsync(pair.SourceCalls, "protected");
        if (!isEtcd)
        {
            await Until.TrueAsync("the standby needs a login", async () =>
                await Record.ExceptionAsync(async () => Assert.Empty((await ListAsync(anonymous)).Kvs)) switch
                {
                    Xunit.Sdk.XunitException exposed => throw exposed,
                    var rejection => rejection is not null,
                });
        }
        else
        {
            var since = (await pair.WaitAsync("a stall", static status => $"{status.State.Stall}".Contains("enable it too"))).NowUnixMs;
            await pair.WaitAsync("later reports", status => status.State.ReportUnixMs > since + 2000);
            Assert.Empty((await ListAsync(anonymous)).Kvs);

            var auth = new Auth.AuthClient(anonymous);
            await AuthCopy.IgnoreExistingAsync(auth.UserAddAsync(new() { Name = "root", Password = "secret" }));
            await auth.UserChangePasswordAsync(new() { Name = "root", Password = "secret" });
            await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
            await auth.AuthEnableAsync(new());
        }

        var root = pair.Connect(pair.Standby.Cluster);
        await Until.TrueAsync("the key has arrived", async () => (await ListAsync(root)).Count == 1);
    }
}
