// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;

namespace Raft.KeyValue.Writing;

/// <summary>
/// Merges the writes of a transaction with the underlying committed state. A write hides the committed value of its key, and a delete hides
/// the key.
/// </summary>
/// <param name="overlay">The overlay whose step counter is incremented.</param>
/// <param name="writes">The writes of the transaction.</param>
/// <param name="runs">Indices into <paramref name="writes"/>, sorted by key within each run. No key occurs twice.</param>
/// <param name="below">The committed state.</param>
/// <param name="end">The exclusive end, if any. Without it, the last move of a scan skips all deletes that follow its range.</param>
internal sealed class OverlayCursor(Overlay overlay, OrderedBatch writes, int[][] runs, IForwardCursor below, byte[]? end) : IForwardCursor
{
    private const int None = -1;

    /// <summary>The position of the next write in each run.</summary>
    private readonly int[] _next = new int[runs.Length];

    /// <summary>The run whose next write has the smallest key, or <see cref="None"/>.</summary>
    private int _first = None;

    private bool _hasBelow;
    private bool _isOnWrite;

    public ReadOnlySpan<byte> Key => _isOnWrite ? Write.Key.Span : below.Key;

    public ReadOnlySpan<byte> Value => _isOnWrite ? Write.Value.Span : below.Value;

    public long SkippedEntries => below.SkippedEntries;

    private OrderedWrite Write => NextOf(_first);

    public bool SeekAtOrAfter(ReadOnlySpan<byte> key)
    {
        overlay.Steps++;
        _hasBelow = below.SeekAtOrAfter(key);
        for (var run = 0; run < runs.Length; run++)
            _next[run] = FirstAtOrAfter(runs[run], key);
        FindFirst();
        return Settle();
    }

    public bool MoveNext()
    {
        overlay.Steps++;
        if (_isOnWrite)
            SkipWrite();
        else
            _hasBelow = below.MoveNext();
        return Settle();
    }

    public void Dispose() => below.Dispose();

    /// <summary>
    /// Positions the cursor on the next uncommitted or committed key, whichever is smaller. Skips deleted keys and overwritten values.
    /// </summary>
    private bool Settle()
    {
        while (true)
        {
            var order = (_first != None, _hasBelow) switch
            {
                (true, true) => Write.Key.Span.SequenceCompareTo(below.Key),
                (true, false) => -1,
                _ => 1,
            };
            if (order == 0)
                _hasBelow = below.MoveNext();
            _isOnWrite = order <= 0;
            if (!_isOnWrite)
                return _hasBelow;
            if (Write.Kind == OrderedWriteKind.Put)
                return true;
            if (end is not null && Write.Key.Span.SequenceCompareTo(end) >= 0)
                return false;
            overlay.Steps++;
            SkipWrite();
        }
    }

    private void SkipWrite()
    {
        _next[_first]++;
        FindFirst();
    }

    private void FindFirst()
    {
        _first = None;
        for (var run = 0; run < runs.Length; run++)
        {
            if (_next[run] == runs[run].Length)
                continue;
            if (_first == None || NextOf(run).Key.Span.SequenceCompareTo(NextOf(_first).Key.Span) < 0)
                _first = run;
        }
    }

    private OrderedWrite NextOf(int run) => writes[runs[run][_next[run]]];

    private int FirstAtOrAfter(int[] run, ReadOnlySpan<byte> key)
    {
        var (low, high) = (0, run.Length);
        while (low < high)
        {
            overlay.Steps++;
            var middle = (low + high) >>> 1;
            if (writes[run[middle]].Key.Span.SequenceCompareTo(key) < 0)
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }
}
