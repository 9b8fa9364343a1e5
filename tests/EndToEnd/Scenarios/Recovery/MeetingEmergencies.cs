// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using Raft.EndToEnd.Tests.Environment;

namespace Raft.EndToEnd.Tests.Scenarios.Recovery;

/// <summary>Follows the advice of <c>status</c> in states that the operator must not resolve by itself.</summary>
[Trait("Duration", "long")]
public sealed class MeetingEmergencies(SampleCluster shared) : RecoveryScenario(shared)
{
    [Fact]
    public Task Two_damaged_members_of_three_are_replaced_while_the_cluster_serves() => UnderLoadAsync("damage two members", async client =>
    {
        string[] damaged = ["sample-0", "sample-1"];
        await Task.WhenAll(damaged.Select(pod => Kubernetes.Machine.RemoveLogAsync(Namespace, pod)));
        await Resource(Sample).WaitForConditionAsync("Stalled", reason: "SeveralDamaged", message: "kubectl raft replace");
        await Resource(Sample).WaitForConditionAsync("QuorumLost", "False", "QuorumHealthy");
        await client.WaitForWritesAsync(100, Timeout);

        var refusal = await Assert.ThrowsAsync<CommandFailedException>(() => Sample.PluginAsync("recover", "--yes"));
        Assert.Contains("Several members", refusal.Message);
        var advice = Regex.Match(await Sample.PluginAsync("status"), @"kubectl raft replace\s+-n\s+\S+\s+(sample-\d)");
        Assert.Contains(advice.Groups[1].Value, damaged);
        await Kubernetes.KubectlAsync("raft", "replace", "-n", Namespace, advice.Groups[1].Value, "--yes");
    });

    [Fact]
    public async Task The_manifest_of_a_source_starts_no_pod_after_a_forced_promotion_until_that_is_approved()
    {
        var standby = await StartStandbyAsync();
        await Sample.KubectlAsync("delete", "raftcluster", "sample", "--cascade=foreground");
        await Resource(standby).WaitForConditionAsync("Following", "False", message: "may lose the source's writes");
        await standby.PluginAsync("promote", "--force", "--yes");
        await standby.PatchAsync("""{"hibernated": true}""");
        await Resource(standby).WaitForConditionAsync("Hibernated");

        var approval = await AssertBlockedAsync("RaftCluster standby has been promoted");

        await standby.PatchAsync("""{"hibernated": false}""");
        await Resource(Sample).AnnotateAsync(approval);
        await Resource(Sample).WaitForConditionAsync("Available");
        await Resource(standby).WaitForConditionAsync("Available");
        await Until.TrueAsync("the standby reports its source", Timeout, async () =>
        {
            // A settled cluster is reconciled only every few minutes, unless it changes.
            await standby.KubectlAsync("annotate", "statefulset/standby", "--overwrite", $"example.com/now={DateTime.UtcNow.Ticks}");
            return (await standby.PluginAsync("status")).Contains("SourceWritable", StringComparison.Ordinal);
        });
        await DiscardSampleAsync();
    }

    [Fact]
    public async Task The_manifest_of_a_frozen_source_starts_no_empty_cluster_during_a_failback()
    {
        var standby = await StartStandbyAsync();
        await standby.PluginAsync("promote", "--yes");
        await Resource(Sample).WaitForConditionAsync("Following", "False", "Frozen");
        await Sample.KubectlAsync("delete", "raftcluster", "sample", "--cascade=foreground");
        await Sample.KubectlAsync("delete", "pvc", "--selector", "raft.io/cluster=sample");

        await AssertBlockedAsync("RaftCluster standby has been promoted");

        // A successor in another Kubernetes cluster leaves no PVCs in this namespace.
        await standby.DeleteWithRetainedVolumesAsync();
        await AssertBlockedAsync("was frozen");
        await DiscardSampleAsync();
    }

    private async Task<RaftClusterUnderTest> StartStandbyAsync()
    {
        var standby = Track("standby");
        await Kubernetes.ApplyAsync($$"""
            {{standby.Manifest(1)}}
              bootstrap: {follow: {endpoints: ["https://sample-client:2379"], tlsSecretRef: {name: sample-client-tls} } }
            """);
        await Resource(standby).WaitAsync("the comparison", status => (bool?)status["standby"]?["compared"] == true);
        await Resource(standby).WaitForConditionAsync("Ready");
        return standby;
    }

    /// <summary>Applies the original manifest. Returns the annotation that would lift the block.</summary>
    private async Task<string> AssertBlockedAsync(string cause)
    {
        await Kubernetes.ApplyAsync(Sample.Manifest(3));
        await Resource(Sample).WaitForConditionAsync("Stalled", reason: "Replaced", message: cause);
        Assert.Empty(await Sample.Membership.PodsAsync());
        return Regex.Match(await Sample.PluginAsync("status"), @"raft.io/approve-start=\S+").Value;
    }
}
