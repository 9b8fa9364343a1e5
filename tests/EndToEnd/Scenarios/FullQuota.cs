// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.EndToEnd.Tests.Environment;
using Raft.Protocol.Etcd;

namespace Raft.EndToEnd.Tests.Scenarios;

/// <summary>Tests a cluster whose store reaches its quota.</summary>
public sealed class FullQuota(EndToEndEnvironment environment)
{
    private const int ValueBytes = 1 << 20;
    private const int QuotaBytes = 32 << 20;

    [Fact]
    public async Task Reports_a_full_store_and_accepts_writes_again_after_space_is_freed()
    {
        var cluster = new RaftClusterUnderTest(environment, "quota");
        try
        {
            await cluster.CreateAsync(3);
            await cluster.PatchAsync($$"""{"serverOptions": {"quotaBackendBytes": {{QuotaBytes}} } }""");
            await cluster.WaitUntilStableAsync(3);

            var leader = await cluster.Membership.LeaderAsync();
            var count = await FillAsync(leader);
            await AvailableAsync(cluster, "False", "ReadOnly");

            for (var number = 0; number < count; number++)
            {
                var response = await leader.KeyValue.DeleteRangeAsync(new DeleteRangeRequest { Key = Text($"fill/{number}") });
                Assert.True(response.Deleted == 1, $"the acknowledged write of fill/{number} was lost");
            }

            // The deleted keys are history now, which the members compact by themselves.
            await AvailableAsync(cluster, "True", "QuorumHealthy");

            var outcome = await cluster.UnderLoadAsync(
                "write after the quota was exceeded",
                client => client.WaitForWritesAsync(200, TimeSpan.FromMinutes(1)),
                () => cluster.WaitUntilStableAsync(3));
            outcome.LostNothing().FailedNoWrite();
        }
        finally
        {
            await cluster.DeleteAsync();
        }
    }

    [Fact]
    public async Task History_alone_never_stops_the_writes_of_a_cluster_without_compaction_settings()
    {
        var cluster = new RaftClusterUnderTest(environment, "history");
        try
        {
            await environment.Kubernetes.ApplyAsync($"{cluster.Manifest(3)}\n  serverOptions: {{quotaBackendBytes: {QuotaBytes}}}");
            await cluster.WaitUntilStableAsync(3);
            var leader = await cluster.Membership.LeaderAsync();

            var value = new byte[ValueBytes / 8];
            for (var written = 0L; written < 10L * QuotaBytes; written += value.Length)
            {
                Random.Shared.NextBytes(value);
                await leader.KeyValue.PutAsync(new PutRequest { Key = Text("overwritten"), Value = ByteString.CopyFrom(value) });
            }

            await Until.NoProblemAsync("the event", TimeSpan.FromMinutes(1), async _ =>
            {
                var events = await cluster.KubectlAsync("get", "events", "--field-selector=reason=HistoryCompacted");
                return events.Contains("raftcluster/history", StringComparison.Ordinal) ? null : "it is missing";
            });
            Assert.Null(RaftClusterUnderTest.Condition(await cluster.ResourceAsync(), "NearQuota"));
        }
        finally
        {
            await cluster.DeleteAsync();
        }
    }

    [Fact]
    public async Task A_cluster_that_keeps_all_history_lists_the_command_that_frees_it()
    {
        var cluster = new RaftClusterUnderTest(environment, "keeping");
        try
        {
            await environment.Kubernetes.ApplyAsync(
                $"{cluster.Manifest(1)}\n  compaction: {{keepAll: true}}\n  serverOptions: {{quotaBackendBytes: {QuotaBytes}}}");
            await cluster.WaitUntilStableAsync(1);
            await FillAsync(await cluster.Membership.LeaderAsync(), distinctKeys: 1);
            await AvailableAsync(cluster, "False", "ReadOnly");

            await cluster.TakeActionAsync("CompactHistory");

            await AvailableAsync(cluster, "True", "QuorumHealthy");
        }
        finally
        {
            await cluster.DeleteAsync();
        }
    }

    /// <summary>Writes until the cluster rejects a value. Returns the number of values written.</summary>
    private static async Task<int> FillAsync(MemberConnection leader, int distinctKeys = int.MaxValue)
    {
        var value = new byte[ValueBytes];
        for (var number = 0; number < 10 * QuotaBytes / ValueBytes; number++)
        {
            Random.Shared.NextBytes(value);
            try
            {
                var key = Text($"fill/{number % distinctKeys}");
                await leader.KeyValue.PutAsync(new PutRequest { Key = key, Value = ByteString.CopyFrom(value) });
            }
            catch (RpcException error) when (error.StatusCode == StatusCode.ResourceExhausted)
            {
                return number;
            }
        }

        throw new InvalidOperationException("the cluster has accepted ten times its quota");
    }

    private static Task AvailableAsync(RaftClusterUnderTest cluster, string status, string reason) =>
        Until.NoProblemAsync($"Available={status}", TimeSpan.FromMinutes(1), async _ =>
        {
            var condition = RaftClusterUnderTest.Condition(await cluster.ResourceAsync(), "Available");
            return (string?)condition?["status"] == status && (string?)condition["reason"] == reason
                ? null
                : condition?.ToJsonString() ?? "the condition is missing";
        });

    private static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
