// SPDX-License-Identifier: Apache-2.0

using System.Buffers;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;

namespace Raft.Serving.Caching;

/// <summary>
/// Iterates over the history of a view. Each change comes from the <see cref="RecentHistory"/> if it is there, and otherwise from the
/// store. A scan can therefore begin in the store and end in memory, or return to the store if the writer overtakes it.
/// </summary>
/// <param name="ordered">The view of the ordered store.</param>
/// <param name="revision">The revision of the view.</param>
internal sealed class HistoryCursor(RecentHistory recent, IOrderedReader ordered, long revision) : IOrderedCursor
{
    private readonly byte[] _key = new byte[KeyLayout.ChangeLength];
    private readonly ArrayBufferWriter<byte> _record = new();
    private IOrderedCursor? _stored;

    /// <summary>The number of the current change in memory, or null if it comes from the store.</summary>
    private long? _number;

    public long SkippedEntries => _stored?.SkippedEntries ?? 0;

    public ReadOnlySpan<byte> Key => _number is null ? Stored.Key : _key;

    public ReadOnlySpan<byte> Value => _number is null ? Stored.Value : _record.WrittenSpan;

    private IOrderedCursor Stored => _stored ??= ordered.OpenCursor(KeyLayout.EndOf(KeyLayout.Changes));

    public bool SeekAtOrAfter(ReadOnlySpan<byte> key)
    {
        var position = KeyLayout.PositionOf(key);
        return ReadMemory(recent.Find(position, revision)) ?? SeekInStore(position);
    }

    public bool MoveNext()
    {
        var next = KeyLayout.PositionOf(Key).Next;
        return _number is null
            ? ReadMemory(recent.Find(next, revision)) ?? Stored.MoveNext()
            : ReadMemory(_number + 1) ?? SeekInStore(next);
    }

    public void Dispose() => _stored?.Dispose();

    /// <summary>Moves to a change in memory. Returns whether the view includes it, or null if the memory lacks it.</summary>
    private bool? ReadMemory(long? number)
    {
        _number = null;
        _record.ResetWrittenCount();
        if (number is null || !recent.TryRead(number.Value, _record, out var found))
            return null;
        if (found is not { } position || position.Main > revision)
            return false;

        _number = number;
        KeyLayout.WriteChange(_key, position);
        return true;
    }

    private bool SeekInStore(ChangePosition position) => Stored.SeekAtOrAfter(KeyLayout.ChangeKey(position));
}
