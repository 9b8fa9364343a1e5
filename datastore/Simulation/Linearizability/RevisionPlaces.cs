// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;

namespace Raft.Linearizability;

/// <summary>
/// Uses revisions to restrict where completed operations can be placed. Writes to a key are placed in revision order. Any other operation
/// is placed between the last write at or before its revision and the next write. The search then only has to try different positions for
/// writes with unknown outcomes.
/// </summary>
internal sealed class RevisionPlaces
{
    private readonly Dictionary<string, int> _keys;
    private readonly Place[][] _places;
    private readonly int[] _written;
    private readonly int[][] _pendingReads;
    private readonly int[][] _pendingReadsOfWrite;

    public RevisionPlaces(Partition partition)
    {
        _keys = partition.Keys.Select((key, place) => (key, place)).ToDictionary(entry => entry.key, entry => entry.place);
        var touched = partition.Operations.Select(Touched).ToList();
        var writes = partition.Keys.Select(_ => new List<long>()).ToArray();
        foreach (var (key, revision) in touched
            .SelectMany(all => all)
            .Where(touch => touch.Writes)
            .Select(touch => (touch.Key, touch.Revision))
            .OrderBy(touch => touch.Revision))
            writes[_keys[key]].Add(revision);

        _written = new int[partition.Keys.Count];
        _pendingReads = [.. writes.Select(all => new int[all.Count + 1])];
        _pendingReadsOfWrite = [.. writes.Select(all => new int[all.Count + 1])];
        _places = [.. touched.Select(all => all.Select(touch => PlaceOf(writes[_keys[touch.Key]], _keys[touch.Key], touch)).ToArray())];
        for (var operation = 0; operation < _places.Length; operation++)
            Count(operation, 1);
    }

    /// <summary>
    /// Whether an operation can be placed next, considering the remaining completed operations. Always true for responses without
    /// a revision.
    /// </summary>
    public bool IsNext(int operation) => Array.TrueForAll(_places[operation], place =>
        place.Writes == _written[place.Key] && (!place.IsWrite || _pendingReads[place.Key][place.Writes] == 0));

    /// <summary>
    /// Whether a write with an unknown outcome must be deferred, because it would overwrite a value that a remaining operation still has to
    /// read.
    /// </summary>
    public bool IsBarred(ImmutableArray<KeyStep> steps)
    {
        foreach (var step in steps)
        {
            var isSureToWrite = step is KeyStep.Put || (step is KeyStep.Delete && steps.Length == 1);
            if (isSureToWrite && _keys[step.Key] is var key && _pendingReadsOfWrite[key][_written[key]] > 0)
                return true;
        }
        return false;
    }

    public void Advance(int operation) => Move(operation, 1);

    public void StepBack(int operation) => Move(operation, -1);

    private void Move(int operation, int by)
    {
        Count(operation, -by);
        foreach (var place in _places[operation])
            _written[place.Key] += place.IsWrite ? by : 0;
    }

    private void Count(int operation, int by)
    {
        foreach (var place in _places[operation])
        {
            _pendingReads[place.Key][place.Writes] += place.IsWrite ? 0 : by;
            _pendingReadsOfWrite[place.Key][place.Writes] += place.SawLastWrite ? by : 0;
        }
    }

    private static Place PlaceOf(List<long> writes, int key, Touch touch)
    {
        var found = writes.BinarySearch(touch.Revision);
        var before = found < 0 ? ~found : touch.Writes ? found : found + 1;
        return new Place(key, before, touch.Writes, before > 0 && touch.Saw == writes[before - 1]);
    }

    private static List<Touch> Touched(Operation operation)
    {
        if (operation.Response is not { Revision: > 0 } response)
            return [];
        var written = operation.Request.Branch(response.Succeeded).Zip(response.Results)
            .Where(part => part.First is KeyStep.Put || (part.First is KeyStep.Delete && part.Second.Deleted > 0))
            .Select(part => part.First.Key).ToHashSet();
        // Omit the keys that a write transaction only reads, because it read them at the preceding revision.
        return [.. operation.Request.Keys
            .Where(key => written.Count == 0 || written.Contains(key))
            .Select(key => new Touch(key, response.Revision, written.Contains(key), Saw(operation, key)))];
    }

    private static long? Saw(Operation operation, string key) => operation.Request.Branch(operation.Response!.Succeeded)
        .Zip(operation.Response.Results).FirstOrDefault(part => part.First.Key == key).Second.Seen?.ModRevision;

    /// <summary>
    /// The position of an operation in a key's history, given as the number of completed writes that precede the operation.
    /// </summary>
    private readonly record struct Place(int Key, int Writes, bool IsWrite, bool SawLastWrite);

    private readonly record struct Touch(string Key, long Revision, bool Writes, long? Saw);
}
