// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.Node.Ports;
using Raft.Simulation.Disks;
using Raft.Simulation.Members;

namespace Raft.Simulation.Mutations;

/// <summary>Mutations that break the rules of the state store.</summary>
internal static class StateMutations
{
    public static IReadOnlyList<Mutation> All { get; } =
    [
        Broken("the applied index is written after the data", static store => new WritesIndexAfterData(store)),
        Broken("the applied index is written before the data", static store => new WritesIndexBeforeData(store)),
        Broken("flushes have no effect", static store => new SkipsFlush(store)),
        Broken("an installed snapshot is merged with the previous data", static store => new MergesSnapshot(store)),
        Broken("an installed snapshot is not durable", static store => new InstallsWithoutFlush(store)),
        Broken("a transferred snapshot lacks a key", static store => new OmitsKeyFromSnapshot(store)),
        Broken("responses are not stored for client sessions", static store => new OmitsKeyspace(store, 'a')),
        Broken("a transferred snapshot lacks the client sessions", static store => new OmitsKeyspacesFromSnapshot(store, "sae")),
        Broken("a transferred snapshot lacks the leases", static store => new OmitsKeyspacesFromSnapshot(store, "lL")),
        Broken("the keys of a lease are not stored", static store => new OmitsKeyspace(store, 'L')),
        Broken("the changes of a revision are not stored", static store => new OmitsKeyspace(store, 'H')),
        Broken("previous key-value pairs are not stored", static store => new OmitsPreviousPairs(store)),
        Broken("every fifth tombstone is not written", static store => new SkipsTombstones(store)),
        Broken("every fifth batch is written without its deletions", static store => new SkipsDeletions(store)),
    ];

    private static Mutation Broken(string name, Func<SimulatedStore, IStateStore> store) => new(name, new WithStore(store));

    private static bool IsAppliedIndex(OrderedWrite write) => write.Key.Span.SequenceEqual("napplied"u8);

    private static OrderedBatch Of(IEnumerable<OrderedWrite> writes)
    {
        var batch = new OrderedBatch();
        foreach (var write in writes)
        {
            if (write.Kind == OrderedWriteKind.Put)
                batch.Put(write.Key, write.Value);
            else if (write.Kind == OrderedWriteKind.Delete)
                batch.Delete(write.Key);
            else
                batch.DeleteRange(write.Key, write.Value);
        }

        return batch;
    }

    private sealed class WithStore(Func<SimulatedStore, IStateStore> make) : Components
    {
        public override IStateStore Store(SimulatedStore store) => make(store);
    }

    private class StoreWrapper(SimulatedStore store) : IStateStore
    {
        protected SimulatedStore Real => store;

        public (long Total, long InUse) SizeBytes => store.SizeBytes;

        public IOrderedReader OpenView() => store.OpenView();

        public byte[]? Get(ReadOnlySpan<byte> key) => store.Get(key);

        public IOrderedCursor OpenCursor() => store.OpenCursor();

        public virtual void Write(OrderedBatch batch) => store.Write(batch);

        public virtual Task FlushAsync() => store.FlushAsync();

        public virtual IStateSnapshot TakeSnapshot() => store.TakeSnapshot();

        public virtual Action SwitchTo(IReceivedSnapshot snapshot) => store.SwitchTo(snapshot);

        public void Dispose() => store.Dispose();
    }

    private sealed class WritesIndexAfterData(SimulatedStore store) : StoreWrapper(store)
    {
        public override void Write(OrderedBatch batch)
        {
            Real.Write(Of(batch.Writes.Where(static write => !IsAppliedIndex(write))));
            Real.Write(Of(batch.Writes.Where(IsAppliedIndex)));
        }
    }

    private sealed class WritesIndexBeforeData(SimulatedStore store) : StoreWrapper(store)
    {
        public override void Write(OrderedBatch batch)
        {
            Real.Write(Of(batch.Writes.Where(IsAppliedIndex)));
            Real.Write(Of(batch.Writes.Where(static write => !IsAppliedIndex(write))));
        }
    }

    private sealed class SkipsFlush(SimulatedStore store) : StoreWrapper(store)
    {
        public override Task FlushAsync() => Task.CompletedTask;
    }

    private sealed class MergesSnapshot(SimulatedStore store) : StoreWrapper(store)
    {
        public override Action SwitchTo(IReceivedSnapshot snapshot)
        {
            var content = ((SimulatedStore.Snapshot)snapshot).Content;
            var both = Real.Present.Clone();
            both.Write(Of(content.Content.Select(static pair => new OrderedWrite(OrderedWriteKind.Put, pair.Key, pair.Value))));
            return Real.SwitchTo(new SimulatedStore.Snapshot(both));
        }
    }

    private sealed class InstallsWithoutFlush(SimulatedStore store) : StoreWrapper(store)
    {
        public override Action SwitchTo(IReceivedSnapshot snapshot)
        {
            Real.SwitchTo(snapshot);
            return static () => { };
        }
    }

    private sealed class OmitsKeyFromSnapshot(SimulatedStore store) : StoreWrapper(store)
    {
        public override IStateSnapshot TakeSnapshot()
        {
            var content = Real.Present.Clone();
            var batch = new OrderedBatch();
            if (content.Content.FirstOrDefault(static pair => pair.Key[0] == (byte)'k').Key is { } key)
                batch.Delete(key);
            content.Write(batch);
            return new SimulatedStore.Snapshot(content);
        }
    }

    private sealed class OmitsKeyspace(SimulatedStore store, char keyspace) : StoreWrapper(store)
    {
        public override void Write(OrderedBatch batch) => Real.Write(Of(batch.Writes.Where(write => write.Key.Span[0] != keyspace)));
    }

    /// <summary>Stores only the key of each change, and omits the previous key-value pair.</summary>
    private sealed class OmitsPreviousPairs(SimulatedStore store) : StoreWrapper(store)
    {
        private const byte Replaces = 4;

        public override void Write(OrderedBatch batch) => Real.Write(Of(batch.Writes.Select(
            static write => write.Kind == OrderedWriteKind.Put && write.Key.Span[0] == (byte)'H'
                ? write with { Value = KeyOnly(write.Value.Span) }
                : write)));

        // A change consists of a flags byte followed by the key-value pair, which starts with the key's tag and length.
        private static ReadOnlyMemory<byte> KeyOnly(ReadOnlySpan<byte> change) => (change[0] & Replaces) == 0
            ? change.ToArray()
            : (byte[])[(byte)(change[0] & ~Replaces), .. change.Slice(3, change[2])];
    }

    private sealed class SkipsTombstones(SimulatedStore store) : StoreWrapper(store)
    {
        private int _tombstones;

        public override void Write(OrderedBatch batch) => Real.Write(Of(batch.Writes.Where(write =>
            write.Kind != OrderedWriteKind.Put || write.Key.Span[0] != (byte)'d' || ++_tombstones % 5 != 0)));
    }

    private sealed class OmitsKeyspacesFromSnapshot(SimulatedStore store, string keyspaces) : StoreWrapper(store)
    {
        public override IStateSnapshot TakeSnapshot()
        {
            var content = Real.Present.Clone();
            var batch = new OrderedBatch();
            foreach (var (key, _) in content.Content.Where(pair => keyspaces.Contains((char)pair.Key[0], StringComparison.Ordinal)))
                batch.Delete(key);
            content.Write(batch);
            return new SimulatedStore.Snapshot(content);
        }
    }

    private sealed class SkipsDeletions(SimulatedStore store) : StoreWrapper(store)
    {
        private int _batches;

        public override void Write(OrderedBatch batch) => Real.Write(
            ++_batches % 5 == 0 ? Of(batch.Writes.Where(static write => write.Kind != OrderedWriteKind.Delete)) : batch);
    }
}
