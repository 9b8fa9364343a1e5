// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Agent.Tests.Harness;
using Raft.AgentApi;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Agent.Tests.InPlace;

/// <summary>Runs the tasks of a restore in place against real members, in the operator's order.</summary>
public sealed class InPlaceTaskTests
{
    private const uint Pause = 7;

    [Fact]
    public async Task The_preview_counts_what_the_target_takes_back()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        await using var archiver = scenario.StartArchiver();
        await scenario.BackUpAsync("first");
        await scenario.PutAsync("changed");
        var target = (await scenario.PutAsync("deleted")).Header.Revision;
        await scenario.PutAsync("changed");
        await scenario.PutAsync("changed");
        await scenario.PutAsync("created");
        await scenario.Keys.DeleteRangeAsync(new() { Key = ByteString.CopyFromUtf8("deleted") });

        var preview = (await scenario.SucceedAsync(Preview(scenario, new(Revision: target)))).Preview!;

        Assert.Equal((target, 4, 3, null), (preview.Revision, preview.Writes, preview.Keys, preview.SaveProblem));
        await scenario.FailAsync(Preview(scenario, new(Revision: target + 100)), AgentFailureReason.TargetUnreachable);
        await scenario.FailAsync(Preview(scenario, new(DateTimeOffset.UtcNow.AddHours(2))), AgentFailureReason.InvalidTask, "time zone");
    }

    [Fact]
    public async Task The_preview_of_a_cluster_that_cannot_be_read_says_so()
    {
        await using var scenario = await BackupScenario.StartAsync();
        var backup = await scenario.BackUpAsync("first");
        await EnableAuthenticationAsync(new(scenario.Channel));

        var preview = (await scenario.SucceedAsync(Preview(scenario, RecoveryPoint.Latest))).Preview!;

        Assert.Equal((backup.Revision, null), (preview.Revision, preview.Keys));
        Assert.StartsWith("The cluster cannot be read.", preview.SaveProblem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("running")]
    [InlineData("stopped")]
    [InlineData("damaged")]
    [InlineData("missing")]
    public async Task The_saved_state_has_every_acknowledged_write(string archive)
    {
        await using var scenario = await BackupScenario.StartAsync(members: 3);
        await using var archiver = archive == "running" ? scenario.StartArchiver() : null;
        await scenario.BackUpAsync("first");
        await scenario.SucceedAsync(scenario.Verification("first"));
        await scenario.Writers.WaitForWritesAsync();
        if (archive is "stopped" or "damaged")
        {
            await using var earlier = scenario.StartArchiver();
            await scenario.WaitUntilArchivedAsync(earlier);
        }

        if (archive == "damaged")
            await File.WriteAllTextAsync(scenario.GetPath((await scenario.ListAsync("log/"))[0]), "damage");

        await scenario.Writers.WaitForWritesAsync();
        var saved = await SaveAsync(scenario);

        var refusal = await Assert.ThrowsAsync<RpcException>(() => scenario.PutAsync("late"));
        Assert.Equal(StatusCode.Unavailable, refusal.StatusCode);
        Assert.Contains("being restored", refusal.Status.Detail, StringComparison.Ordinal);
        Assert.Equal(archive is "running" or "stopped", saved.Backup.BackupId == "first");
        await scenario.Writers.StopAsync();
        await using var destination = await RestoreDestination.StartAsync();
        await scenario.SucceedAsync(destination.CreateTask(scenario.Store, BackupScenario.Newest(new(LogIndex: saved.LogIndex))));
        await destination.WaitUntilReadyAsync();
        await scenario.Writers.AssertContainedAsync(destination.Channel, revision: long.MaxValue);
        await new KV.KVClient(destination.Channel).PutAsync(new() { Key = ByteString.CopyFromUtf8("after") });
    }

    [Fact]
    public async Task No_change_of_access_is_acknowledged_after_it_was_saved()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        await scenario.BackUpAsync("first");
        await SaveAsync(scenario);
        var (auth, tenants) = (new Auth.AuthClient(scenario.Channel), new Tenants.TenantsClient(scenario.Channel));

        var quota = await Assert.ThrowsAsync<RpcException>(() => tenants.SetQuotaAsync(new() { Quota = new() { Keys = 1 } }).ResponseAsync);
        var role = await Assert.ThrowsAsync<RpcException>(() => auth.RoleAddAsync(new() { Name = "late" }).ResponseAsync);

        Assert.Equal((StatusCode.Unavailable, StatusCode.Unavailable), (quota.StatusCode, role.StatusCode));
        Assert.Empty((await tenants.ListQuotasAsync(new())).Quotas);
    }

    [Fact]
    public async Task Access_that_was_taken_away_does_not_return()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.Writers.StopAsync();
        var (auth, tenants) = (new Auth.AuthClient(scenario.Channel), new Tenants.TenantsClient(scenario.Channel));
        var (oldPrefix, prefix) = (ByteString.CopyFromUtf8("old/"), ByteString.CopyFromUtf8("app/"));
        await auth.RoleAddAsync(new() { Name = "reader" });
        await auth.RoleGrantPermissionAsync(new() { Name = "reader", Perm = new() { Key = oldPrefix } });
        await auth.UserAddAsync(new() { Name = "gone", Password = "old" });
        await auth.UserAddAsync(new() { Name = "kept", Password = "old" });
        await auth.UserGrantRoleAsync(new() { User = "kept", Role = "reader" });
        await tenants.SetQuotaAsync(new() { Quota = new() { Prefix = oldPrefix, Keys = 1 } });
        await scenario.PutAsync("app/first");
        await scenario.BackUpAsync("first");
        await scenario.PutAsync("app/second");
        await auth.UserDeleteAsync(new() { Name = "gone" });
        await auth.UserChangePasswordAsync(new() { Name = "kept", Password = "new" });
        await auth.RoleRevokePermissionAsync(new() { Role = "reader", Key = oldPrefix });
        await auth.RoleGrantPermissionAsync(new() { Name = "reader", Perm = new() { Key = prefix } });
        await tenants.SetQuotaAsync(new() { Quota = new() { Prefix = oldPrefix } });
        await tenants.SetQuotaAsync(new() { Quota = new() { Prefix = prefix, Keys = 9 } });
        await EnableAuthenticationAsync(auth);
        var saved = await SaveAsync(scenario, await LogInAsync(auth, "root", "secret"));

        await using var destination = await RestoreDestination.StartAsync();
        await scenario.SucceedAsync(destination.CreateTask(scenario.Store, scenario.Named("first")) with { Access = saved.Access });
        await destination.KillAndRestartAsync();
        await destination.WaitUntilReadyAsync();

        var (restored, keys) = (new Auth.AuthClient(destination.Channel), new KV.KVClient(destination.Channel));
        await Assert.ThrowsAsync<RpcException>(() => keys.RangeAsync(new() { Key = prefix }).ResponseAsync);
        await Assert.ThrowsAsync<RpcException>(() => LogInAsync(restored, "gone", "old"));
        await Assert.ThrowsAsync<RpcException>(() => LogInAsync(restored, "kept", "old"));
        var kept = await LogInAsync(restored, "kept", "new");
        await keys.RangeAsync(new() { Key = prefix }, kept);
        await Assert.ThrowsAsync<RpcException>(() => keys.RangeAsync(new() { Key = oldPrefix }, kept).ResponseAsync);
        var root = await LogInAsync(restored, "root", "secret");
        var quota = Assert.Single((await new Tenants.TenantsClient(destination.Channel).ListQuotasAsync(new(), root)).Quotas);
        Assert.Equal((prefix, 9, 1), (quota.Quota.Prefix, quota.Quota.Keys, quota.Keys));
    }

    [Fact]
    public async Task A_restore_fails_instead_of_using_the_earlier_access()
    {
        await using var scenario = await BackupScenario.StartAsync();
        await scenario.BackUpAsync("first");
        var saved = await SaveAsync(scenario);
        await File.AppendAllTextAsync(scenario.GetPath(saved.Access), "damage");
        await using var destination = await RestoreDestination.StartAsync();

        var task = destination.CreateTask(scenario.Store, scenario.Named("first")) with { Access = saved.Access };

        await scenario.FailAsync(task, AgentFailureReason.BackupDamaged, saved.Access);
        await destination.AssertUninitializedAsync();
    }

    [Fact]
    public async Task A_target_that_is_gone_fails_before_the_pause()
    {
        await using var scenario = await BackupScenario.StartAsync();

        var task = new SaveTask(scenario.Store, scenario.Location, scenario.Members, Pause, new(scenario.Location, "deleted"));

        await scenario.FailAsync(task, AgentFailureReason.BackupMissing, "deleted");
    }

    private static RestorePreviewTask Preview(BackupScenario scenario, RecoveryPoint target)
    {
        var origin = new RestoreOrigin.NewestBackup(target, scenario.Location.Namespace, scenario.Location.Name);
        return new(scenario.Store, origin, scenario.Location, scenario.Members, scenario.Cluster.Folder);
    }

    /// <summary>Pauses the cluster once the task asks for that.</summary>
    private static async Task<SavedState> SaveAsync(BackupScenario scenario, Metadata? root = null)
    {
        var members = root is null ? scenario.Members : scenario.Members with { Credentials = new(null, null, null, ("root", "secret")) };
        var task = new SaveTask(scenario.Store, scenario.Location, members, Pause, new(scenario.Location, "first"));
        var runner = scenario.CreateRunner();
        var saving = runner.RunAsync(task, TestContext.Current.CancellationToken);
        await Until.TrueAsync("the task awaits the pause", () => runner.Status.AwaitsPause == true || saving.IsCompleted);

        var clusterId = Convert.ToUInt64(scenario.Location.ClusterId, 16);
        var pause = new StandbyChange { ClusterId = clusterId, Freeze = StandbyState.FreezeOf(Pause) };
        await new Standby.StandbyClient(scenario.Channel).ChangeAsync(pause, root);
        Assert.Null((await saving).Failure);
        return (await saving).Saved!;
    }

    private static async Task EnableAuthenticationAsync(Auth.AuthClient auth)
    {
        await auth.UserAddAsync(new() { Name = "root", Password = "secret" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
    }

    private static async Task<Metadata> LogInAsync(Auth.AuthClient auth, string user, string password) =>
        [new("token", (await auth.AuthenticateAsync(new() { Name = user, Password = password })).Token)];
}
