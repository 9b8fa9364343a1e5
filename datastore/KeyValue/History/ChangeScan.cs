// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.History;

/// <summary>Iterates over the changes in the history, in order.</summary>
internal sealed class ChangeScan(IStateReader reader) : IDisposable
{
    private readonly IForwardCursor _cursor = reader.OpenHistoryCursor();

    /// <summary>Whether there is a current change. False at the end of the history.</summary>
    public bool HasCurrent { get; private set; }

    public ChangePosition Position => KeyLayout.PositionOf(_cursor.Key);

    /// <summary>The stored change (see <see cref="StoredChange"/>). Valid until the cursor moves.</summary>
    public ReadOnlySpan<byte> Record => _cursor.Value;

    /// <summary>Moves to the first change at or after a revision.</summary>
    public void Seek(long revision) =>
        HasCurrent = _cursor.SeekAtOrAfter(KeyLayout.ChangeKey(new(Math.Max(0, revision), 0))) && _cursor.Key[0] == KeyLayout.Changes;

    public void MoveNext() => HasCurrent = _cursor.MoveNext() && _cursor.Key[0] == KeyLayout.Changes;

    public void Dispose() => _cursor.Dispose();
}
