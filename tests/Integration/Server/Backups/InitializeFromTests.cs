// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Server.Tests.Backups.BackupClient;

namespace Raft.Server.Tests.Backups;

public sealed class InitializeFromTests : IAsyncLifetime
{
    private const ulong ClusterId = 0xC1;

    private readonly LocalCluster _cluster = new(ServerProgram.Raft, size: 1);
    private readonly BackupClient _target;

    public InitializeFromTests() => _target = new BackupClient(Member);

    private LocalMember Member => _cluster.Members[0];

    private bool IsRestoring => Directory.Exists(Path.Combine(Member.DataDirectory, "restoring"));

    public async ValueTask InitializeAsync()
    {
        _cluster.Start(Member, "await");
        await _target.WaitUntilListeningAsync();
    }

    public async ValueTask DisposeAsync()
    {
        _target.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    [Trait("Scenario", "R1")]
    public async Task A_restore_interrupted_at_any_message_still_produces_one_cluster_with_all_writes()
    {
        await using var original = await LocalCluster.StartAsync(size: 1);
        using var source = new BackupClient(original.Members[0]);
        await using var writers = new BackgroundPuts(source);
        await writers.WaitForMoreAsync();
        var snapshot = await source.SnapshotAsync();
        await writers.WaitForMoreAsync();
        await writers.DisposeAsync();
        var expected = await source.Archive.PositionAsync(new() { Hash = true });
        var requests = CreateRequests(snapshot.Content, await source.ReadLogAsync(snapshot.LogIndex), parts: IsFullSize ? 8 : 1);
        requests[0].Start.SnapshotHashes.Add(snapshot.Hashes);

        for (var count = 1; count < requests.Count; count++)
        {
            await AssertFailsAsync(StatusCode.InvalidArgument, _target.RestoreAsync(requests[..count]));
            using (await _target.BeginRestoreAsync(requests[..count]))
                await Until.TrueAsync("the restore starts", () => IsRestoring);
            await AssertUninitializedAsync();

            using var call = await _target.BeginRestoreAsync(requests[..count]);
            await Until.TrueAsync("the restore starts", () => IsRestoring);
            await KillAndRestartAsync();
            await AssertUninitializedAsync();
        }

        using (await _target.BeginRestoreAsync(requests))
        {
            await Until.TrueAsync("the identity is written", () => File.Exists(Path.Combine(Member.DataDirectory, "identity")));
            await KillAndRestartAsync();
        }

        Assert.Equal(new() { Revision = expected.Applied.Revision }, await _target.RestoreAsync(requests));
        var actual = await _target.Archive.PositionAsync(new() { Hash = true });
        Assert.Equal((ClusterId, expected.Hashes), (actual.ClusterId, actual.Hashes));
        writers.AssertContainedIn(await _target.ListAsync());
        requests[0].Start.ClusterId++;
        await AssertFailsAsync(StatusCode.FailedPrecondition, _target.RestoreAsync(requests));
    }

    [Fact]
    [Trait("Scenario", "R2")]
    public async Task Each_failure_has_its_own_status_code_and_leaves_the_member_uninitialized()
    {
        var snapshot = await SyntheticBackup.CreateSnapshotAsync(_cluster.Folder);
        var newer = await SyntheticBackup.CreateSnapshotAsync(_cluster.Folder, stateRecord: [255]);
        (StatusCode, Action<List<InitializeFromRequest>>)[] cases =
        [
            (StatusCode.DataLoss, requests => requests[1].Snapshot = ByteString.CopyFrom(snapshot[..^1])),
            (StatusCode.DataLoss, requests => requests[0].Start.SnapshotHashes.Add(new StateHashes { Revision = 1, HashKv = 1 })),
            (StatusCode.DataLoss, requests => requests[0].Start.Format = RestoreStart.Types.Format.Etcd),
            (StatusCode.Unimplemented, requests => requests[1].Snapshot = ByteString.CopyFrom(newer)),
            (StatusCode.ResourceExhausted, requests => requests[0].Start.SnapshotBytes = long.MaxValue),
            (StatusCode.ResourceExhausted, requests => requests[0].Start.MergeFrom(new RestoreStart
            {
                Format = RestoreStart.Types.Format.Etcd,
                SnapshotBytes = new DriveInfo(_cluster.Folder).AvailableFreeSpace / 4 * 3,
            })),
            (StatusCode.OutOfRange, requests => requests[0].Start.Target = new() { Revision = 2 }),
            (StatusCode.InvalidArgument, requests => requests[0].Start.MemberId = 0),
            (StatusCode.InvalidArgument, requests => requests[^1].End.RevisionBump = -1),
            (StatusCode.InvalidArgument, requests => requests.Reverse()),
        ];
        foreach (var (code, change) in cases)
        {
            var requests = CreateRequests(snapshot, []);
            change(requests);
            await AssertFailsAsync(code, _target.RestoreAsync(requests));
            await AssertUninitializedAsync();
        }

        using var hanging = await _target.BeginRestoreAsync(CreateRequests(snapshot, [])[..2]);
        await Until.TrueAsync("the restore starts", () => IsRestoring);
        Assert.NotNull((await _target.RestoreAsync(CreateRequests(snapshot, []))).Restored);
        await AssertFailsAsync(StatusCode.Aborted, hanging.ResponseAsync);
    }

    [Fact]
    public async Task A_replay_to_a_time_passes_timestamps_that_the_earlier_and_the_later_ones_contradict()
    {
        long[] seconds = [10, 3600, 20, 25, 40, 1, 50];
        var log = SyntheticBackup.CreateLog(
            [.. seconds.Select(one => new Command { TimeUnixMs = 1000 * one, Put = new() { Key = Bytes("a") } })]);
        var requests = CreateRequests(await SyntheticBackup.CreateSnapshotAsync(_cluster.Folder), [.. log]);
        requests[0].Start.Target = new() { TimeUnixMs = 30_000 };

        Assert.Equal(5, (await _target.RestoreAsync(requests)).Revision);
    }

    [Fact]
    [Trait("Scenario", "B6")]
    public async Task Restored_leases_restart_with_their_full_TTL_and_old_revisions_are_compacted()
    {
        var log = SyntheticBackup.CreateLog(
            new() { TimeUnixMs = 1, LeaseGrant = new() { ID = 7, TTL = 600 } },
            new() { TimeUnixMs = 3_600_000, Put = new() { Key = Bytes("leased"), Lease = 7 } },
            new() { TimeUnixMs = 7_200_000, LeaseRevoke = new() { ID = 7 } });
        var requests = CreateRequests(await SyntheticBackup.CreateSnapshotAsync(_cluster.Folder), [.. log]);
        requests[0].Start.Target = new() { TimeUnixMs = 7_000_000 };
        requests[^1].End.RevisionBump = 1_000;
        var elapsed = Stopwatch.StartNew();

        var response = await _target.RestoreAsync(requests);

        Assert.Equal((2, 1_002), (response.Restored.Revision, response.Revision));
        var lease = await _target.Leases.LeaseTimeToLiveAsync(new() { ID = 7, Keys = true });
        Assert.True(lease.TTL >= 599 - elapsed.Elapsed.TotalSeconds);
        Assert.Equal([Bytes("leased")], lease.Keys);
        await AssertFailsAsync(StatusCode.OutOfRange, _target.Kv.RangeAsync(new() { Key = Bytes("leased"), Revision = 2 }).ResponseAsync);
    }

    [Fact]
    [Trait("Needs", "programs")]
    public async Task An_etcd_snapshot_can_initialize_a_member()
    {
        await using var etcd = await LocalCluster.StartAsync(ServerProgram.Etcd);
        using var source = new BackupClient(etcd.Members[0]);
        await source.PutAsync("small");
        await source.PutAsync("large", 1 << 20);
        using var call = source.Maintenance.Snapshot(new());
        var file = await call.ResponseStream.ReadAllAsync().SelectMany(response => response.Blob.ToByteArray()).ToArrayAsync();
        var requests = CreateRequests(file, [], parts: 3);
        requests[0].Start.Format = RestoreStart.Types.Format.Etcd;

        await _target.RestoreAsync(requests);

        Assert.Equal(await source.ListAsync(), await _target.ListAsync());
    }

    [Fact]
    [Trait("Scenario", "B1")]
    public async Task A_large_snapshot_is_streamed_from_one_member_to_another()
    {
        // Even the smaller size exceeds Kestrel's default limit for request bodies.
        var mebibytes = IsFullSize ? 1024 : 32;
        await using var original = await LocalCluster.StartAsync(size: 1);
        using var source = new BackupClient(original.Members[0]);
        await Parallel.ForAsync(0, mebibytes * 2, async (number, _) => await source.PutAsync($"key/{number}", 512 * 1024));
        var requests = CreateRequests([], []);
        requests[0].Start.SnapshotHashes.Add((await source.Archive.PositionAsync(new() { Hash = true })).Hashes);
        var elapsed = Stopwatch.StartNew();

        using var snapshot = source.Archive.Snapshot(new());
        using var restore = await _target.BeginRestoreAsync(requests[..1]);
        await foreach (var part in snapshot.ResponseStream.ReadAllAsync())
            await restore.RequestStream.WriteAsync(new() { Snapshot = part.Chunk });
        await restore.RequestStream.WriteAsync(requests[^1]);
        await restore;

        ReportCost(elapsed);
        Assert.Equal(await source.ListAsync(), await _target.ListAsync());
    }

    [Fact]
    [Trait("Scenario", "B7")]
    public async Task A_long_log_with_large_values_and_transactions_is_replayed()
    {
        var count = IsFullSize ? 200_000 : 2_000;
        var random = new byte[1_468_000];
        Random.Shared.NextBytes(random);
        PutRequest Put(int key, int bytes) => new() { Key = Bytes($"key/{key}"), Value = ByteString.CopyFrom(random, 0, bytes) };
        var log = SyntheticBackup.CreateLog(Enumerable.Range(0, count).Select(number => number % 200 == 1
            ? new Command { Txn = new() { Success = { Enumerable.Range(0, 128).Select(n => new RequestOp { RequestPut = Put(n, 64) }) } } }
            : new Command { Put = Put(number, number % 1_000 == 0 ? random.Length : 256) }));
        var requests = CreateRequests(await SyntheticBackup.CreateSnapshotAsync(_cluster.Folder), []);
        requests[0].Start.Target = new() { Revision = count };
        var elapsed = Stopwatch.StartNew();

        var response = await _target.RestoreAsync(requests[..^1].Concat(log.Chunk(500).Select(ToRequest)).Append(requests[^1]));

        Assert.Equal(count, response.Revision);
        ReportCost(elapsed);
    }

    private static List<InitializeFromRequest> CreateRequests(byte[] snapshot, List<RaftEntry> log, int parts = 1) =>
    [
        new() { Start = new() { ClusterId = ClusterId, MemberId = 0xA1, SnapshotBytes = snapshot.Length } },
        .. snapshot.Chunk((snapshot.Length / parts) + 1).Select(part => new InitializeFromRequest { Snapshot = ByteString.CopyFrom(part) }),
        .. log.Chunk((log.Count / parts) + 1).Select(ToRequest),
        new() { End = new() },
    ];

    private static InitializeFromRequest ToRequest(RaftEntry[] entries) => new() { Entries = new() { Entries = { entries } } };

    private void ReportCost(Stopwatch elapsed) => TestContext.Current.TestOutputHelper!.WriteLine(
        $"Restored in {elapsed.Elapsed.TotalSeconds:0.0} s with at most {Member.Process!.PeakResidentBytes >> 20} MiB of memory.");

    private async Task KillAndRestartAsync()
    {
        await Member.Process!.KillAsync();
        _cluster.Restart(Member);
        await _target.WaitUntilListeningAsync();
    }

    private async Task AssertUninitializedAsync()
    {
        await Until.TrueAsync("the partial data is deleted", () => !IsRestoring);
        Assert.Equal(IdentityResponse.Types.State.Awaiting, (await _target.Bootstrap.IdentityAsync(new())).State);
        Assert.Equal(["lock"], Directory.GetFileSystemEntries(Member.DataDirectory).Select(Path.GetFileName));
    }
}
