// SPDX-License-Identifier: Apache-2.0

using System.Security.Cryptography;
using Raft.Backup;
using Raft.Protocol.V1;
using Raft.Storage.Ordered;
using static Raft.Server.Tests.Backups.BackupClient;

namespace Raft.Server.Tests.Backups;

public sealed class RestoredStateTests : IDisposable
{
    private static readonly RaftEntry[] Log =
    [
        .. SyntheticBackup.CreateLog(
            new() { TimeUnixMs = 100, Put = new() { Key = Bytes("a") } }, // index 2, revision 2
            new() { TimeUnixMs = 200, LeaseGrant = new() { ID = 7, TTL = 2 } },
            new() { TimeUnixMs = 300, Put = new() { Key = Bytes("b"), Lease = 7 } }, // index 4, revision 3
            new() { TimeUnixMs = 250, Put = new() { Key = Bytes("c") } }, // proposed by a member whose clock is behind
            new(),
            new() { TimeUnixMs = 3_600_000, DeleteRange = new() { Key = Bytes("a"), RangeEnd = Bytes("z") } }), // index 7, revision 5
    ];

    private readonly string _folder = Directory.CreateTempSubdirectory("raft-server-tests-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("", 7, 0)]
    [InlineData("'revision': 1", 1, 0)]
    [InlineData("'revision': 2", 2, 1)]
    [InlineData("'revision': 3, 'exclusive': true", 3, 1)]
    [InlineData("'revision': 5, 'exclusive': true", 6, 3)]
    [InlineData("'logIndex': 4", 4, 2)]
    [InlineData("'logIndex': 4, 'exclusive': true", 3, 1)]
    [InlineData("'timeUnixMs': 260", 3, 1)]
    [InlineData("'timeUnixMs': 300", 6, 3)]
    [InlineData("'timeUnixMs': 300, 'exclusive': true", 3, 1)]
    [InlineData("'timeUnixMs': 9000000", 7, 0)]
    public async Task Replay_stops_at_the_target_and_ignores_overlapping_entries(string fields, int index, int keys)
    {
        using var state = await RestoreAsync();

        state.Replay(Log[..4], ParseTarget(fields));
        state.Replay(Log[2..], ParseTarget(fields));

        state.EnsureReached(ParseTarget(fields));
        Assert.Equal((index, keys), ((int)state.Position.LogIndex, (int)state.ComputeHashes(default).Keys));
    }

    [Theory]
    [InlineData("'revision': 1")]
    [InlineData("'revision': 2, 'exclusive': true")]
    [InlineData("'revision': 6")]
    [InlineData("'revision': 6, 'exclusive': true")]
    [InlineData("'logIndex': 0, 'exclusive': true")]
    [InlineData("'logIndex': 8")]
    [InlineData("'timeUnixMs': 99")]
    public async Task Targets_outside_the_log_are_unreachable(string fields)
    {
        using var state = await RestoreAsync();
        state.Replay(Log[..1], new());

        AssertProblem(SnapshotProblem.TargetUnreachable, () =>
        {
            state.Replay(Log, ParseTarget(fields));
            state.EnsureReached(ParseTarget(fields));
        });
    }

    [Theory]
    [InlineData(2, 3, 0, "", SnapshotProblem.Damaged)] // a gap
    [InlineData(0, 2, 0, "", SnapshotProblem.Damaged)] // an older term
    [InlineData(2, 1, 0, "", SnapshotProblem.Damaged)] // a conflict with the snapshot
    [InlineData(2, 2, 0, "FF", SnapshotProblem.Damaged)]
    [InlineData(2, 2, 1, "FF", SnapshotProblem.Damaged)]
    [InlineData(2, 2, 256, "", SnapshotProblem.VersionTooNew)]
    [InlineData(2, 2, 0, "FA7F00", SnapshotProblem.VersionTooNew)] // an operation with field number 2047
    public async Task Invalid_entries_are_rejected(ulong term, ulong index, uint kind, string data, SnapshotProblem problem)
    {
        using var state = await RestoreAsync();
        var bytes = Google.Protobuf.ByteString.CopyFrom(Convert.FromHexString(data));

        AssertProblem(problem, () => state.Replay([new() { Term = term, Index = index, Kind = kind, Data = bytes }], new()));
    }

    [Theory]
    [InlineData("'leaseGrant': {'ID': 1, 'TTL': 6N}")]
    [InlineData("'openSession': {'ttlMs': 6000N}")]
    [InlineData("'authRoleAdd': {'name': 'N'}")]
    [InlineData("'alarm': {'action': 1, 'alarm': 1, 'memberID': N}")]
    public async Task The_state_hash_detects_differences_that_HashKV_does_not_cover(string fields)
    {
        using var first = await RestoreAsync();
        using var second = await RestoreAsync();
        first.Replay(SyntheticBackup.CreateLog(Command.Parser.ParseJson(ToJson(fields.Replace('N', '1')))), new());
        second.Replay(SyntheticBackup.CreateLog(Command.Parser.ParseJson(ToJson(fields.Replace('N', '2')))), new());

        Assert.Equal(first.ComputeHashes(default).HashKv, second.ComputeHashes(default).HashKv);
        AssertProblem(SnapshotProblem.Damaged, () => first.Verify([second.ComputeHashes(default)], default));
    }

    [Fact]
    public async Task Damaged_archives_are_rejected()
    {
        var intact = await SyntheticBackup.CreateSnapshotAsync(_folder);
        byte[] Flip(int offset) => [.. intact[..offset], (byte)(intact[offset] ^ 0x10), .. intact[(offset + 1)..]];
        static byte[] Sign(byte[] archive) => [.. archive, .. SHA256.HashData(archive)];
        byte[][] archives =
        [
            [], intact[..600], intact[..^32], intact[..^1], [.. intact, 0], Flip(0), Flip(124), Flip(156), Flip(520),
            Flip(intact.Length - 1), Sign(new byte[1024]), Sign(Flip(520)[..^32]), Sign([.. "../"u8, .. intact[3..^32]]),
            await SyntheticBackup.CreateSnapshotAsync(_folder, stateRecord: [0]),
        ];

        await Assert.AllAsync(archives, async archive =>
            Assert.Equal(SnapshotProblem.Damaged, (await Assert.ThrowsAsync<SnapshotException>(() => RestoreAsync(archive))).Problem));
    }

    [Fact]
    public void Local_disk_errors_are_not_reported_as_damage()
    {
        var full = Assert.Throws<IOException>(() => File.AppendAllText("/dev/full", "data"));

        Assert.Equal(SnapshotProblem.InsufficientSpace, RestoreErrors.FromStorage(full)?.Problem);
        Assert.Null(RestoreErrors.FromStorage(new StoreException("IO error: While pread: Input/output error")));
    }

    private static string ToJson(string fields) => $"{{{fields.Replace('\'', '"')}}}";

    private static ReplayTarget ParseTarget(string fields) => ReplayTarget.Parser.ParseJson(ToJson(fields));

    private static void AssertProblem(SnapshotProblem problem, Action action) =>
        Assert.Equal(problem, Assert.Throws<SnapshotException>(action).Problem);

    private async Task<RestoredState> RestoreAsync(byte[]? archive = null) => await RestoredState.FromArchiveAsync(
        Path.Combine(_folder, Path.GetRandomFileName()), new MemoryStream(archive ?? await SyntheticBackup.CreateSnapshotAsync(_folder)),
        default);
}
