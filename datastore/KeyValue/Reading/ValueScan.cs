// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;

namespace Raft.KeyValue.Reading;

/// <summary>Reads many large values in the order in which they are stored, which is several times faster than looking them up.</summary>
internal sealed class ValueScan(CommittedReader reader) : IDisposable
{
    /// <summary>The bytes of values that can be skipped in the time of one seek. Further ones would have to be decompressed.</summary>
    private const int SkippedBytesMax = 4096;

    private static readonly ChangePosition End = ChangePosition.EndOf(long.MaxValue);

    private readonly IForwardCursor _cursor = reader.OpenValueCursor();
    private ChangePosition? _current;

    /// <summary>Returns the complete pair that a change has put, or an empty span if that change has no large value.</summary>
    /// <param name="position">Must not precede the position of an earlier call, which also ends the life of its result.</param>
    public ReadOnlySpan<byte> Find(ChangePosition position)
    {
        for (var skipped = 0; _current is not { } current || position.IsAfter(current);)
        {
            var isNear = _current is { } last && ((skipped += _cursor.Value.Length) <= SkippedBytesMax || Follows(position, last));
            var hasCurrent = isNear ? _cursor.MoveNext() : _cursor.SeekAtOrAfter(KeyLayout.ValueKey(position));
            _current = hasCurrent && _cursor.Key[0] == KeyLayout.Values ? KeyLayout.PositionOf(_cursor.Key) : End;
        }

        return _current == position ? _cursor.Value : default;
    }

    /// <summary>Like <see cref="Find"/>, for a value that a version refers to.</summary>
    /// <exception cref="InvalidDataException">The pair is missing.</exception>
    public ReadOnlySpan<byte> Load(ChangePosition position) =>
        Find(position) is { IsEmpty: false } pair ? pair : throw LargeValues.Missing(position);

    public void Dispose() => _cursor.Dispose();

    private static bool Follows(ChangePosition position, ChangePosition last) =>
        position == last with { Sub = last.Sub + 1 } || position == new ChangePosition(last.Main + 1, 0);
}
