// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using System.Text.RegularExpressions;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;

namespace Raft.Server.Tests.BackgroundTasks;

/// <summary>Fills three members, and executes the commands in <c>docs/how-to/free-space.md</c>.</summary>
[Trait("Needs", "programs")]
public sealed partial class FreeSpaceGuideTests
{
    private const string NoSpace = "etcdserver: mvcc: database space exceeded";

    [Fact]
    public async Task The_guide_ends_a_NOSPACE_alarm()
    {
        await using var cluster = await LocalCluster.StartAsync(3, $"--quota-backend-bytes={16 << 20}");
        await FillAsync(cluster, "/old/", valueBytes: 400, bytesMax: long.MaxValue);

        await FollowGuideAsync(cluster);

        Assert.InRange(await FillAsync(cluster, "/new/", valueBytes: 400, bytesMax: 5 << 20), 5 << 20, long.MaxValue);
    }

    /// <summary>
    /// About half of the data is kept, so a rewrite of all of it does not fit. If the old data is the history of a few keys, the first
    /// compaction deletes it as one range, which is larger than the free space.
    /// </summary>
    [Theory]
    [Trait("Duration", "slow")]
    [InlineData(400, 256, 60, long.MaxValue)]
    [InlineData(900_000, 256, 70, long.MaxValue)]
    [InlineData(32_000, 384, 135, 16)]
    public async Task Full_volumes_reject_puts_survive_a_restart_and_recover_with_the_guide(
        int valueBytes, int volumeMiB, int oldMiB, long oldKeys)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        await using var cluster = new LocalCluster(ServerProgram.Raft, 3);
        try
        {
            foreach (var member in cluster.Members)
            {
                var folder = member.DataDirectory;
                await ShellAsync($"mkdir -p '{folder}'; mount -t tmpfs -o size={volumeMiB}m,mode=700 tmpfs '{folder}'");
            }

            cluster.StartAll();
            await cluster.WaitUntilReadyAsync();
            await cluster.WaitForLatestVersionAsync();

            // Even a tiny volume holds a third of its size. How much more fits depends on the timing of flushes and merges.
            var old = await FillAsync(cluster, "/old/", valueBytes, bytesMax: oldMiB << 20, keys: oldKeys);
            var kept = await FillAsync(cluster, "/kept/", valueBytes, bytesMax: volumeMiB << 20);
            TestContext.Current.TestOutputHelper!.WriteLine($"stored {old >> 20} MiB to delete, and {kept >> 20} MiB to keep");
            Assert.InRange(old + kept, (volumeMiB << 20) / 3, (volumeMiB - 56) << 20);
            Assert.Empty((await new Maintenance.MaintenanceClient(cluster.GetChannel(cluster.Members[0])).AlarmAsync(new())).Alarms);
            Assert.All(cluster.Members, member => Assert.True(member.IsRunning, member.Process!.RecentOutput));
            await Task.WhenAll(cluster.Members.Select(member => member.Process!.KillAsync()));
            cluster.Members.ForEach(cluster.Restart);
            await cluster.WaitUntilReadyAsync();
            if (valueBytes == 400)
                Assert.Contains("delete smaller ranges", (await Etcdctl.TryAsync(cluster.Endpoints, "del", "--prefix", "/old/")).Output);

            await FollowGuideAsync(cluster);

            await Until.TrueAsync("the members have reported their free space", async () =>
                (await Task.WhenAll(cluster.Members.Select(member =>
                    new Maintenance.MaintenanceClient(cluster.GetChannel(member)).StatusAsync(new()).ResponseAsync)))
                .All(status => status.Errors.Count == 0));
            Assert.InRange(await FillAsync(cluster, "/new/", valueBytes, bytesMax: old * 2 / 3), old * 2 / 3, long.MaxValue);
            var all = new RangeRequest { Key = ByteString.CopyFromUtf8("/k"), RangeEnd = ByteString.CopyFromUtf8("/l"), CountOnly = true };
            foreach (var member in cluster.Members)
                Assert.Equal(kept / valueBytes, (await new KV.KVClient(cluster.GetChannel(member)).RangeAsync(all)).Count);
        }
        finally
        {
            foreach (var member in cluster.Members)
                await ShellAsync($"umount --lazy '{member.DataDirectory}' || true");
        }
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task A_lease_that_fills_the_volume_can_be_revoked()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        await using var cluster = new LocalCluster(ServerProgram.Raft, 1);
        var member = cluster.Members[0];
        await ShellAsync($"mkdir -p '{member.DataDirectory}'; mount -t tmpfs -o size=64m,mode=700 tmpfs '{member.DataDirectory}'");
        try
        {
            cluster.StartAll();
            await cluster.WaitForLatestVersionAsync();
            var (kv, leases) = (new KV.KVClient(cluster.GetChannel(member)), new Lease.LeaseClient(cluster.GetChannel(member)));
            await leases.LeaseGrantAsync(new() { ID = 1, TTL = 900 });
            await FillAsync(cluster, "/old/", valueBytes: 500, bytesMax: 64 << 20, lease: 1);

            var revoking = leases.LeaseRevokeAsync(new() { ID = 1 }).ResponseAsync;
            var compacted = 0L;
            await LocalCluster.WaitUntilAsync("the lease is revoked, with frequent compactions", member, async () =>
            {
                var revision = (await kv.RangeAsync(new() { Key = ByteString.CopyFromUtf8("any") })).Header.Revision;
                if (revision > compacted)
                    await kv.CompactAsync(new() { Revision = compacted = revision });
                return revoking.IsCompleted;
            });

            await revoking;
            await Until.TrueAsync("puts resume", async () => await FillAsync(cluster, "/new/", valueBytes: 500, bytesMax: 1 << 20) > 0);
        }
        finally
        {
            await ShellAsync($"umount --lazy '{member.DataDirectory}'");
        }
    }

    /// <summary>With little space left, the log finds none. With some more, a flush is the first to fail.</summary>
    [Theory]
    [InlineData(0)]
    [InlineData(9)]
    public async Task A_member_whose_volume_another_program_fills_waits_and_then_continues(int mebibytesLeft)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        await using var cluster = new LocalCluster(ServerProgram.Raft, 3);
        var member = cluster.Members[2];
        await ShellAsync($"mkdir -p '{member.DataDirectory}'; mount -t tmpfs -o size=128m,mode=700 tmpfs '{member.DataDirectory}'");
        try
        {
            cluster.StartAll();
            await cluster.WaitForLatestVersionAsync();
            var filler = Path.Combine(member.DataDirectory, "filler");
            await ShellAsync($"cat /dev/zero > '{filler}' || truncate --size=-{mebibytesLeft}M '{filler}'");
            var (others, own) = (new KV.KVClient(cluster.GetChannel(cluster.Members[0])), new KV.KVClient(cluster.GetChannel(member)));
            var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(member));

            var stored = 0;
            await LocalCluster.WaitUntilAsync("the member says that it waits", member, async () =>
            {
                var put = new PutRequest { Key = ByteString.CopyFromUtf8($"k{stored}"), Value = Incompressible(300_000) };
                if (stored < 100 && await others.PutAsync(put) is not null)
                    stored++;
                return (await maintenance.StatusAsync(new())).Errors.Any(error => error.Contains("waiting for free space"));
            });
            File.Delete(filler);

            var all = new RangeRequest { Key = ByteString.CopyFromUtf8("k"), RangeEnd = ByteString.CopyFromUtf8("l"), CountOnly = true };
            await LocalCluster.WaitUntilAsync("the member has all keys", member, async () => (await own.RangeAsync(all)).Count >= stored);
            await cluster.WaitUntilReadyAsync(member);
            Assert.Contains("The volume has no space left", member.Process!.Output, StringComparison.Ordinal);
        }
        finally
        {
            await ShellAsync($"umount --lazy '{member.DataDirectory}'");
        }
    }

    [Fact]
    public async Task A_member_that_has_installed_a_snapshot_continues_after_a_flush_has_found_no_space()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        await using var cluster = await LocalCluster.StartAsync(1);
        var volume = Path.Combine(cluster.Folder, "learner");
        await ShellAsync($"mkdir -p '{volume}'; mount -t tmpfs -o size=128m,mode=700 tmpfs '{volume}'");
        try
        {
            var member = await cluster.AddLearnerAsync();
            var (leader, own) = (new KV.KVClient(cluster.GetChannel(cluster.Members[0])), new KV.KVClient(cluster.GetChannel(member)));
            await Until.TrueAsync(
                "a snapshot has replaced the first store",
                () => Directory.GetDirectories(Path.Combine(volume, "store")) is [var only] && only.EndsWith('2'));
            var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(member));
            var promotion = new MemberPromoteRequest { ID = (await maintenance.StatusAsync(new())).Header.MemberId };
            var members = new Cluster.ClusterClient(cluster.GetChannel(cluster.Members[0]));
            await LocalCluster.WaitUntilAsync("it is a voter", member, async () => await members.MemberPromoteAsync(promotion) is not null);
            var (first, second) = (ByteString.CopyFromUtf8("k1"), ByteString.CopyFromUtf8("k2"));
            var all = new RangeRequest { Key = first, RangeEnd = ByteString.CopyFromUtf8("l"), Serializable = true };
            await leader.PutAsync(new() { Key = first });
            await leader.PutAsync(new() { Key = second });

            // After a snapshot, a member may rewrite its store by itself. That must not free space once the volume is full.
            await maintenance.DefragmentAsync(new());
            var filler = Path.Combine(volume, "filler");
            await ShellAsync($"cat /dev/zero > '{filler}' || true");

            // The deletion fits into the preallocated log, but cannot be flushed.
            await leader.DeleteRangeAsync(new() { Key = first });
            await Until.TrueAsync("the member applies the first deletion", async () => (await own.RangeAsync(all)).Count == 1);
            var flush = maintenance.DefragmentAsync(new()).ResponseAsync;
            Assert.Contains("No space left", (await Assert.ThrowsAsync<RpcException>(() => flush)).Status.Detail);
            File.Delete(filler);

            await leader.DeleteRangeAsync(new() { Key = second });
            await Until.TrueAsync("the member applies the second deletion", async () => (await own.RangeAsync(all)).Count == 0);
        }
        finally
        {
            await ShellAsync($"umount --lazy '{volume}'");
        }
    }

    /// <summary>Each file's dictionary covers its own values. A merged file has only one dictionary, so it is much larger.</summary>
    [Fact]
    public async Task Compressed_data_may_exceed_the_volume_and_a_merge_that_expands_it_loses_nothing()
    {
        const int ValueBytes = 20_000, Parts = 8, PartBytes = 20 << 20;
        Assert.SkipUnless(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mounting a file system needs root");
        await using var cluster = new LocalCluster(ServerProgram.Raft, 1);
        var member = cluster.Members[0];
        await ShellAsync($"mkdir -p '{member.DataDirectory}'; mount -t tmpfs -o size=128m,mode=700 tmpfs '{member.DataDirectory}'");
        try
        {
            cluster.StartAll();
            await cluster.WaitForLatestVersionAsync();
            var (kv, stored) = (new KV.KVClient(cluster.GetChannel(member)), 0L);
            for (var part = 1; part <= Parts; part++)
            {
                var (value, end) = (Incompressible(ValueBytes), part * PartBytes);
                await Until.TrueAsync("the part is stored", async () =>
                    (stored += await FillAsync(cluster, "/old/", ValueBytes, end - stored, value: value)) >= end);
            }

            // Whether the rewrite fits depends on how the flushes have divided the parts.
            var maintenance = new Maintenance.MaintenanceClient(cluster.GetChannel(member));
            await Record.ExceptionAsync(async () => await maintenance.DefragmentAsync(new()));

            var all = new RangeRequest { Key = ByteString.CopyFromUtf8("/"), RangeEnd = ByteString.CopyFromUtf8("0"), CountOnly = true };
            Assert.Equal(stored / ValueBytes, (await kv.RangeAsync(all)).Count);
            await FollowGuideAsync(cluster);
            await Until.TrueAsync("puts resume", async () => await FillAsync(cluster, "/new/", ValueBytes, 20 << 20) >= 20 << 20);
        }
        finally
        {
            await ShellAsync($"umount --lazy '{member.DataDirectory}'");
        }
    }

    internal static ByteString Incompressible(int bytes) => UnsafeByteOperations.UnsafeWrap(RandomNumberGenerator.GetBytes(bytes));

    /// <summary>Returns the size of the values that were stored before a put was rejected, or the maximum was reached.</summary>
    private static async Task<long> FillAsync(
        LocalCluster cluster, string prefix, int valueBytes, long bytesMax, long lease = 0, ByteString? value = null,
        long keys = long.MaxValue)
    {
        var bytes = 0L;
        await Task.WhenAll(cluster.Members.Concat(cluster.Members).Select(async member =>
        {
            var kv = new KV.KVClient(cluster.GetChannel(member));
            try
            {
                while (Volatile.Read(ref bytes) < bytesMax)
                {
                    var puts = Enumerable.Range(0, Math.Clamp(100_000 / valueBytes, 1, 100)).Select(index => new RequestOp
                    {
                        RequestPut = new() { Key = NewKey(index), Value = value ?? Incompressible(valueBytes), Lease = lease },
                    });
                    Interlocked.Add(ref bytes, (await kv.TxnAsync(new() { Success = { puts } })).Responses.Count * valueBytes);
                }
            }
            catch (RpcException error) when (error.Status.Detail == NoSpace)
            {
                Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
            }
        }));
        return bytes;

        ByteString NewKey(int index) => ByteString.CopyFromUtf8($"{prefix}{Random.Shared.NextInt64(keys):x}{index:x2}");
    }

    internal static async Task FollowGuideAsync(LocalCluster cluster)
    {
        var guide = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "free-space.md"));
        await ShellAsync($"""
            export ETCDCTL_ENDPOINTS={cluster.Members[0].ClientUrl}
            {string.Concat(ShellBlock().Matches(guide).Select(block => block.Groups[1].Value))}
            """);
    }

    internal static async Task ShellAsync(string commands)
    {
        await using var shell = ChildProcess.Start("bash", ["-ec", commands]);
        await Until.TrueAsync("the commands end", TimeSpan.FromMinutes(5), () => Task.FromResult(shell.HasExited));
        Assert.True(await shell.WaitForExitAsync() == 0, shell.RecentOutput);
    }

    [GeneratedRegex("```sh\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex ShellBlock();
}
