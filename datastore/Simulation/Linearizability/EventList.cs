// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>
/// The calls and returns of all operations that the search has not placed yet, ordered by time. Operations can be removed from
/// this doubly linked list and restored in constant time. An operation with an unknown outcome has no return.
/// </summary>
internal sealed class EventList
{
    private readonly int _count;
    private readonly int[] _next;
    private readonly int[] _previous;
    private readonly int[] _positions;
    private readonly bool[] _returns;

    public EventList(IReadOnlyList<Operation> operations)
    {
        // Event i is the call of operation i, and event count + i is its return. The last event is the sentinel at both ends of the list.
        _count = operations.Count;
        _next = new int[(2 * _count) + 1];
        _previous = new int[(2 * _count) + 1];
        _positions = new int[(2 * _count) + 1];
        _returns = [.. operations.Select(operation => operation.Response is not null)];
        var calls = operations.Select((operation, i) => (operation.Invoked, IsReturn: false, Event: i));
        var returns = operations
            .Select((operation, i) => (operation.Returned, IsReturn: true, Event: _count + i))
            .Where(entry => _returns[entry.Event - _count]);
        var last = End;
        foreach (var (_, _, entry) in calls.Concat(returns).Order())
        {
            _positions[entry] = _positions[last] + 1;
            _next[last] = entry;
            _previous[entry] = last;
            last = entry;
        }
        _next[last] = End;
        _previous[End] = last;
    }

    /// <summary>The operation that returned first, or null if the outcomes of all remaining operations are unknown.</summary>
    public int? FirstReturn
    {
        get
        {
            for (var entry = _next[End]; entry != End; entry = _next[entry])
            {
                if (entry >= _count)
                    return entry - _count;
            }
            return null;
        }
    }

    private int End => 2 * _count;

    /// <summary>The operations that were invoked no later than <see cref="FirstReturn"/>.</summary>
    public IEnumerable<int> CallsBeforeFirstReturn()
    {
        for (var entry = _next[End]; entry < _count; entry = _next[entry])
            yield return entry;
    }

    /// <summary>Whether one operation returned before another. This also works for removed operations.</summary>
    public bool ReturnsBefore(int one, int other) => _positions[_count + one] < _positions[_count + other];

    public void Remove(int operation)
    {
        Unlink(operation);
        if (_returns[operation])
            Unlink(_count + operation);
    }

    /// <summary>Reverts <see cref="Remove"/>. Operations must be restored in reverse order.</summary>
    public void Restore(int operation)
    {
        if (_returns[operation])
            Relink(_count + operation);
        Relink(operation);
    }

    private void Unlink(int entry)
    {
        _next[_previous[entry]] = _next[entry];
        _previous[_next[entry]] = _previous[entry];
    }

    private void Relink(int entry)
    {
        _next[_previous[entry]] = entry;
        _previous[_next[entry]] = entry;
    }
}
