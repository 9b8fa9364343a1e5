// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using Raft.Consensus;
using Raft.InMemory;
using Raft.KeyValue.Ports;
using Raft.Node.Ports;
using Raft.World;
using Configuration = Raft.Consensus.Configuration;
using WireConfiguration = Raft.Protocol.V1.ConfigurationRecord;

namespace Raft.Simulation.Disks;

/// <summary>
/// An ordered store that loses recent batches in a crash. Batches written before the last completed flush always survive. Later batches may
/// survive too, because a real store also flushes automatically.
/// </summary>
internal sealed class SimulatedStore : IStateStore
{
    private readonly InMemoryOrderedStore _present = new();

    // The states that may survive a crash: the state at the last flush and the state after each later batch.
    private readonly List<InMemoryOrderedStore> _recoverable = [new()];

    /// <summary>Called at each point at which the member may crash.</summary>
    public Action OnStep { get; set; } = static () => { };

    /// <summary>Called when a batch with a new applied index becomes visible.</summary>
    public Action<EntryId, Configuration> OnApplied { get; set; } = static (_, _) => { };

    /// <summary>Called when a snapshot has replaced the store's contents.</summary>
    public Action<EntryId, Configuration> OnInstalled { get; set; } = static (_, _) => { };

    /// <summary>Schedules an action to run after the simulated flush latency.</summary>
    public Action<Action> Later { get; set; } = static done => done();

    /// <summary>Decides whether the next write is stalled.</summary>
    public Func<bool> Stalls { get; set; } = static () => false;

    public bool MayStall => Stalls();

    public InMemoryOrderedStore Present => _present;

    /// <summary>The applied index of the durable state.</summary>
    public LogIndex DurablyApplied =>
        _recoverable[0].Get(AppliedRecord) is { } record ? new LogIndex(BinaryPrimitives.ReadUInt64BigEndian(record)) : default;

    private static ReadOnlySpan<byte> AppliedRecord => "napplied"u8;

    public (long Total, long InUse) SizeBytes => (0, 0);

    public IOrderedReader OpenView() => _present.OpenView();

    public byte[]? Get(ReadOnlySpan<byte> key) => _present.Get(key);

    public IOrderedCursor OpenCursor() => _present.OpenCursor();

    public void Write(OrderedBatch batch)
    {
        OnStep();
        _present.Write(batch);
        _recoverable.Add(_present.Clone());
        foreach (var write in batch.Writes)
        {
            if (write.Kind == OrderedWriteKind.Put && write.Key.Span.SequenceEqual(AppliedRecord))
                Notify(OnApplied, write.Value.Span);
        }

        OnStep();
    }

    public Task FlushAsync()
    {
        OnStep();
        var flushed = _present.Clone();
        var position = _recoverable.Count - 1;
        var last = _recoverable[position];
        var done = new TaskCompletionSource();
        Later(() =>
        {
            if (_recoverable.IndexOf(last) is > 0 and var reached)
                _recoverable.RemoveRange(0, reached);
            if (_recoverable.Count == 0)
                _recoverable.Add(flushed);
            done.SetResult();
        });
        return done.Task;
    }

    public IStateSnapshot TakeSnapshot() => new Snapshot(_present.Clone());

    public Action SwitchTo(IReceivedSnapshot snapshot)
    {
        OnStep();
        _present.ReplaceWith(((Snapshot)snapshot).Content);
        _recoverable.Add(_present.Clone());
        Notify(OnInstalled, _present.Get(AppliedRecord));
        return () =>
        {
            OnStep();
            _recoverable.RemoveRange(0, _recoverable.Count - 1);
            OnStep();
        };
    }

    /// <summary>Reverts to a randomly chosen state that could survive a crash.</summary>
    public void Crash(SeededRandom random)
    {
        var remaining = _recoverable[random.Below(_recoverable.Count)];
        _present.ReplaceWith(remaining);
        _recoverable.Clear();
        _recoverable.Add(_present.Clone());
    }

    public void Dispose()
    {
    }

    /// <summary>Decodes the record in which the node stores the applied index, its term and the configuration.</summary>
    private static void Notify(Action<EntryId, Configuration> listener, ReadOnlySpan<byte> record)
    {
        var members = WireConfiguration.Parser.ParseFrom(record[(2 * sizeof(ulong))..]);
        listener(
            new EntryId(
                new Term(BinaryPrimitives.ReadUInt64BigEndian(record[sizeof(ulong)..])),
                new LogIndex(BinaryPrimitives.ReadUInt64BigEndian(record))),
            new Configuration(
                [.. members.Voters.Select(id => new MemberId(id))],
                [.. members.Learners.Select(id => new MemberId(id))]));
    }

    /// <summary>An in-memory snapshot. The simulated network transfers it without files.</summary>
    internal sealed class Snapshot(InMemoryOrderedStore content) : IStateSnapshot, IReceivedSnapshot
    {
        public InMemoryOrderedStore Content => content;

        public IReadOnlyList<(string Path, long LengthBytes)> Files => [];

        public Stream OpenFile(string path) => Stream.Null;

        public Task VerifyAsync() => Task.CompletedTask;

        public ValueTask WriteAsync(string path, ReadOnlyMemory<byte> data, CancellationToken cancellation) => default;

        public ValueTask CompleteAsync(CancellationToken cancellation) => default;

        public void Dispose()
        {
        }
    }
}
