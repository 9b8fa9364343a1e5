// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using Grpc.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Raft.Backup;
using Raft.Server.Api.Archiving;
using Raft.Server.Calls;
using Raft.Server.Lifecycle;
using static Raft.Server.Tests.Backups.BackupClient;

namespace Raft.Server.Tests.Backups;

public sealed class ArchiveServiceTests
{
    [Fact]
    public async Task A_snapshot_and_the_log_reproduce_the_state_of_other_members_despite_writes_and_compaction()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 2);
        var leader = await cluster.WaitForLeaderAsync();
        var follower = cluster.Members.Single(member => member != leader);
        using var witness = new BackupClient(leader);
        using var source = new BackupClient(follower);
        await using var writers = new BackgroundPuts(witness);
        await witness.PutAsync("replaced");
        var session = (await witness.Sessions.OpenAsync(new())).Session.ToString(CultureInfo.InvariantCulture);
        await writers.WaitForMoreAsync();
        var acknowledged = await witness.PutAsync("replaced");

        var snapshot = await source.SnapshotAsync();

        var (description, revision) = (snapshot.Description, snapshot.Description.Position.Revision);
        var identity = await source.Bootstrap.IdentityAsync(new());
        Assert.Equal(
            (identity.ClusterId, identity.MemberId, identity.Name, identity.Version, snapshot.Content.LongLength),
            (description.ClusterId, description.MemberId, description.MemberName, description.SoftwareVersion, description.SizeBytes));
        Assert.True(revision >= acknowledged);
        Assert.Equal((await witness.Maintenance.HashKVAsync(new() { Revision = revision })).Hash, snapshot.Hashes.HashKv);
        Assert.Equal(
            (await witness.Kv.RangeAsync(new() { Key = Bytes("a"), RangeEnd = Bytes("z"), Revision = revision })).Count,
            snapshot.Hashes.Keys);

        await witness.Kv.CompactAsync(new() { Revision = acknowledged });
        await witness.Kv.DeleteRangeAsync(
            new() { Key = Bytes("replaced") }, new Metadata { { "raft-session", session }, { "raft-sequence", "1" } });
        var confirmation = (await witness.Archive.PositionAsync(new() { Hash = true, Revision = revision })).Hashes;
        Assert.NotEqual(snapshot.Hashes.HashKv, confirmation.HashKv);
        using var state = await RestoredState.FromArchiveAsync($"{cluster.Folder}/restored", new MemoryStream(snapshot.Content), default);
        Assert.Equal(description.Position, state.Position);
        state.Verify([snapshot.Hashes, confirmation], default);

        await witness.Kv.CompactAsync(new() { Revision = revision + 1 });
        await AssertFailsAsync(
            StatusCode.OutOfRange, witness.Archive.PositionAsync(new() { Hash = true, Revision = revision }).ResponseAsync);
        await witness.Cluster.MemberAddAsync(new() { PeerURLs = { "http://127.0.0.1:1" }, IsLearner = true });
        var live = await witness.Archive.PositionAsync(new() { Hash = true });
        await writers.WaitForMoreAsync();
        Assert.True(state.Replay(await source.ReadLogAsync(snapshot.LogIndex), new() { LogIndex = live.Applied.LogIndex }));
        Assert.Equal(live.Applied, state.Position);
        Assert.Equal(live.Hashes, state.ComputeHashes(default));
    }

    [Fact]
    [Trait("Duration", "slow")]
    public async Task Follow_confirms_progress_while_idle_and_fails_without_a_quorum()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 2);
        using var client = new BackupClient(cluster.Members[0]);
        var applied = (await client.Archive.PositionAsync(new())).Applied;
        await AssertFailsAsync(StatusCode.InvalidArgument, client.ReadLogAsync(ulong.MaxValue));
        await AssertFailsAsync(StatusCode.InvalidArgument, client.ReadLogAsync(1_000));

        using var call = client.Archive.Follow(new() { StartIndex = applied.LogIndex + 1 }, deadline: Deadline);
        var responses = call.ResponseStream.ReadAllAsync();
        Assert.Equal(applied.Term, (await responses.FirstAsync()).PreviousTerm);
        await client.PutAsync("later");
        var written = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await responses.FirstAsync(response => response.Entries.Any(entry => entry.Data.Span.IndexOf("later"u8) >= 0));
        await responses.FirstAsync(response => response.Entries.Count == 0 && response.CompleteUnixMs > written);

        await cluster.Members[1].Process!.KillAsync();
        var lost = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        await AssertFailsAsync(StatusCode.Unavailable, responses.AnyAsync(response => response.CompleteUnixMs > lost).AsTask());
    }

    [Fact]
    [Trait("Scenario", "B5")]
    public async Task Stalled_calls_count_towards_the_call_limit_but_do_not_delay_log_compaction()
    {
        await using var cluster = await LocalCluster.StartAsync(size: 1, "--snapshot-count=4", "--log-retention=0");
        using var client = new BackupClient(cluster.Members[0]);
        using var stalled = new BackupClient(cluster.Members[0]);
        var staging = Path.Combine(cluster.Members[0].DataDirectory, "staging");
        var start = (await client.Archive.PositionAsync(new())).CommitIndex;
        using var follow = stalled.Archive.Follow(new() { StartIndex = start }, deadline: Deadline);
        Assert.True(await follow.ResponseStream.MoveNext());
        for (var number = 0; number < 8; number++)
            await client.PutAsync($"large/{number}", 1 << 20);
        using var first = stalled.Archive.Snapshot(new());
        using var second = stalled.Archive.Snapshot(new());
        Assert.True(await first.ResponseStream.MoveNext() && await second.ResponseStream.MoveNext());

        await AssertFailsAsync(StatusCode.ResourceExhausted, client.SnapshotAsync());
        await Until.TrueAsync("the log is compacted", async () =>
        {
            await client.PutAsync("small");
            return (await client.Archive.PositionAsync(new())).FirstIndex > start + 20;
        });
        var gap = await AssertFailsAsync(StatusCode.OutOfRange, follow.ResponseStream.ReadAllAsync().CountAsync().AsTask());
        Assert.True(ulong.Parse(gap.Trailers.GetValue("raft-first-index")!, CultureInfo.InvariantCulture) > start + 20);

        Assert.Equal(2, Directory.GetDirectories(staging).Length);
        first.Dispose();
        second.Dispose();
        await Until.TrueAsync("the snapshots are deleted", () => Directory.GetDirectories(staging).Length == 0);
        await LocalCluster.WaitUntilAsync(
            "a new snapshot is accepted", cluster.Members[0], async () => (await client.SnapshotAsync()).Hashes.Keys == 9);
    }

    [Fact]
    public async Task A_call_ends_when_its_client_has_read_nothing_for_twenty_minutes()
    {
        await using var server = await InProcessServer.StartAsync();
        var time = new FakeTimeProvider();
        var member = server.Application.Services.GetRequiredService<MemberHost>().Require();
        using var call = new ArchiveCall(member, time, default, default, default);
        var sending = call.SendAsync(new UnreadResponses(), "chunk");

        time.Advance(TimeSpan.FromMinutes(19));
        Assert.False(call.HasTimedOut);
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(call.HasTimedOut);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
    }

    private sealed class UnreadResponses : IServerStreamWriter<string>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(string message) => WriteAsync(message, default);

        public Task WriteAsync(string message, CancellationToken cancellationToken) => Task.Delay(Timeout.Infinite, cancellationToken);
    }
}
