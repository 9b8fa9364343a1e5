// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Reading;

namespace Raft.Server.Lists;

/// <summary>
/// The parts that a list has scanned but not sent, each covered by its <see cref="ListMemory"/>. Any of them can be discarded, because the
/// list can scan it again. Not thread-safe.
/// </summary>
internal sealed class ReadAhead(ListMemory memory, ListWriter writer)
{
    private readonly Queue<ListPart> _scanned = [];

    public bool IsEmpty => _scanned.Count == 0;

    /// <summary>The memory that the next part needs, even if it has been discarded.</summary>
    public long TurnBytes { get; private set; }

    /// <summary>The length of the scanned parts.</summary>
    public long Length { get; private set; }

    /// <summary>Keeps a part, or discards it if it gets no memory.</summary>
    /// <param name="isSlow">Whether the client is known to be slow. If so, its list gets no spare memory in place of a turn.</param>
    public bool TryAdd(ListPart part, bool isSlow)
    {
        if ((IsEmpty && !TryTakeTurn(part) && isSlow) || !memory.TryUse(part.HeldBytes))
        {
            part.Dispose();
            return false;
        }

        _scanned.Enqueue(part);
        Length += part.Length;
        return true;
    }

    /// <summary>
    /// Takes the parts of the next round, with the memory to complete them. There are none if the list must wait for its turn. The caller
    /// frees <see cref="ListWriter.SizeOf"/> for each part.
    /// </summary>
    /// <param name="length">The round ends as soon as it has this length.</param>
    public List<ListPart> TakeRound(long length)
    {
        List<ListPart> round = [];
        if (_scanned.TryPeek(out var first))
        {
            TryTakeTurn(first);
        }

        while ((round.Count == 0 || length > 0) && _scanned.TryPeek(out var part) && memory.TryUse(writer.SizeOf(part) - part.HeldBytes))
        {
            round.Add(_scanned.Dequeue());
            (length, Length) = (length - part.Length, Length - part.Length);
        }

        return round;
    }

    public void Discard()
    {
        while (_scanned.TryDequeue(out var part))
        {
            memory.Free(part.HeldBytes);
            part.Dispose();
        }

        Length = 0;
    }

    private bool TryTakeTurn(ListPart next) => memory.TryTakeTurn(TurnBytes = writer.SizeOf(next), isLast: next.Tail is not null);
}
