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

            var revision = 0L;
            for (var number = 0; number < count; number++)
            {
                var response = await leader.KeyValue.DeleteRangeAsync(new DeleteRangeRequest { Key = Text($"fill/{number}") });
                Assert.True(response.Deleted == 1, $"the acknowledged write of fill/{number} was lost");
                revision = response.Header.Revision;
            }

            await leader.KeyValue.CompactAsync(new CompactionRequest { Revision = revision, Physical = true });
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

    /// <summary>Writes until the cluster rejects a value. Returns the number of values written.</summary>
    private static async Task<int> FillAsync(MemberConnection leader)
    {
        var value = new byte[ValueBytes];
        for (var number = 0; number < 10 * QuotaBytes / ValueBytes; number++)
        {
            Random.Shared.NextBytes(value);
            try
            {
                await leader.KeyValue.PutAsync(new PutRequest { Key = Text($"fill/{number}"), Value = ByteString.CopyFrom(value) });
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
