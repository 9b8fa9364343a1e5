// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Tests.Backups;

namespace Raft.Server.Tests.Lifecycle;

/// <summary>Tests quotas and other errors of the file system, and the lack of hard links.</summary>
[Trait("Needs", "programs")]
public sealed class RefusingDiskTests : IDisposable
{
    private const string FlushesOften = "--snapshot-count=5";

    private readonly RefusingDisk _disk = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_member_stays_live_over_its_quota_and_continues_once_it_is_lifted()
    {
        await using var cluster = await _disk.StartAsync(FlushesOften);
        var (member, client) = (cluster.Members[0], new BulkClient(cluster.GetChannel(cluster.Members[0])));
        var acknowledged = await ExceedQuotaAsync(member, client);
        using var http = new HttpClient { BaseAddress = new(member.ClientUrl) };
        Assert.StartsWith("ok", await http.GetStringAsync("/livez", Stop), StringComparison.Ordinal);

        _disk.Accept();
        await client.FillAsync("later/", 10, 1000);
        await member.Process!.KillAsync();
        cluster.Restart(member);
        await cluster.WaitUntilReadyAsync();
        await LocalCluster.WaitUntilAsync("all writes are back", member, async () => await client.CountAsync("later/") == 10);
        Assert.InRange(await client.CountAsync("k/"), acknowledged, acknowledged + 1);
    }

    [Fact]
    public async Task A_member_continues_after_a_quota_although_all_its_write_buffers_were_full()
    {
        await using var cluster = await _disk.StartAsync("--memory-limit=128Mi");
        var (member, client) = (cluster.Members[0], new BulkClient(cluster.GetChannel(cluster.Members[0])));
        await client.FillAsync("first/", 1, 500_000);
        _disk.Refuse(".sst", RefusingDisk.QuotaExceeded, afterSeconds: 3);
        await PutUntilAsync(client, () => member.Process!.Output.Contains("quota exceeded", StringComparison.Ordinal), valueBytes: 500_000);

        _disk.Accept();

        await Until.TrueAsync("a put succeeds", async () => await Record.ExceptionAsync(() => client.FillAsync("later/", 1, 1)) is null);
    }

    [Fact]
    public async Task A_member_over_its_quota_can_be_stopped()
    {
        await using var cluster = await _disk.StartAsync(FlushesOften, "--election-timeout=500");
        var member = cluster.Members[0];
        await ExceedQuotaAsync(member, new BulkClient(cluster.GetChannel(member)));

        Assert.Contains(await member.Process!.TerminateAsync(), (int[])[0, 65]);
    }

    [Theory]
    [InlineData("MANIFEST", RefusingDisk.QuotaExceeded, "quota exceeded", 65)]
    [InlineData(".sst", RefusingDisk.InputOutputError, "Input/output error", 70)]
    public async Task A_member_exits_with_the_cause_if_its_store_cannot_resume(string file, int error, string cause, int code)
    {
        await using var cluster = await _disk.StartAsync(FlushesOften);
        var member = cluster.Members[0];
        _disk.Refuse(file, error);
        await PutUntilAsync(new BulkClient(cluster.GetChannel(member)), () => !member.IsRunning);

        Assert.Equal(code, await member.Process!.WaitForExitAsync());
        Assert.Contains(cause, member.Process.Output, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(RefusingDisk.QuotaExceeded, "quota exceeded")]
    [InlineData(RefusingDisk.InputOutputError, "Input/output error")]
    public async Task A_defragmentation_fails_alone(int error, string cause)
    {
        await using var cluster = await _disk.StartAsync();
        var channel = cluster.GetChannel(cluster.Members[0]);
        var (client, maintenance) = (new BulkClient(channel), new Maintenance.MaintenanceClient(channel));
        await client.FillAsync("k/", 2000, 400);
        await maintenance.DefragmentAsync(new(), cancellationToken: Stop);

        _disk.Refuse(".sst", error, aboveBytes: 100_000);
        var failure = await Assert.ThrowsAsync<RpcException>(
            () => maintenance.DefragmentAsync(new(), cancellationToken: Stop).ResponseAsync);
        Assert.Contains(cause, failure.Status.Detail, StringComparison.Ordinal);
        await client.FillAsync("later/", 1, 1);

        _disk.Accept();
        await maintenance.DefragmentAsync(new(), cancellationToken: Stop);
        Assert.Equal(2000, await client.CountAsync("k/"));
    }

    [Fact]
    public async Task Without_hard_links_a_learner_joins_and_a_backup_succeeds()
    {
        await using var cluster = await _disk.StartAsync();
        await new BulkClient(cluster.GetChannel(cluster.Members[0])).FillAsync("k/", 500, 1000);

        var learner = new KV.KVClient(cluster.GetChannel(await cluster.AddLearnerAsync()));
        var all = new RangeRequest { Key = BulkClient.Bytes("k/"), RangeEnd = BulkClient.Bytes("k0"), Serializable = true };
        Assert.Equal(500, (await learner.RangeAsync(all, cancellationToken: Stop)).Kvs.Count);
        using var backups = new BackupClient(cluster.Members[0]);
        Assert.Equal(500, (long)(await backups.SnapshotAsync()).Hashes.Keys);
    }

    public void Dispose() => _disk.Dispose();

    /// <returns>The number of acknowledged puts.</returns>
    private Task<int> ExceedQuotaAsync(LocalMember member, BulkClient client)
    {
        _disk.Refuse(".sst", RefusingDisk.QuotaExceeded);
        return PutUntilAsync(client, () => member.Process!.Output.Contains("quota exceeded", StringComparison.Ordinal));
    }

    /// <summary>Writes new keys until a put has failed and a condition holds. Returns the number of acknowledged puts.</summary>
    private static async Task<int> PutUntilAsync(BulkClient client, Func<bool> isDone, int valueBytes = 0)
    {
        var (acknowledged, deadline) = (0, DateTime.UtcNow.AddMinutes(1));
        while (true)
        {
            Assert.True(DateTime.UtcNow < deadline, "The member has not reacted to the error.");
            try
            {
                var put = new PutRequest { Key = BulkClient.Bytes($"k/{acknowledged}"), Value = BulkClient.Bytes(new('v', valueBytes)) };
                await client.Kv.PutAsync(put, deadline: DateTime.UtcNow.AddSeconds(1), cancellationToken: Stop);
                acknowledged++;
            }
            catch (RpcException)
            {
                if (isDone())
                {
                    return acknowledged;
                }
            }
        }
    }
}
