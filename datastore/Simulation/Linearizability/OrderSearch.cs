// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability;

/// <summary>
/// Searches for an order of a partition's operations that explains all responses, using the algorithm of Wing and Gong (1993). It memoizes
/// dead-end configurations, as in Lowe (2017), and keeps calls and returns in a linked list, as Porcupine does.
/// </summary>
/// <remarks>
/// Three optimizations keep the search almost linear. Revisions determine the order of all completed operations, so that only writes with
/// unknown outcomes are tried at different positions. An operation that matches the current state and changes nothing is placed
/// immediately, because a later position cannot be better. Among indistinguishable operations with unknown outcomes, only the earliest is
/// tried.
/// </remarks>
internal sealed class OrderSearch
{
    private const int ReportedMax = 12;

    private readonly Partition _partition;
    private readonly IReadOnlyList<Operation> _operations;
    private readonly StoreModel _model;
    private readonly EventList _events;
    private readonly int[] _ranks;
    private readonly int[] _twins;
    private readonly RevisionPlaces _places;
    private readonly bool[] _placed;
    private readonly Stack<Frame> _frames = new();
    private readonly List<Choice> _choices = [];
    private readonly HashSet<UInt128> _visited = [];
    private readonly int _configurationsMax;

    private UInt128 _placedHash;
    private KeyState[] _state;
    private DeadEnd? _furthest;

    public OrderSearch(Partition partition, int configurationsMax)
    {
        _partition = partition;
        _operations = partition.Operations;
        _configurationsMax = configurationsMax;
        _model = new StoreModel(partition);
        _events = new EventList(_operations);
        _ranks = LikelyOrder.Ranks(_operations);
        _twins = EarlierTwins();
        _places = new RevisionPlaces(_partition);
        _placed = new bool[_operations.Count];
        _state = _model.Initial;
    }

    public Verdict Run()
    {
        var open = CreateFrame();
        while (_events.FirstReturn is not null)
        {
            if (open.Next < _choices.Count)
            {
                var choice = _choices[open.Next++];
                var after = _model.Apply(_state, _operations[choice.Operation], choice.Succeeded);
                if (after is null || !_visited.Add(_placedHash ^ Fingerprint.Of(choice.Operation) ^ Fingerprint.Of(after)))
                    continue;
                if (_visited.Count > _configurationsMax)
                    return new Verdict.Undecided(
                        $"found no order of the operations on {string.Join(", ", _partition.Keys)} after {_configurationsMax} "
                        + "configurations");
                _frames.Push(open with { Placed = choice.Operation, Before = _state });
                Place(choice.Operation);
                _state = after;
                open = CreateFrame();
            }
            else if (_frames.TryPop(out var before))
            {
                _choices.RemoveRange(open.First, _choices.Count - open.First);
                open = before;
                _state = before.Before;
                Revert(before.Placed);
            }
            else
            {
                return new Verdict.Broken(Report());
            }
        }
        return new Verdict.Holds();
    }

    /// <summary>Determines the operations that may come next: those that were invoked before the first unexplained response.</summary>
    private Frame CreateFrame()
    {
        var first = _choices.Count;
        foreach (var operation in _events.CallsBeforeFirstReturn())
        {
            if (_operations[operation] is { Response: { } response, Request: var request } known)
            {
                if (!_places.IsNext(operation))
                    continue;
                if (!response.Wrote(request) && _model.Apply(_state, known, response.Succeeded) is { } after
                    && after.AsSpan().SequenceEqual(_state))
                {
                    _choices.RemoveRange(first, _choices.Count - first);
                    _choices.Add(new Choice(operation, response.Succeeded));
                    break;
                }
                _choices.Add(new Choice(operation, response.Succeeded));
            }
            else if (_twins[operation] < 0 || _placed[_twins[operation]])
            {
                foreach (var succeeded in new[] { true, false })
                {
                    if (_operations[operation].Request.Branch(succeeded) is { IsEmpty: false } steps && !_places.IsBarred(steps))
                        _choices.Add(new Choice(operation, succeeded));
                }
            }
        }
        _choices.Sort(
            first, _choices.Count - first,
            Comparer<Choice>.Create((one, other) => _ranks[one.Operation].CompareTo(_ranks[other.Operation])));
        RecordDeadEnd();
        return new Frame(first, first, -1, _state);
    }

    private void Place(int operation)
    {
        _placed[operation] = true;
        _placedHash ^= Fingerprint.Of(operation);
        _events.Remove(operation);
        _places.Advance(operation);
    }

    private void Revert(int operation)
    {
        _placed[operation] = false;
        _placedHash ^= Fingerprint.Of(operation);
        _events.Restore(operation);
        _places.StepBack(operation);
    }

    /// <summary>
    /// Maps each operation with an unknown outcome to the closest earlier operation that is indistinguishable from it, or to -1.
    /// </summary>
    private int[] EarlierTwins()
    {
        var twins = new int[_operations.Count];
        var last = new Dictionary<string, int>();
        Array.Fill(twins, -1);
        foreach (var operation in Enumerable.Range(0, _operations.Count)
            .Where(i => _operations[i].Response is null)
            .OrderBy(i => _operations[i].Invoked))
        {
            var signature = _model.Signature(_operations[operation].Request);
            twins[operation] = last.GetValueOrDefault(signature, -1);
            last[signature] = operation;
        }
        return twins;
    }

    /// <summary>
    /// Records the latest response that the search cannot explain. That response marks the end of the shortest prefix of the history that
    /// has no valid linearization.
    /// </summary>
    private void RecordDeadEnd()
    {
        if (_events.FirstReturn is { } blocked && (_furthest is not { } furthest || _events.ReturnsBefore(furthest.Blocked, blocked)))
            _furthest = new DeadEnd(
                blocked, _state, [.. _frames.Take(ReportedMax).Select(frame => frame.Placed)],
                [.. _events.CallsBeforeFirstReturn().Take(ReportedMax)]);
    }

    private HistoryViolation Report()
    {
        var (blocked, state, before, pending) = _furthest!;
        var until = _operations[blocked].Returned;
        var shown = before
            .Concat(pending)
            .Append(blocked).Distinct()
            .Select(operation => _operations[operation])
            .OrderBy(operation => operation.Invoked);
        return new HistoryViolation(
            "Linearizability",
            _partition.Keys,
            $"no order explains the {_operations.Count(operation => operation.Invoked <= until)} operations until {until}. "
                + $"The longest possible order ends when {_model.Describe(state)}, and does not explain the response that client "
                + $"{_operations[blocked].Client} received at {until}. The operations at this time:",
            [.. shown]);
    }

    /// <summary>
    /// A frame of the search stack: the candidate operations, which start at <see cref="First"/>, and the operation that was placed.
    /// </summary>
    private record struct Frame(int First, int Next, int Placed, KeyState[] Before);

    private readonly record struct Choice(int Operation, bool Succeeded);

    private sealed record DeadEnd(int Blocked, KeyState[] State, IReadOnlyList<int> Before, IReadOnlyList<int> Pending);
}
