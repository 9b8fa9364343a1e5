// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>
/// The state of a key in the model. The mod revision is unknown after a write with a missing response. <see cref="ModRevision"/> is then
/// the last known mod revision, and the actual value is higher.
/// </summary>
internal readonly record struct KeyState(int Value, long Version, long ModRevision, bool IsModRevisionKnown)
{
    /// <summary>
    /// Represents every value that appears in no response or comparison. Treating these values as equal reduces the number of states.
    /// </summary>
    public const int Unobserved = 0;

    private const int NoValue = -1;

    public static readonly KeyState Initial = new(NoValue, 0, 0, true);

    public bool IsAbsent => Value == NoValue;

    public KeyState Put(int value, long revision) =>
        revision > 0 ? new(value, Version + 1, revision, true) : new(value, Version + 1, ModRevision, false);

    public KeyState Delete(long revision) => new(NoValue, 0, Math.Max(ModRevision, revision), true);
}

/// <summary>A sequential store with the keys of one partition. The search applies the operations to it.</summary>
internal sealed class StoreModel
{
    private readonly IReadOnlyList<string> _keys;
    private readonly Dictionary<string, int> _places = [];
    private readonly Dictionary<string, int> _values = [];

    public StoreModel(Partition partition)
    {
        _keys = partition.Keys;
        foreach (var key in _keys)
            _places.Add(key, _places.Count);
        foreach (var operation in partition.Operations)
        {
            foreach (var comparison in operation.Request.If.OfType<KeyCondition.Value>())
                _values.TryAdd(comparison.Expected, _values.Count + 1);
            foreach (var seen in operation.Response is { } response ? response.Results.Select(result => result.Seen?.Value) : [])
            {
                if (seen is not null)
                    _values.TryAdd(seen, _values.Count + 1);
            }
        }
        Initial = [.. _keys.Select(_ => KeyState.Initial)];
    }

    public KeyState[] Initial { get; }

    /// <summary>Returns a string that is identical for requests whose effects are indistinguishable.</summary>
    public string Signature(Request request) => string.Join('|',
    [
        .. request.If.Select(static comparison => comparison.ToString()),
        "then", .. request.Then.Select(Signature),
        "else", .. request.Else.Select(Signature),
    ]);

    public string Describe(KeyState[] state) => string.Join(", ", _keys.Select((key, place) => $"{key} {Describe(state[place])}"));

    /// <summary>
    /// Returns the state after an operation, assuming the given result of its comparisons. Returns null if the response contradicts the
    /// state, or if an operation with an unknown outcome has no effect, in which case the search can omit the operation.
    /// </summary>
    public KeyState[]? Apply(KeyState[] before, Operation operation, bool succeeded)
    {
        var after = (KeyState[])before.Clone();
        if (!CanCompareAs(after, operation.Request, succeeded))
            return null;

        var revision = operation.Response?.Revision ?? 0;
        var steps = operation.Request.Branch(succeeded);
        var wrote = false;
        for (var i = 0; i < steps.Length; i++)
        {
            var place = _places[steps[i].Key];
            ref var key = ref after[place];
            StepResult? result = operation.Response is { } response && i < response.Results.Length ? response.Results[i] : null;
            if (result?.Seen is { } seen && !Explains(ref key, seen))
                return null;
            if (result is { } said && steps[i] is KeyStep.Delete && key.IsAbsent != (said.Deleted == 0))
                return null;
            if (steps[i] is KeyStep.Get || (steps[i] is KeyStep.Delete && key.IsAbsent))
                continue;
            if (revision > 0 && revision <= before[place].ModRevision)
                return null;
            key = steps[i] is KeyStep.Put put ? key.Put(ValueOf(put.Value), revision) : key.Delete(revision);
            wrote = true;
        }
        return wrote || operation.Response is not null ? after : null;
    }

    /// <summary>
    /// Whether the comparisons can have the given result. If a key's mod revision is unknown, a successful comparison determines it.
    /// </summary>
    private bool CanCompareAs(KeyState[] state, Request request, bool succeeded)
    {
        var mayFail = false;
        foreach (var comparison in request.If)
        {
            ref var key = ref state[_places[comparison.Key]];
            if (comparison is KeyCondition.ModRevision { Expected: var revision } && !key.IsModRevisionKnown && revision > key.ModRevision)
            {
                mayFail = true;
                if (succeeded)
                    key = key with { ModRevision = revision, IsModRevisionKnown = true };
            }
            else if (!Holds(key, comparison))
            {
                return !succeeded;
            }
        }
        return succeeded || mayFail;
    }

    private bool Holds(KeyState key, KeyCondition comparison) => comparison switch
    {
        KeyCondition.Value value => !key.IsAbsent && key.Value == ValueOf(value.Expected),
        KeyCondition.Version version => key.Version == version.Expected,
        KeyCondition.ModRevision mod => (key.IsAbsent ? 0 : key.ModRevision) == mod.Expected && key.IsModRevisionKnown,
        _ => throw new ArgumentException($"unknown comparison: {comparison}", nameof(comparison)),
    };

    private bool Explains(ref KeyState key, Observation seen)
    {
        if (seen.Value is null || key.IsAbsent)
            return seen.Value is null && key.IsAbsent;
        if (key.Value != ValueOf(seen.Value) || (seen.Version is { } version && version != key.Version))
            return false;
        if (seen.ModRevision is not { } revision)
            return true;
        if (key.IsModRevisionKnown)
            return key.ModRevision == revision;
        if (revision <= key.ModRevision)
            return false;
        key = key with { ModRevision = revision, IsModRevisionKnown = true };
        return true;
    }

    private int ValueOf(string value) => _values.GetValueOrDefault(value, KeyState.Unobserved);

    private string Signature(KeyStep step) => step is KeyStep.Put put ? $"put {put.Key}#{ValueOf(put.Value)}" : step.ToString();

    private string Describe(KeyState key)
    {
        if (key.IsAbsent)
            return "is absent";
        var value = key.Value == KeyState.Unobserved
            ? "a value that no client has read"
            : _values.First(entry => entry.Value == key.Value).Key;
        return $"has {value} v{key.Version} mod {(key.IsModRevisionKnown ? "" : "above ")}{key.ModRevision}";
    }
}
