// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.Serving.Caching;

/// <summary>A queue of changes in a fixed amount of memory, which leaves no garbage. Not thread-safe.</summary>
/// <remarks>
/// Changes are numbered in the order of their arrival, and no number is used twice. One ring buffer holds their records, and another one a
/// slot for each number.
/// </remarks>
internal sealed class ChangeRing(int bytes)
{
    /// <summary>The memory per slot, including the slot itself. A record holds a key, and usually an earlier value.</summary>
    private const int BytesPerChange = 128;

    private const int SlotBytes = 20;

    private Slot[] _slots = [];
    private byte[] _records = [];

    /// <summary>The number of the oldest change. It equals <see cref="End"/> if the ring is empty.</summary>
    public long Oldest { get; private set; }

    /// <summary>The number that the next change will get.</summary>
    public long End { get; private set; }

    public ChangePosition GetPosition(long number) => GetSlot(number).Position;

    public ReadOnlySpan<byte> GetRecord(long number) => _records.AsSpan(GetSlot(number).Offset, GetSlot(number).Length);

    /// <summary>Returns the number of the first change at or after a position, or <see cref="End"/> if there is none.</summary>
    public long FindAtOrAfter(ChangePosition position)
    {
        var (low, high) = (Oldest, End);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (position.IsAfter(GetPosition(middle)))
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }

    /// <summary>Appends a change that follows all others. Returns false if it does not fit.</summary>
    public bool TryAdd(ChangePosition position, ReadOnlySpan<byte> record)
    {
        if (_slots.Length == 0)
            Allocate();
        if (End - Oldest == _slots.Length || FindSpace(record.Length) is not { } offset)
            return false;

        record.CopyTo(_records.AsSpan(offset));
        GetSlot(End) = new(position, offset, record.Length);
        End++;
        return true;
    }

    public void RemoveOldest() => Oldest++;

    public void Clear() => Oldest = End;

    /// <summary>Only the pages that are written take memory. The arrays are pinned, because moving them would write all pages.</summary>
    private void Allocate()
    {
        var slots = Math.Max(1, bytes / BytesPerChange);
        _slots = GC.AllocateUninitializedArray<Slot>(slots, pinned: true);
        _records = GC.AllocateUninitializedArray<byte>(Math.Max(0, bytes - (slots * SlotBytes)), pinned: true);
    }

    /// <summary>Returns the offset for a record: after the newest one, or else at the start of the buffer. No record is split.</summary>
    private int? FindSpace(int length)
    {
        if (Oldest == End)
            return length <= _records.Length ? 0 : null;

        var usedStart = GetSlot(Oldest).Offset;
        var usedEnd = GetSlot(End - 1).Offset + GetSlot(End - 1).Length;
        var hasWrapped = usedEnd <= usedStart;
        if (hasWrapped)
            return length <= usedStart - usedEnd ? usedEnd : null;
        if (length <= _records.Length - usedEnd)
            return usedEnd;
        return length <= usedStart ? 0 : null;
    }

    private ref Slot GetSlot(long number) => ref _slots[number % _slots.Length];

    private readonly record struct Slot(ChangePosition Position, int Offset, int Length);
}
