// SPDX-License-Identifier: Apache-2.0

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Creates RaftClusters of all common sizes.</summary>
public sealed class Creating(EndToEndEnvironment environment)
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    [Trait("Duration", "quick")]
    public async Task A_new_cluster_becomes_available_and_keeps_acknowledged_writes(int replicas)
    {
        var cluster = new RaftClusterUnderTest(environment, $"create-{replicas}");
        try
        {
            await cluster.CreateAsync(replicas);
            var outcome = await cluster.UnderLoadAsync(
                $"create with {replicas}",
                client => client.WaitForWritesAsync(400, TimeSpan.FromMinutes(1)),
                () => cluster.WaitUntilStableAsync(replicas));
            outcome.LostNothing().FailedNoWrite().ChangedLeaderAtMost(0);
            var warnings = await cluster.KubectlAsync(
                "get", "events", "--field-selector", $"type=Warning,involvedObject.kind=RaftCluster,involvedObject.name={cluster.Name}",
                "-o", "jsonpath={range .items[*]}{.reason}: {.message}{\"\\n\"}{end}");
            Assert.Empty(warnings);
        }
        finally
        {
            await cluster.DeleteAsync();
        }
    }
}
