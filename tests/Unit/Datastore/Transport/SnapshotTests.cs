// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.Transport.Messages;
using static Raft.Transport.Tests.TestMessages;
using Reason = Raft.Protocol.V1.Rejection.Types.Reason;

namespace Raft.Transport.Tests;

public sealed class SnapshotTests : IAsyncLifetime
{
    private TestPeer _one = null!;
    private TestPeer _two = null!;

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    private static SnapshotPart Start => new() { Start = MessageMapping.ToWire(Snapshot(9)) };

    private static SnapshotPart End => new() { End = true };

    public async ValueTask InitializeAsync()
    {
        _one = await TestPeer.StartAsync(Options(One) with { SnapshotChunkBytes = 1000 });
        _two = await TestPeer.StartAsync(Options(Two));
        _one.SetPeers(_two);
    }

    [Fact]
    public async Task Delivers_a_snapshot_with_its_metadata_and_all_of_its_files()
    {
        var large = new byte[1_234_567];
        new Random(1).NextBytes(large);
        using var snapshot = new SourceSnapshot(("a.sst", large), ("empty", []), ("CURRENT", [1, 2, 3]));

        Assert.True(await SendAsync(snapshot));

        Assert.True(snapshot.IsDisposed);
        var (message, received) = await _two.Inbox.ReceivedSnapshots.Reader.ReadAsync(Stop);
        var files = ((MemorySnapshot)received).Files;
        Assert.True(((MemorySnapshot)received).IsComplete);
        Assert.Equal(["a.sst", "empty", "CURRENT"], files.Keys);
        Assert.Equal(large, files["a.sst"].ToArray());
        Assert.Equal([1, 2, 3], files["CURRENT"].ToArray());
        Assert.Equal(Snapshot(9).Snapshot, message.Snapshot);
    }

    [Fact]
    public async Task Reports_a_snapshot_that_was_not_delivered()
    {
        await _two.DisposeAsync();
        using var snapshot = new SourceSnapshot(("a", [1]));
        Assert.False(await SendAsync(snapshot));
        _one.SetPeers();
        Assert.False(await SendAsync(snapshot));
        Assert.True(snapshot.IsDisposed);
    }

    [Theory]
    [InlineData("invalid", "invalid file name")]
    [InlineData("full-disk", "the snapshot could not be stored: No space left on device")]
    public async Task The_sender_logs_the_reason_for_a_rejection_and_the_receiver_deletes_the_snapshot(string file, string reason)
    {
        using var snapshot = new SourceSnapshot((file, [1]));
        Assert.False(await SendAsync(snapshot));
        await AssertDeletedAsync();
        await _one.Log.UntilContainsAsync(reason);
    }

    [Fact]
    public async Task Rejects_a_chunk_with_a_wrong_checksum()
    {
        var damaged = new SnapshotPart { Chunk = new() { File = "a", Data = ByteString.CopyFrom(1, 2, 3), Checksum = 12345 } };
        Assert.Equal(Reason.InvalidData, await RejectionAsync(Start, damaged, End));
        await AssertDeletedAsync();
    }

    [Fact]
    public async Task Deletes_a_partial_snapshot_when_its_sender_disconnects()
    {
        using var connection = await RawConnection.OpenAcceptedAsync(_two);
        await connection.SendAsync(new PeerFrame { Snapshot = Start });
        await connection.SendAsync(new PeerFrame { Snapshot = Chunk("a") });
        await Until.TrueAsync("the snapshot has started", () => !_two.Inbox.Store.Snapshots.IsEmpty);
        connection.Dispose();
        await AssertDeletedAsync();
    }

    [Fact]
    public async Task Rejects_a_snapshot_stream_that_does_not_begin_with_a_valid_start_message()
    {
        var heartbeat = new SnapshotPart { Start = MessageMapping.ToWire(Heartbeat(1)) };
        var otherSender = new SnapshotPart { Start = MessageMapping.ToWire(Snapshot(9) with { From = new(3) }) };
        foreach (var first in new[] { Chunk("a"), End, new SnapshotPart(), heartbeat, otherSender })
        {
            Assert.Equal(Reason.InvalidData, await RejectionAsync(first));
        }

        Assert.Empty(_two.Inbox.Store.Snapshots);
    }

    public async ValueTask DisposeAsync()
    {
        await _one.DisposeAsync();
        await _two.DisposeAsync();
    }

    private static SnapshotPart Chunk(string file) =>
        new() { Chunk = new() { File = file, Data = ByteString.CopyFrom(1, 2, 3), Checksum = Crc32C.Compute([1, 2, 3]) } };

    private async Task<bool> SendAsync(SourceSnapshot snapshot)
    {
        var completed = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
        _one.Transport.SendSnapshot(Snapshot(9), snapshot, completed.SetResult);
        return await completed.Task.WaitAsync(TimeSpan.FromSeconds(30), Stop);
    }

    /// <summary>Sends the parts and returns the reason why the member rejects them.</summary>
    private async Task<Reason> RejectionAsync(params SnapshotPart[] parts)
    {
        using var connection = await RawConnection.OpenAcceptedAsync(_two);
        await connection.SendAsync([.. parts.SelectMany(static part => RawConnection.Frame(new PeerFrame { Snapshot = part }))]);
        return (await connection.ReadAsync(PeerReply.Parser))!.Rejection.Reason;
    }

    private async Task AssertDeletedAsync()
    {
        await _two.Inbox.Store.Snapshots.Single().Disposed.Task.WaitAsync(TimeSpan.FromSeconds(30), Stop);
        Assert.Equal(0, _two.Inbox.ReceivedSnapshots.Reader.Count);
    }
}
