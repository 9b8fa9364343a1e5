// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Processes;
using Raft.Protocol.Etcd;

namespace Raft.Agent.Tests.Releases;

/// <summary>Checks the summaries of real processes, which crash, install snapshots, and share their data with the last release.</summary>
[Trait("Needs", "releases")]
public sealed class RolledBackCountsTests
{
    private const int Keys = 4_000;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Counts_equal_a_scan_after_crashes_and_rollbacks(int seed)
    {
        var random = new Random(seed);
        var old = new Release(Release.Tenth).Server.With("--snapshot-count=3", "--log-retention=0");
        var current = ServerProgram.Raft.With("--snapshot-count=3", "--log-retention=0", "--hold-cluster-version");
        await using var cluster = await LocalCluster.StartAsync(old, size: 3);
        await cluster.WaitForLatestVersionAsync();
        var member = cluster.Members[0];
        var (writer, reader) = (new KV.KVClient(cluster.GetChannel(cluster.Members[1])), new KV.KVClient(cluster.GetChannel(member)));
        var (compacted, revision) = (1L, 1L);
        foreach (var program in new[] { current, current, old, current, old, current, current })
        {
            await member.Process!.KillAsync();
            await member.Process.DisposeAsync();
            await cluster.WaitUntilReadyAsync(cluster.Members[1]);
            await WriteAsync(random.Next(2) * 10);
            cluster.Program = program;
            cluster.Start(member);
            await cluster.WaitUntilReadyAsync();
            for (var round = 0; round < 5; round++)
            {
                await WriteAsync(5);
                await CompareAsync(at: 0);
                await CompareAsync(random.NextInt64(compacted, revision + 1));
            }
        }

        async Task WriteAsync(int requests)
        {
            for (var i = 0; i < requests; i++)
            {
                var first = random.Next(Keys);
                var puts = Enumerable.Range(first, 120).Select(number => new RequestOp
                {
                    RequestPut = new() { Key = Key(number), Value = ByteString.CopyFrom(new byte[random.Next(4) * 256]) },
                });
                var delete = new RequestOp { RequestDeleteRange = new() { Key = Key(first), RangeEnd = Key(first + random.Next(300)) } };
                revision = (await writer.TxnAsync(new() { Success = { random.Next(6) == 0 ? [delete] : puts } })).Header.Revision;
                if (random.Next(20) == 0 && revision - 5 > compacted)
                    await writer.CompactAsync(new() { Revision = compacted = revision - 5 });
            }
        }

        async Task CompareAsync(long at)
        {
            var range = new RangeRequest { Key = Key(random.Next(Keys / 4)), RangeEnd = Key(Keys - random.Next(Keys / 4)), Revision = at };
            var pairs = (await reader.RangeAsync(new(range) { KeysOnly = true })).Kvs;
            Assert.Equal(pairs.Count, (await reader.RangeAsync(new(range) { CountOnly = true })).Count);
        }
    }

    private static ByteString Key(int number) => ByteString.CopyFromUtf8($"k{number:00000}");
}
