// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Verifies that one operator can manage many clusters.</summary>
public sealed class ManyClusters(EndToEndEnvironment environment)
{
    private const int Count = 8;
    private const int Limit = 2;
    private static readonly ByteString Key = ByteString.CopyFromUtf8("before-the-update");

    /// <summary>An operator upgrade can change the pod template of every cluster. The test simulates this by changing all specs.</summary>
    [Fact]
    public async Task An_operator_upgrade_updates_only_a_few_clusters_at_the_same_time()
    {
        var clusters = Enumerable.Range(0, Count).Select(number => new RaftClusterUnderTest(environment, $"many-{number}")).ToList();
        try
        {
            await Task.WhenAll(clusters.Select(cluster => cluster.CreateAsync(1)));
            await Task.WhenAll(clusters.Select(WriteAsync));
            await environment.Operator.UninstallAsync();
            await Task.WhenAll(clusters.Select(cluster => cluster.PatchAsync("""{"podAnnotations": {"example.com/template": "2"}}""")));
            await environment.Operator.InstallAsync($"maxRollingClusters={Limit}");

            var maximum = 0;
            await Until.NoProblemAsync("the update of all clusters", TimeSpan.FromMinutes(8), async _ =>
            {
                var conditions = await Task.WhenAll(clusters.Select(async cluster =>
                    RaftClusterUnderTest.Condition(await cluster.ResourceAsync(), "UpToDate")));
                // Use a single list request. Separate reads could count both a finished update and the one that started after it.
                var reasons = await clusters[0].KubectlAsync(
                    "get", "raftclusters", "-o", """jsonpath={.items[*].status.conditions[?(@.type=="UpToDate")].reason}""");
                maximum = Math.Max(maximum, reasons.Split(' ').Count(reason => reason == "Rolling"));
                var pods = await Task.WhenAll(clusters.Select(cluster => cluster.Membership.PodsAsync()));
                var remaining = pods.SelectMany(pods => pods).Count(pod => pod.Metadata.Annotations?.ContainsKey("example.com/template") != true);
                return remaining == 0 && conditions.All(condition => (string?)condition!["status"] == "True") ? null : $"{remaining} pods remain";
            });
            Assert.InRange(maximum, 1, Limit);
            await Task.WhenAll(clusters.Select(VerifyAsync));
        }
        finally
        {
            await environment.Operator.InstallAsync();
            await Task.WhenAll(clusters.Select(cluster => cluster.DeleteAsync()));
        }
    }

    private static Task WriteAsync(RaftClusterUnderTest cluster) =>
        Until.NoProblemAsync($"a write to {cluster.Name}", TimeSpan.FromMinutes(1), async stop =>
        {
            var leader = await cluster.Membership.LeaderAsync();
            await leader.KeyValue.PutAsync(new PutRequest { Key = Key }, cancellationToken: stop);
            return null;
        });

    private static Task VerifyAsync(RaftClusterUnderTest cluster) =>
        Until.NoProblemAsync($"the acknowledged write in {cluster.Name}", TimeSpan.FromMinutes(2), async stop =>
        {
            var leader = await cluster.Membership.LeaderAsync();
            var response = await leader.KeyValue.RangeAsync(new RangeRequest { Key = Key }, cancellationToken: stop);
            return response.Count == 1 ? null : "the key is missing";
        });
}
