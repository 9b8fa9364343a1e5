// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Google.Protobuf;
using Raft.EndToEnd.Tests.Backups;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Follows the standby guide under a ResourceQuota, with two applications: one has a certificate, one a password.</summary>
[Trait("Duration", "long")]
public sealed class FailingOver(SampleCluster shared) : RecoveryScenario(shared)
{
    private readonly ConcurrentDictionary<string, string> _writes = new();

    private Guide StandbyGuide => new(Environment, "run-a-standby");

    [Fact]
    public async Task Prepared_applications_continue_after_a_promotion_a_reapplied_manifest_a_failback_and_a_forced_promotion()
    {
        var standby = Track("standby");
        try
        {
            await CreateSourceAsync();
            await CreateStandbyAsync();
            await WithApplicationsAsync("sample", async awaitWrites =>
            {
                var report = await StandbyGuide.RunAsync("Promote it");
                await awaitWrites("standby");
                Assert.Matches("user delete other:", report);
                Assert.DoesNotMatch(@"(?m)^(app:|sample-client-tls)", await standby.PluginAsync("ctl", "--", "user", "list"));

                await standby.KubectlAsync("delete", "raftcluster", "standby", "--cascade=foreground");
                standby.Membership.Reset();
                await StandbyGuide.RunAsync("Start the standby");
                await awaitWrites("standby");
            });
            await AssertHasAllWritesAsync(standby);
            Assert.Matches("user delete other:", await standby.PluginAsync("status"));
            Assert.Contains("To fail back", await Sample.PluginAsync("status"));

            await StandbyGuide.RunAsync("Fail back");
            Sample.Membership.Reset();
            await AwaitSecretsAsync("app", "pw");
            await WithApplicationsAsync("standby", async awaitWrites =>
            {
                await Sample.PluginAsync("promote", "--yes");
                await awaitWrites("sample");
            });
            await AssertHasAllWritesAsync(Sample);

            await standby.KubectlAsync("delete", "raftuser", "app-standby", "pw-standby");
            await standby.DeleteWithRetainedVolumesAsync();
            await CreateStandbyAsync();
            await WithApplicationsAsync("sample", async awaitWrites =>
            {
                await Sample.KubectlAsync("delete", "raftcluster", "sample", "--cascade=foreground");
                await StandbyGuide.RunAsync("Promote it by force");
                await awaitWrites("standby");
            });

            // The old source was promoted once, and its manifest is unchanged.
            await Kubernetes.ApplyAsync($$"""
                {{Sample.Manifest(3)}}
                  bootstrap: {follow: {endpoints: ["https://standby-client:2379"], tlsSecretRef: {name: standby-client-tls} } }
                """);
            await Resource(Sample).WaitForConditionAsync("Stalled", reason: "Replaced", message: "standby has been promoted");
            Assert.Empty(await Sample.Membership.PodsAsync());
        }
        finally
        {
            await Sample.KubectlAsync("delete", "resourcequota/memory", "--ignore-not-found");
            await Sample.KubectlAsync("delete", "raftusers", "--all");
            await DiscardSampleAsync();
        }
    }

    private CustomResource User(string name) => new(Kubernetes, "RaftUser", name);

    private async Task CreateSourceAsync()
    {
        await Sample.PatchAsync("""{"resources": {"limits": {"memory": "512Mi"} } }""");
        await Sample.KubectlAsync("create", "quota", "memory", "--hard=limits.memory=8Gi,requests.memory=8Gi");
        await new Guide(Environment, "manage-users").RunAsync("Create a user");
        await User("pw").ApplyAsync("clusterRef: {name: sample}, authentication: Password, permissions: [{prefix: pw/, access: Write}]");
        await User("other").ApplyAsync("clusterRef: {name: sample}");
        await Task.WhenAll(User("pw").WaitForConditionAsync("Ready"), User("other").WaitForConditionAsync("Ready"));
        await Sample.WaitUntilStableAsync(3);
    }

    private async Task CreateStandbyAsync()
    {
        await StandbyGuide.RunAsync("Start the standby", "Prepare the applications");
        await User("pw-standby").ApplyAsync(
            "clusterRef: {name: standby}, name: pw, authentication: Password, permissions: [{prefix: pw/, access: Write}]");
        await AwaitSecretsAsync("app-standby", "pw-standby");
    }

    private async Task AwaitSecretsAsync(params string[] users) =>
        await Task.WhenAll(users.Select(user => User(user).WaitForConditionAsync("Ready", "Unknown", message: "already has its Secret")));

    /// <param name="act">Gets a function that waits until both applications write to a cluster.</param>
    private async Task WithApplicationsAsync(string serving, Func<Func<string, Task>, Task> act)
    {
        await using var first = await DeclaredApplication.StartAsync(Kubernetes, "app/", ["app", "app-standby"], _writes);
        await using var second = await DeclaredApplication.StartAsync(Kubernetes, "pw/", ["pw", "pw-standby"], _writes);
        await AwaitWritesAsync(serving);
        await act(AwaitWritesAsync);

        Task AwaitWritesAsync(string cluster) =>
            Task.WhenAll(first.WaitForWritesAsync(cluster, Timeout), second.WaitForWritesAsync(cluster, Timeout));
    }

    private async Task AssertHasAllWritesAsync(RaftClusterUnderTest cluster)
    {
        var everything = ByteString.CopyFrom(0);
        var all = await (await cluster.Membership.LeaderAsync()).KeyValue.RangeAsync(new() { Key = everything, RangeEnd = everything });
        Assert.Empty(_writes.Keys.Except(all.Kvs.Select(pair => pair.Key.ToStringUtf8())));
    }
}
