// SPDX-License-Identifier: Apache-2.0

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Deletes a RaftCluster and creates another one with the same name.</summary>
public sealed class Recreating(EndToEndEnvironment environment)
{
    [Fact]
    public async Task A_cluster_recreated_with_the_same_name_starts_empty()
    {
        var cluster = new RaftClusterUnderTest(environment, "again");
        try
        {
            await cluster.CreateAsync(3);
            (await WriteAsync(cluster, "create, to be deleted")).LostNothing().FailedNoWrite();
            var first = await ClusterIdAsync(cluster);
            await cluster.DeleteAsync();

            await cluster.CreateAsync(3);
            Assert.NotEqual(first, await ClusterIdAsync(cluster));
            (await WriteAsync(cluster, "create again under the same name")).LostNothing().FailedNoWrite();
        }
        finally
        {
            await cluster.DeleteAsync();
        }
    }

    [Fact]
    public async Task A_cluster_recreated_on_its_volumes_accepts_old_certificates_even_with_too_few_replicas()
    {
        var cluster = new RaftClusterUnderTest(environment, "retained");
        try
        {
            await ApplyAsync(3);
            await WriteAsync(cluster, "create, to be retained");
            await cluster.KubectlAsync("delete", "raftcluster", cluster.Name, "--cascade=foreground");

            // The test's client keeps the certificate and the CA that it has read before.
            await ApplyAsync(1);
            (await cluster.UnderLoadAsync("create again on the volumes", _ => Task.CompletedTask, () => ApplyAsync(3))).LostNothing();
        }
        finally
        {
            await cluster.DeleteWithRetainedVolumesAsync(); // also waits until the CAs are deleted
        }

        async Task ApplyAsync(int replicas)
        {
            await environment.Kubernetes.ApplyAsync(cluster.Manifest(replicas).Replace("whenDeleted: Delete", "whenDeleted: Retain"));
            await cluster.WaitUntilStableAsync(replicas);
        }
    }

    private static Task<Workload.ScenarioOutcome> WriteAsync(RaftClusterUnderTest cluster, string scenario) =>
        cluster.UnderLoadAsync(
            scenario, client => client.WaitForWritesAsync(200, TimeSpan.FromMinutes(1)), () => cluster.WaitUntilStableAsync(3));

    private static async Task<string?> ClusterIdAsync(RaftClusterUnderTest cluster) =>
        (string?)(await cluster.ResourceAsync())["status"]!["clusterId"];
}
