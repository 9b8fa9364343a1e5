// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Grpc.Core;
using k8s;
using k8s.Models;
using Raft.EndToEnd.Tests.Backups;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

public sealed class RestoringInPlace(SampleCluster shared) : RecoveryScenario(shared)
{
    private const string Lost = "app/orders/1";

    [Fact]
    public async Task Clients_outlast_a_restore_in_place_and_its_undo_and_a_deleted_user_stays_out()
    {
        try
        {
            await RecreateSampleAsync();
            await CreateSwiftStoreAsync();
            await Schedule.ApplyAsync($"{References}, schedule: '@yearly', archiving: {{enabled: true}}");
            await Sample.PatchAsync("""{"auth": {"enabled": true}}""");
            var (app, former) = (await CreateUserAsync("app"), await CreateUserAsync("former"));
            await Schedule.WaitForConditionAsync("Verified");
            await using var application = new RelistingApplication(Kubernetes, app);
            await Sample.PluginAsync("put", Lost, "paid");
            await application.WaitUntilCurrentAsync(Timeout);
            var target = DateTime.UtcNow;
            await application.WaitUntilCurrentAsync(Timeout);
            await Sample.PluginAsync("ctl", "--", "del", "app/orders/", "--prefix");
            await Sample.KubectlAsync("delete", "raftuser", "former");
            await Until.TrueAsync("the user is gone", Timeout, async () => !await CanLogInAsync(former));
            var (before, original) = (await ReadSettingsAsync(), application.Acknowledged.First().Cluster);

            var output = await RestoreAsync(application, "restore", "sample", "--to", $"{target:O}", "--in-place");

            Assert.True(application.Cache.ContainsKey(Lost));
            Assert.Equal(2, application.Lists);
            Assert.False(await CanLogInAsync(former));
            Assert.Equal(before, await ReadSettingsAsync());

            var undo = Regex.Match(output, "To undo this, run: kubectl raft (.*)").Groups[1].Value;
            await RestoreAsync(application, undo.Split(' '));

            Assert.False(application.Cache.ContainsKey(Lost));
            var acknowledged = application.Acknowledged.Where(write => write.Cluster == original).Select(write => write.Key);
            Assert.Empty(acknowledged.Except(application.Cache.Keys));
            Assert.False(await CanLogInAsync(former));
            await Until.TrueAsync("the timeline has both forks", Timeout, async () =>
                Regex.Count(await Sample.PluginAsync("backups"), $"continues {original:x}") == 2);
            TestContext.Current.TestOutputHelper!.WriteLine(await Sample.PluginAsync("backups"));
        }
        finally
        {
            await Sample.KubectlAsync("delete", "raftusers", "--all");
            await DiscardSampleAsync();
        }
    }

    private async Task<V1Secret> CreateUserAsync(string name)
    {
        var user = new CustomResource(Kubernetes, "RaftUser", name);
        await user.ApplyAsync("clusterRef: {name: sample}, authentication: Password, permissions: [{prefix: app/, access: ReadWrite}]");
        await user.WaitForConditionAsync("Ready");
        return await Kubernetes.Client.CoreV1.ReadNamespacedSecretAsync($"{name}-credentials", Namespace);
    }

    private async Task<string> RestoreAsync(RelistingApplication application, params string[] command)
    {
        string[] place = command.Contains("-n") ? [] : ["-n", Namespace];
        application.LongestPause = TimeSpan.Zero;
        var output = await Kubernetes.KubectlAsync(["raft", .. command, .. place, "--yes", "--timeout=5m"]);
        await application.WaitUntilCurrentAsync(Timeout);
        Environment.Table.AddMeasurement("the pause of writes in a restore in place", application.LongestPause);
        await Sample.WaitUntilStableAsync(3);
        return output;
    }

    private async Task<bool> CanLogInAsync(V1Secret user)
    {
        try
        {
            await RelistingApplication.LogInAsync(await Sample.Membership.LeaderAsync(), user);
            return true;
        }
        catch (RpcException error) when (error.StatusCode == StatusCode.InvalidArgument)
        {
            return false;
        }
    }

    /// <summary>Returns what applications and Git know of the cluster.</summary>
    private async Task<string[]> ReadSettingsAsync() =>
    [
        await Sample.KubectlAsync("get", "raftcluster/sample", "raftbackupschedule/sample", "-o", "jsonpath={.items[*].spec}"),
        await Sample.KubectlAsync("get", "service/sample-client", "-o", "jsonpath={.spec.clusterIP}"),
        await Sample.KubectlAsync("get", "secret/sample-ca", "secret/app-credentials", "-o", "jsonpath={.items[*].data}"),
    ];
}
