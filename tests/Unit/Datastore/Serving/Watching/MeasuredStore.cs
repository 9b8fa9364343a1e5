// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.Serving.Tests.Watching;

/// <summary>Counts reads of the history, and can execute an action before a cursor is opened.</summary>
internal sealed class MeasuredStore : IOrderedStore
{
    private readonly InMemoryOrderedStore _below = new();

    /// <summary>The number of changes that cursors have visited.</summary>
    public int ChangesVisited { get; private set; }

    /// <summary>The number of cursor moves in all keyspaces.</summary>
    public int CursorMoves { get; private set; }

    /// <summary>The number of changes that were looked up individually.</summary>
    public int ChangesLookedUp { get; private set; }

    /// <summary>Runs once, the next time a view opens a cursor.</summary>
    public Action? BeforeCursor { get; set; }

    public IOrderedReader OpenView() => new View(this, _below.OpenView());

    public void Write(OrderedBatch batch) => _below.Write(batch);

    public byte[]? Get(ReadOnlySpan<byte> key) => _below.Get(key);

    public IOrderedCursor OpenCursor() => _below.OpenCursor();

    public void Dispose() => _below.Dispose();

    private sealed class View(MeasuredStore store, IOrderedReader view) : IOrderedReader
    {
        public byte[]? Get(ReadOnlySpan<byte> key)
        {
            if (key[0] == KeyLayout.Changes)
                store.ChangesLookedUp++;
            return view.Get(key);
        }

        public IOrderedCursor OpenCursor()
        {
            var action = store.BeforeCursor;
            store.BeforeCursor = null;
            action?.Invoke();
            return new Cursor(store, view.OpenCursor());
        }

        public void Dispose() => view.Dispose();
    }

    private sealed class Cursor(MeasuredStore store, IOrderedCursor cursor) : IOrderedCursor
    {
        public ReadOnlySpan<byte> Key => cursor.Key;

        public ReadOnlySpan<byte> Value => cursor.Value;

        public bool SeekAtOrAfter(ReadOnlySpan<byte> key) => Count(cursor.SeekAtOrAfter(key));

        public bool MoveNext() => Count(cursor.MoveNext());

        public void Dispose() => cursor.Dispose();

        private bool Count(bool hasCurrent)
        {
            store.CursorMoves++;
            if (hasCurrent && cursor.Key[0] == KeyLayout.Changes)
                store.ChangesVisited++;
            return hasCurrent;
        }
    }
}
