// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Services;

public sealed class TenantTests
{
    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_command_limits_a_prefix_and_sums_the_load_of_all_members()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var watches = cluster.Members.ConvertAll(member => new Watch.WatchClient(cluster.GetChannel(member)).Watch());
        foreach (var watch in watches)
        {
            await watch.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("/a/pods/x") } }, Stop);
            await watch.ResponseStream.MoveNext(Stop);
        }

        await PutAsync(cluster, 0, "/a/pods/1");
        Assert.Matches("/a/ +1 +9 B +1 keys", await RunAsync(cluster, "quota", "/a/", "--keys", "1"));
        var error = await Assert.ThrowsAsync<RpcException>(() => PutAsync(cluster, 2, "/a/pods/2"));

        Assert.Equal(new Status(StatusCode.ResourceExhausted, "etcdserver: mvcc: database space exceeded"), error.Status);
        Assert.Matches("/a/pods/ +1 +9 B", await RunAsync(cluster, "usage", "/a/"));
        Assert.Contains("\"keys\": \"1\"", await RunAsync(cluster, "usage", "-w", "json"), StringComparison.Ordinal);
        Assert.Matches(@"(?m)^127.0.0.1 +Watch +/a/pods/ .* 3 +-$", await RunAsync(cluster, "top"));
        watches.ForEach(watch => watch.Dispose());
        await Until.TrueAsync("the watches have ended", async () =>
            (await RunAsync(cluster, "top", "--by", "client")).Split("\n\n")[0].TrimEnd('-', ' ')[^1] == '0');
        await RunAsync(cluster, "quota", "/a/", "--remove");
        await PutAsync(cluster, 2, "/a/pods/2");
    }

    [Theory]
    [InlineData("--write-rate=0", "must be positive")]
    [InlineData("--remove", "has no quota")]
    public async Task Refuses_a_change_that_would_have_no_effect(string flag, string message)
    {
        await using var server = await InProcessServer.StartAsync();

        var (code, output) = await ServerCommand.RunAsync("tenants", "quota", "a", flag, $"--endpoints={server.ClientUrl}");

        Assert.Equal(ServerCommand.InvalidSettings, code);
        Assert.Contains(message, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_quota_works_while_the_cluster_version_is_held()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--hold-cluster-version");

        var (code, output) = await ServerCommand.RunAsync("tenants", "quota", "a", "--keys=1", $"--endpoints={cluster.Endpoints}");

        Assert.True(code == 0, output);
    }

    [Fact]
    public async Task A_write_rate_holds_across_members_and_does_not_delay_deletes_or_other_prefixes()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        await RunAsync(cluster, "quota", "slow/", "--write-rate", "10k");
        var started = Stopwatch.GetTimestamp();

        // The bucket starts with one second, and each member may be one write ahead.
        await Task.WhenAll(Enumerable.Range(0, 3).Select(async member =>
        {
            for (var i = 0; i < 20; i++)
                await PutAsync(cluster, member, "slow/1", 500);
        }));
        Assert.InRange(Stopwatch.GetElapsedTime(started).TotalSeconds, 1.5, double.MaxValue);

        await PutAsync(cluster, 0, "slow/large", 1_000_000);
        var delayed = PutAsync(cluster, 0, "slow/1");
        await PutAsync(cluster, 0, "fast/1");
        await new KV.KVClient(cluster.GetChannel(cluster.Members[0])).DeleteRangeAsync(new() { Key = Bytes("slow/large") });
        Assert.False(delayed.IsCompleted);

        var kv = new KV.KVClient(cluster.GetChannel(cluster.Members[0]));
        await Until.TrueAsync("the log explains a timeout", async () =>
        {
            var put = kv.PutAsync(new() { Key = Bytes("slow/late") }, deadline: DateTime.UtcNow.AddSeconds(1));
            await Assert.ThrowsAsync<RpcException>(() => put.ResponseAsync);
            return Regex.IsMatch(cluster.Members[0].Process!.Output, @"'slow/late' took \d+ ms \(queued \d{3}.* at the limit write_rate;");
        });
        Assert.Matches(@" Put +slow/ .* write_rate\n", await RunAsync(cluster, "top"));
    }

    [Fact]
    public async Task Logs_a_slow_request_without_its_value_and_exports_no_key_in_the_metrics()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--warning-unary-request-duration=1us");
        var (member, request) = (cluster.Members[0], new PutRequest { Key = Bytes("/tenant/a\nb"), Value = Bytes("confidential") });
        var started = Stopwatch.GetTimestamp();

        await Until.TrueAsync("the put is logged", async () =>
        {
            await new KV.KVClient(cluster.GetChannel(member)).PutAsync(request);
            return member.Process!.Output.Contains(@"Put by 127.0.0.1 for key '/tenant/a\x0ab' took", StringComparison.Ordinal);
        });
        for (var i = 0; i < 100; i++)
            await PutAsync(cluster, 0, "/tenant/other");

        using var http = new HttpClient();
        Assert.DoesNotContain("/tenant/", await http.GetStringAsync(member.MetricsUrl + "/metrics", Stop), StringComparison.Ordinal);
        Assert.DoesNotContain("confidential", member.Process!.Output, StringComparison.Ordinal);
        Assert.InRange(member.Process.Output.Split("Slow request").Length - 1, 1, Stopwatch.GetElapsedTime(started).TotalSeconds + 2);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);

    private static Task<PutResponse> PutAsync(LocalCluster cluster, int member, string key, int bytes = 0) =>
        new KV.KVClient(cluster.GetChannel(cluster.Members[member]))
            .PutAsync(new() { Key = Bytes(key), Value = ByteString.CopyFrom(new byte[bytes]) }, cancellationToken: Stop).ResponseAsync;

    private static async Task<string> RunAsync(LocalCluster cluster, params string[] arguments)
    {
        var (code, output) = await ServerCommand.RunAsync(["tenants", .. arguments, "--endpoints", cluster.Members[1].ClientUrl]);
        Assert.True(code == 0, output);
        return output;
    }
}
