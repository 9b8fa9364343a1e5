// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Reading;

namespace Raft.Server.Api.Lists;

/// <summary>
/// The parts that a list has scanned but not sent, each covered by its <see cref="ListMemory"/>. Any of them can be discarded, because the
/// list can scan it again. Not thread-safe.
/// </summary>
internal sealed class ReadAhead(ListMemory memory, ListWriter writer)
{
    /// <summary>The parts, each with the memory that it uses.</summary>
    private readonly Queue<(ListPart Part, long Bytes)> _scanned = [];

    public bool IsEmpty => _scanned.Count == 0;

    /// <summary>The memory that the next part needs, even if it has been discarded.</summary>
    public long NextBytes { get; private set; }

    /// <summary>The length of the scanned parts.</summary>
    public long Length { get; private set; }

    /// <summary>Keeps a part, or discards it if it gets no memory.</summary>
    /// <param name="isSlow">Whether the client is known to be slow. If so, its list gets no spare memory for its first part.</param>
    public bool TryAdd(ListPart part, bool isSlow)
    {
        // The first part gets all its memory at once. Otherwise, later parts could use it up, and the list would never advance.
        var bytes = IsEmpty ? writer.SizeOf(part) : part.HeldBytes;
        if ((IsEmpty && !TryReservePart(part) && isSlow) || !memory.TryUse(bytes))
        {
            part.Dispose();
            return false;
        }

        _scanned.Enqueue((part, bytes));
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
            TryReservePart(first.Part);
        }

        while ((round.Count == 0 || length > 0) && _scanned.TryPeek(out var next) && memory.TryUse(writer.SizeOf(next.Part) - next.Bytes))
        {
            round.Add(_scanned.Dequeue().Part);
            (length, Length) = (length - next.Part.Length, Length - next.Part.Length);
        }

        return round;
    }

    public void Discard()
    {
        while (_scanned.TryDequeue(out var scanned))
        {
            memory.Free(scanned.Bytes);
            scanned.Part.Dispose();
        }

        Length = 0;
    }

    private bool TryReservePart(ListPart next) => memory.TryReservePart(NextBytes = writer.SizeOf(next), isLast: next.Tail is not null);
}
