// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Reads the ordered store: either committed data, or the data as seen by a transaction with uncommitted writes. Cursors only move
/// forward, because descending ranges are sorted after reading, as in etcd.
/// </summary>
internal interface IStateReader
{
    StoreSizes Sizes { get; }

    /// <summary>Looks up a value. The returned memory remains valid and unchanged.</summary>
    bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value);

    /// <summary>Opens a cursor. The data must not change while it is open.</summary>
    IForwardCursor OpenCursor();

    /// <inheritdoc cref="IOrderedReader.OpenCursor(byte[])"/>
    IForwardCursor OpenCursor(byte[] end) => OpenCursor();

    /// <summary>Opens a cursor that seeks only changes of the history. Whether it returns later keys is unspecified.</summary>
    IForwardCursor OpenHistoryCursor() => OpenCursor(KeyLayout.EndOf(KeyLayout.Changes));
}

/// <summary>
/// Iterates over the keys in ascending order. <see cref="Key"/> and <see cref="Value"/> are valid until the cursor moves.
/// </summary>
internal interface IForwardCursor : IDisposable
{
    ReadOnlySpan<byte> Key { get; }

    ReadOnlySpan<byte> Value { get; }

    /// <inheritdoc cref="Ports.IOrderedCursor.SkippedEntries"/>
    long SkippedEntries { get; }

    /// <summary>Moves to the first key that is greater than or equal to the given key. Returns false if there is none.</summary>
    bool SeekAtOrAfter(ReadOnlySpan<byte> key);

    /// <summary>Moves to the next key. Returns false if there is none.</summary>
    bool MoveNext();
}
