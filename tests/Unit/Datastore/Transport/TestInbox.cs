// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Threading.Channels;
using Raft.Consensus;
using Raft.Node;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Transport.Tests;

/// <summary>Records everything that a member receives and lets tests wait for it.</summary>
internal sealed class TestInbox : IPeerInbox
{
    private readonly Channel<Message> _messages = Channel.CreateUnbounded<Message>();

    public MemorySnapshotStore Store { get; } = new();

    public Channel<(Message Message, IReceivedSnapshot Snapshot)> ReceivedSnapshots { get; } =
        Channel.CreateUnbounded<(Message, IReceivedSnapshot)>();

    public ConcurrentQueue<MemberId> UnreachableMembers { get; } = new();

    /// <summary>Completes when a member refuses connections.</summary>
    public TaskCompletionSource<MemberId> RefusedConnection { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a peer reports that this member has been removed.</summary>
    public TaskCompletionSource<MemberId> ReportedRemoval { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when a peer reports that this member has lost its data.</summary>
    public TaskCompletionSource<MemberId> ReportedDataLoss { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ConcurrentDictionary<MemberId, bool> RemovedMembers { get; } = new();

    public Func<ForwardRequest, Task<ForwardResponse>> OnForward { get; set; } =
        _ => throw new RequestRejectedException(NodeError.NoLeader);

    public Func<CancellationToken, Task<StateHashResponse>> OnStateHash { get; set; } =
        _ => Task.FromResult(new StateHashResponse { Revision = 5, Hash = 42 });

    public ISnapshotReceiver Snapshots => Store;

    public int MessageCount => _messages.Reader.Count;

    public void Receive(Message message) => _messages.Writer.TryWrite(message);

    public void ReceiveSnapshot(Message message, IReceivedSnapshot snapshot) => ReceivedSnapshots.Writer.TryWrite((message, snapshot));

    public void Unreachable(MemberId member) => UnreachableMembers.Enqueue(member);

    public void ConnectionRefused(MemberId member) => RefusedConnection.TrySetResult(member);

    public void RemovalReported(MemberId by) => ReportedRemoval.TrySetResult(by);

    public void DataLossReported(MemberId by) => ReportedDataLoss.TrySetResult(by);

    public bool IsRemoved(MemberId member) => RemovedMembers.ContainsKey(member);

    public ReadConfirmation? LastConfirmation { get; private set; }

    public Task<ForwardResponse> ForwardAsync(ForwardRequest request, ReadConfirmation? confirmation, CancellationToken cancellation)
    {
        LastConfirmation = confirmation;
        return OnForward(request);
    }

    public Task<LogIndex> ReadIndexAsync(ReadConfirmation? confirmation, CancellationToken cancellation)
    {
        LastConfirmation = confirmation;
        return Task.FromResult(new LogIndex(42));
    }

    public Task<StateHashResponse> StateHashAsync(StateHashRequest request, CancellationToken cancellation) => OnStateHash(cancellation);

    public ClusterMembers GetMembers() => new() { ClusterId = 7, Members = { new Protocol.Etcd.Member { ID = 9 } } };

    public async Task<Message> NextAsync() =>
        await _messages.Reader.ReadAsync(TestContext.Current.CancellationToken).AsTask().WaitAsync(TimeSpan.FromSeconds(30));
}

/// <summary>Stores received snapshots in memory.</summary>
internal sealed class MemorySnapshotStore : ISnapshotReceiver
{
    /// <summary>All snapshots, including incomplete ones.</summary>
    public ConcurrentQueue<MemorySnapshot> Snapshots { get; } = new();

    public IReceivedSnapshot Begin()
    {
        var snapshot = new MemorySnapshot();
        Snapshots.Enqueue(snapshot);
        return snapshot;
    }
}

/// <summary>A received snapshot. It rejects the file names "invalid" and "full-disk".</summary>
internal sealed class MemorySnapshot : IReceivedSnapshot
{
    public Dictionary<string, MemoryStream> Files { get; } = [];

    public bool IsComplete { get; private set; }

    public TaskCompletionSource Disposed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ValueTask WriteAsync(string path, ReadOnlyMemory<byte> data, CancellationToken cancellation)
    {
        if (path == "invalid")
        {
            throw new InvalidDataException("invalid file name");
        }

        if (path == "full-disk")
        {
            throw new IOException("No space left on device");
        }

        if (!Files.TryGetValue(path, out var file))
        {
            Files[path] = file = new();
        }

        file.Write(data.Span);
        return ValueTask.CompletedTask;
    }

    public ValueTask CompleteAsync(CancellationToken cancellation)
    {
        IsComplete = true;
        return ValueTask.CompletedTask;
    }

    public void Dispose() => Disposed.TrySetResult();
}

/// <summary>A snapshot to send, with files in memory.</summary>
internal sealed class SourceSnapshot(params (string Path, byte[] Content)[] files) : IStateSnapshot
{
    public bool IsDisposed { get; private set; }

    public IReadOnlyList<(string Path, long LengthBytes)> Files => [.. files.Select(file => (file.Path, (long)file.Content.Length))];

    public Task VerifyAsync() => Task.CompletedTask;

    public Stream OpenFile(string path) => new MemoryStream(files.Single(file => file.Path == path).Content);

    public void Dispose() => IsDisposed = true;
}
