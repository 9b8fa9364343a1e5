// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>Replays the writes of a history in revision order and compares the results with all reads and comparisons.</summary>
internal sealed class RevisionReplay
{
    private readonly IReadOnlyList<Operation> _completed;
    private readonly List<Operation> _unknown;
    private readonly long _firstRevision;
    private readonly Dictionary<string, KeyHistory> _keys = [];
    private readonly HashSet<long> _accounted = [];
    private readonly Dictionary<long, HashSet<Operation>> _witnessed = [];
    private long[] _accountedSorted = [];

    public RevisionReplay(IReadOnlyList<Operation> history, IReadOnlyList<Operation> completed, long firstRevision)
    {
        _firstRevision = firstRevision;
        _completed = [.. completed
            .OrderBy(operation => operation.Response!.Revision)
            .ThenBy(operation => !operation.Response!.Wrote(operation.Request))];
        _unknown = [.. history.Where(operation => operation.Response is null or { Revision: 0 } && !operation.Request.IsSerializable)];
        foreach (var key in history.SelectMany(operation => operation.Request.Keys).Distinct())
            _keys.Add(key, new KeyHistory(firstRevision));
        foreach (var operation in _unknown)
        {
            foreach (var step in operation.Request.Then.Concat(operation.Request.Else))
                _keys[step.Key].Unknown.Add((operation, step));
        }
    }

    /// <summary>Returns the first violation, or null if all responses are explained.</summary>
    public Verdict.Broken? Check()
    {
        foreach (var operation in _completed)
            Account(operation);
        foreach (var operation in _completed)
        {
            if (AccountForReads(operation) is { } broken)
                return broken;
        }
        _accountedSorted = [.. _accounted.Order()];
        foreach (var key in _keys.Values)
            key.CountVersions(Unaccounted);
        foreach (var operation in _completed)
        {
            if (Explain(operation) is { } broken)
                return broken;
        }
        return null;
    }

    private void Account(Operation operation)
    {
        var response = operation.Response!;
        if (!response.Wrote(operation.Request))
            return;
        _accounted.Add(response.Revision);
        foreach (var (step, result) in operation.Request.Branch(response.Succeeded).Zip(response.Results))
        {
            if (step is KeyStep.Put put)
                _keys[step.Key].Add(new KeyChange(response.Revision, put.Value, operation));
            else if (step is KeyStep.Delete && result.Deleted > 0)
                _keys[step.Key].Add(new KeyChange(response.Revision, null, operation));
        }
    }

    /// <summary>
    /// Records the writes with unknown outcomes that an operation has read. The first read pins the revision of such a write for all other
    /// reads.
    /// </summary>
    private Verdict.Broken? AccountForReads(Operation operation)
    {
        foreach (var (step, result) in operation.Request.Branch(operation.Response!.Succeeded).Zip(operation.Response.Results))
        {
            if (result.Seen is not { Value: { } value, ModRevision: { } revision })
                continue;
            if (revision > operation.Response.Revision)
                return RevisionOrder.Broken(
                    "A read returns no later changes",
                    $"a read at revision {operation.Response.Revision} returns a change of {step.Key} at revision {revision}", operation);
            if (_accounted.Contains(revision) && !_witnessed.ContainsKey(revision))
            {
                if (_keys[step.Key].At(revision) is var change && (change.Revision != revision || change.Value != value))
                    return RevisionOrder.Broken(
                        "A read returns written values", $"{step.Key}={value} was not written at revision {revision}", operation);
            }
            else if (Witness(step.Key, value, revision, operation) is { } broken)
            {
                return broken;
            }
        }
        return null;
    }

    private Verdict.Broken? Witness(string name, string value, long revision, Operation reader)
    {
        var key = _keys[name];
        var writers = key.Unknown
            .Where(entry => entry.Step is KeyStep.Put put && put.Value == value && entry.Operation.Invoked <= reader.Returned)
            .Select(entry => entry.Operation).ToHashSet();
        var isNew = key.At(revision).Revision != revision;
        if (writers.Count > 0 && isNew && key.Witnessed(value) >= writers.Count)
        {
            return RevisionOrder.Broken(
                "A write takes effect at most once",
                $"reads return {name}={value} at more revisions than this value has writes, including revision {revision}", reader);
        }
        if (_witnessed.TryGetValue(revision, out var others))
            writers.IntersectWith(others);
        if (writers.Count == 0 || (!isNew && key.At(revision).Value != value))
            return RevisionOrder.Broken(
                "A read returns written values", $"no client can have written {name}={value} at revision {revision}", reader);
        _witnessed[revision] = writers;
        if (isNew)
            key.Add(new KeyChange(revision, value, null));
        // Only a single-key write fully explains the revision. A transaction may also have changed keys that no read has returned.
        if (writers.All(writer => writer.Request.Keys.Count() == 1))
            _accounted.Add(revision);
        return null;
    }

    private Verdict.Broken? Explain(Operation operation)
    {
        var (request, response) = (operation.Request, operation.Response!);
        var revision = response.Revision - (response.Wrote(request) ? 1 : 0);
        bool? succeeds = true;
        foreach (var comparison in request.If)
        {
            var holds = Holds(comparison, revision, operation);
            succeeds = holds is false || succeeds is false ? false : holds is null ? null : succeeds;
        }
        if (succeeds is { } known && known != response.Succeeded)
            return RevisionOrder.Broken(
                "A comparison uses the state at its revision",
                $"{string.Join(" and ", request.If)} was {(known ? "true" : "false")} at revision {revision}", operation);

        var changed = new Dictionary<string, KeyChange>();
        foreach (var (step, result) in request.Branch(response.Succeeded).Zip(response.Results))
        {
            var own = changed.TryGetValue(step.Key, out var change);
            var expected = own ? change! : _keys[step.Key].At(revision);
            var isCertain = own || !MayBeHidden(step.Key, expected, revision, operation.Returned);
            if (result.Seen is { } seen && !IsExplained(expected, isCertain, seen, step.Key, operation))
                return RevisionOrder.Broken(
                    "A read returns the state at its revision", $"at revision {revision}, {step.Key} was {Describe(expected)}",
                    GetInvolved(expected, operation));
            if (step is KeyStep.Delete && isCertain && (expected.Value is not null) != (result.Deleted > 0))
                return RevisionOrder.Broken(
                    "A delete returns the number of deleted keys", $"at revision {revision}, {step.Key} was {Describe(expected)}",
                    GetInvolved(expected, operation));
            if (step is KeyStep.Put put)
                changed[step.Key] = new KeyChange(response.Revision, put.Value, operation)
                {
                    Version = isCertain && expected.Version is { } version ? version + 1 : null,
                };
            else if (step is KeyStep.Delete)
                changed[step.Key] = new KeyChange(response.Revision, null, operation) { Version = 0 };
        }
        return null;
    }

    private bool? Holds(KeyCondition comparison, long revision, Operation operation)
    {
        var there = _keys[comparison.Key].At(revision);
        if (MayBeHidden(comparison.Key, there, revision, operation.Returned))
            return null;
        return comparison switch
        {
            KeyCondition.Value value => there.Value == value.Expected,
            KeyCondition.ModRevision mod => (there.Value is null ? 0 : there.Revision) == mod.Expected,
            KeyCondition.Version version => there.Version is { } known ? known == version.Expected : null,
            _ => throw new ArgumentException($"unknown comparison: {comparison}", nameof(comparison)),
        };
    }

    /// <summary>
    /// Whether an observation is consistent with the expected state. A mismatch can be attributed to a write with an unknown outcome only
    /// if the observation has no revision, because the writes seen at a known revision have already been replayed.
    /// </summary>
    private bool IsExplained(KeyChange expected, bool isCertain, Observation seen, string key, Operation operation)
    {
        if (seen.Value == expected.Value && (seen.Value is null || (seen.ModRevision ?? expected.Revision) == expected.Revision))
            return seen.Value is null || seen.Version is null || expected.Version is null || seen.Version == expected.Version;
        return !isCertain && seen.ModRevision is null or 0 && _keys[key].Unknown.Any(entry =>
            entry.Operation.Invoked <= operation.Returned
                && (entry.Step is KeyStep.Put put ? put.Value == seen.Value : entry.Step is KeyStep.Delete && seen.Value is null));
    }

    /// <summary>Whether a write with an unknown outcome may have changed a key after its last known change.</summary>
    private bool MayBeHidden(string key, KeyChange since, long revision, long until) =>
        Unaccounted(since.Revision, revision) > 0
        && _keys[key].Unknown.Any(entry => entry.Step is not KeyStep.Get && entry.Operation.Invoked <= until);

    /// <summary>Counts the revisions in the range (after, upTo] that no known operation explains.</summary>
    private long Unaccounted(long after, long upTo) => upTo - after - (Count(upTo) - Count(after));

    private int Count(long upTo)
    {
        var place = Array.BinarySearch(_accountedSorted, Math.Max(upTo, _firstRevision));
        return place >= 0 ? place + 1 : ~place;
    }

    private static Operation[] GetInvolved(KeyChange expected, Operation operation) =>
        expected.By is { } writer && writer != operation ? [writer, operation] : [operation];

    private static string Describe(KeyChange change) =>
        change.Value is null ? "absent" : $"{change.Value} v{change.Version?.ToString() ?? "?"}, last changed at {change.Revision}";
}
