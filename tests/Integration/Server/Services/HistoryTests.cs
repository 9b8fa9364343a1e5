// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Services;

public sealed class HistoryTests
{
    [Fact]
    public async Task All_members_show_the_same_times_after_a_snapshot_and_a_crash()
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--snapshot-count=3", "--log-retention=0");
        await cluster.WaitForLatestVersionAsync();
        var leader = await cluster.WaitForLeaderAsync();
        var (kv, absent) = (new KV.KVClient(cluster.GetChannel(leader)), cluster.Members.First(member => member != leader));
        await absent.Process!.KillAsync();
        foreach (var numbers in Enumerable.Range(0, 20_000).Chunk(125))
            await kv.TxnAsync(new() { Success = { numbers.Select(n => new RequestOp { RequestPut = new() { Key = Bytes($"/a/{n}") } }) } });
        await kv.DeleteRangeAsync(new() { Key = Bytes("/a/"), RangeEnd = Bytes("/a0") });
        await kv.PutAsync(new() { Key = Bytes("/a/x\n"), Value = Bytes("secret") });
        var expected = await RunAsync(leader, "--prefix", "/a/", "--since=1h");

        cluster.Restart(absent);
        await leader.Process!.KillAsync();
        cluster.Restart(leader);
        await cluster.WaitUntilReadyAsync();

        Assert.Matches(@"(?m)^162 +20\S+Z +Delete +20000 +/a/\*$", expected);
        Assert.DoesNotContain("secret", expected, StringComparison.Ordinal);
        foreach (var member in cluster.Members)
            Assert.Equal(expected, await RunAsync(member, "--prefix", "/a/"));
        Assert.Matches(@"/a/x\\x0a +secret", await RunAsync(absent, "/a/x\n", "--show-values"));
        Assert.Matches("\"change\":\"Delete\",\"count\":1,.*\"more\":true", await RunAsync(absent, "/a/7", "--limit=1", "-o", "json"));
    }

    [Fact]
    public async Task Times_are_stored_from_the_first_write_even_while_the_cluster_version_is_held()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--hold-cluster-version");
        await new KV.KVClient(cluster.GetChannel(cluster.Members[0])).PutAsync(new() { Key = Bytes("a") });
        Assert.Matches(@"2 +20\S+Z +Create", await RunAsync(cluster.Members[0], "a"));
        Assert.Matches("No changes since .* add --prefix", await RunAsync(cluster.Members[0], "b", "--since=1m"));
    }

    [Theory]
    [InlineData("--help", 0, "--since")]
    [InlineData("--prefx", ServerCommand.InvalidSettings, "unknown flag")]
    [InlineData("--prefix", ServerCommand.InvalidSettings, "KEY is missing")]
    public async Task Explains_its_usage(string argument, int code, string text)
    {
        var result = await ServerCommand.RunAsync("history", argument);
        Assert.True(result.ExitCode == code && result.Output.Contains(text, StringComparison.Ordinal), result.Output);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static async Task<string> RunAsync(LocalMember member, params string[] arguments)
    {
        var (code, output) = await ServerCommand.RunAsync(["history", .. arguments, "--endpoints", member.ClientUrl]);
        Assert.True(code == 0, output);
        return string.Join('\n', output.Split('\n').Where(line => !line.StartsWith("searched", StringComparison.Ordinal)));
    }
}
