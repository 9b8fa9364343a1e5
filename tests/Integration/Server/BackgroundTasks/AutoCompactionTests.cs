// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.BackgroundTasks;

/// <summary>Tests automatic compaction with etcd's <c>--auto-compaction-mode</c> and <c>--auto-compaction-retention</c> flags.</summary>
public sealed class AutoCompactionTests
{
    [Theory]
    [InlineData("--auto-compaction-mode=sometimes", "expected periodic or revision")]
    [InlineData("--auto-compaction-retention=soon", "invalid retention 'soon'")]
    [InlineData("--auto-compaction-retention=-1", "invalid retention '-1'")]
    [InlineData("--auto-compaction-retention=5ms", "a duration of at least 1s")]
    public async Task Rejects_invalid_settings(string flag, string expected)
    {
        var (exitCode, output) = await ServerCommand.RunAsync(flag);
        Assert.Equal(ServerCommand.InvalidSettings, exitCode);
        Assert.Contains(expected, output, StringComparison.Ordinal);
    }

    /// <summary>The compaction is replicated, and works with authentication enabled.</summary>
    [Fact]
    public async Task Compacts_all_members_automatically()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--auto-compaction-retention=2s", "--bcrypt-cost=4");
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (kv, auth) = (new KV.KVClient(channel), new Auth.AuthClient(channel));
        await auth.UserAddAsync(new() { Name = "root", Password = "root" });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
        var root = new Metadata { { "token", (await auth.AuthenticateAsync(new() { Name = "root", Password = "root" })).Token } };
        var key = ByteString.CopyFromUtf8("a");
        var old = await kv.PutAsync(new() { Key = key }, root);
        var newest = await kv.PutAsync(new() { Key = key }, root);

        foreach (var member in cluster.Members)
        {
            var client = new KV.KVClient(cluster.GetChannel(member));
            await LocalCluster.WaitUntilAsync("the first revision is compacted", member, async () =>
            {
                try
                {
                    await client.RangeAsync(new() { Key = key, Revision = old.Header.Revision, Serializable = true }, root);
                    return false;
                }
                catch (RpcException rejection) when (rejection.StatusCode == StatusCode.OutOfRange)
                {
                    return true;
                }
            });
            Assert.Equal(1, (await client.RangeAsync(new() { Key = key, Revision = newest.Header.Revision }, root)).Count);
        }
    }
}
