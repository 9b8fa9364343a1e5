// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>A known change of a key.</summary>
/// <param name="Revision">The revision of the change, or the first revision of the history.</param>
/// <param name="Value">The new value, or null if the key was deleted.</param>
/// <param name="By">
/// The operation that changed the key. Null for the initial state, and for a write that is known only because a read returned its
/// value.
/// </param>
internal sealed record KeyChange(long Revision, string? Value, Operation? By)
{
    /// <summary>The number of puts since the key was created. Null if there may be further writes with unknown outcomes.</summary>
    public long? Version { get; set; }
}

/// <summary>The known changes to a key in revision order, and the writes to that key whose outcome is unknown.</summary>
internal sealed class KeyHistory(long firstRevision)
{
    private readonly SortedList<long, KeyChange> _changes =
        new() { [firstRevision] = new KeyChange(firstRevision, null, null) { Version = 0 } };
    private readonly Dictionary<string, int> _witnessed = [];

    public List<(Operation Operation, KeyStep Step)> Unknown { get; } = [];

    public void Add(KeyChange change)
    {
        _changes[change.Revision] = change;
        if (change is { By: null, Value: { } value })
            _witnessed[value] = Witnessed(value) + 1;
    }

    /// <summary>Returns the number of distinct revisions at which reads observed the value without a matching completed write.</summary>
    public int Witnessed(string value) => _witnessed.GetValueOrDefault(value);

    /// <summary>Returns the last change at or before the given revision.</summary>
    public KeyChange At(long revision)
    {
        var (low, high) = (0, _changes.Count - 1);
        while (low < high)
        {
            var middle = (low + high + 1) / 2;
            (low, high) = _changes.Keys[middle] <= revision ? (middle, high) : (low, middle - 1);
        }
        return _changes.Values[low];
    }

    /// <summary>Determines the version of each change, unless a write with an unknown outcome may precede it.</summary>
    /// <param name="unaccounted">
    /// Returns the number of revisions between two revisions (exclusive) that no known operation explains.
    /// </param>
    public void CountVersions(Func<long, long, long> unaccounted)
    {
        KeyChange? previous = null;
        foreach (var change in _changes.Values)
        {
            if (change.Value is null)
                change.Version = 0;
            else if (previous is { Version: { } version } && (Unknown.Count == 0 || unaccounted(previous.Revision, change.Revision) == 0))
                change.Version = version + 1;
            previous = change;
        }
    }
}
