// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>A member returns after the others have written more than their memory holds.</summary>
public sealed class CatchUpTests
{
    private const string Snapshot = "Received a snapshot";

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Uses_the_spare_log_after_a_restart_of_the_others_or_a_snapshot_if_that_is_damaged(bool isDamaged)
    {
        await using var cluster = await LocalCluster.StartAsync(3, "--memory-limit=256Mi");
        var (absent, others) = (cluster.Members[0], cluster.Members[1..]);
        await absent.Process!.TerminateAsync();
        var kv = new KV.KVClient(cluster.GetChannel(await cluster.WaitForLeaderAsync()));
        var (value, revision) = (ByteString.CopyFrom(new byte[500_000]), 0L);
        await Until.TrueAsync("the others have several spare segments", async () =>
        {
            revision = (await kv.PutAsync(new() { Key = ByteString.CopyFromUtf8($"k{revision}"), Value = value })).Header.Revision;
            return others.TrueForAll(member => ListSpare(member).Length >= 3);
        });
        foreach (var member in others)
        {
            await member.Process!.KillAsync();
            if (isDamaged)
                StoreFiles.FlipBit(ListSpare(member).Order(StringComparer.Ordinal).ElementAt(1), offset: 100_000);
        }

        cluster.Members.ForEach(cluster.Restart);
        await cluster.WaitUntilReadyAsync();

        var hashes = await Task.WhenAll(cluster.Members.Select(async member =>
            (await new Maintenance.MaintenanceClient(cluster.GetChannel(member)).HashKVAsync(new() { Revision = revision })).Hash));
        Assert.Single(hashes.Distinct());
        Assert.Equal(isDamaged, absent.Process.Output.Contains(Snapshot, StringComparison.Ordinal));
        Assert.Equal(isDamaged, others.Exists(member => member.Process!.Output.Contains("is damaged at byte", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task A_member_that_catches_up_sends_away_the_clients_that_it_has_accepted_but_keeps_withholding_handshakes()
    {
        await using var cluster = new LocalCluster(ServerProgram.Raft, size: 3);
        var (absent, isSlow) = (cluster.Members[0], false);
        await using var link = new TcpRelay(new Uri(absent.PeerUrl).Port, ForwardAsync);
        absent.AdvertisedPeerUrl = link.Url;
        cluster.StartAll();
        await cluster.WaitUntilReadyAsync();
        await absent.Process!.TerminateAsync();
        await new BulkClient(cluster.GetChannel(await cluster.WaitForLeaderAsync())).FillAsync("key", keys: 30, valueBytes: 500_000);
        isSlow = true;
        cluster.Restart(absent);
        await LocalCluster.WaitUntilLiveAsync(absent);

        using var patient = await RawHttp2Client.ConnectAsync(absent.ClientUrl);
        var firstFrame = patient.ReadAsync();
        using var eager = await RawHttp2Client.ConnectAsync(absent.ClientUrl);
        await eager.RequestAsync("/etcdserverpb.KV/Range", [], RawHttp2Client.RangeMessage);
        await eager.ReadUntilAsync(0, RawHttp2Client.FrameType.GoAway);

        Assert.False(await absent.ProbeAsync("/readyz"));
        Assert.False(firstFrame.IsCompleted);
        Volatile.Write(ref isSlow, false);
        Assert.Equal(RawHttp2Client.FrameType.Settings, (await firstFrame)?.Type);

        async Task ForwardAsync(Stream from, Action<byte[]> forward, CancellationToken ended)
        {
            var buffer = new byte[16 * 1024];
            while (await from.ReadAsync(buffer, ended) is > 0 and var count)
            {
                forward(buffer[..count]);
                await Task.Delay(Volatile.Read(ref isSlow) ? count / 200 : 0, ended);
            }
        }
    }

    [Fact]
    public async Task The_spare_log_expires_without_further_writes()
    {
        await using var cluster = await LocalCluster.StartAsync(1, "--memory-limit=256Mi", "--log-retention=3s");
        var member = cluster.Members[0];
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFrom(new byte[500_000]) };
        await Until.TrueAsync("there is a spare segment", async () =>
        {
            await new KV.KVClient(cluster.GetChannel(member)).PutAsync(put);
            return ListSpare(member) is not [];
        });

        await Until.TrueAsync("it has been deleted", () => ListSpare(member) is []);

        await Until.TrueAsync(
            "its space is free", async () => (await Scrape.ReadAsync(member.MetricsUrl))["raft_server_spare_log_bytes"] == 0);
    }

    private static string[] ListSpare(LocalMember member) => Directory.GetFiles(Path.Combine(member.DataDirectory, "log"), "*.spare");
}
