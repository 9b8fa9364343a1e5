// SPDX-License-Identifier: Apache-2.0

namespace Raft.Linearizability.Tests;

/// <summary>A minimal implementation of etcd's semantics that serves as the reference for testing the checkers.</summary>
internal sealed class SequentialStore
{
    private readonly Dictionary<string, (string Value, long Version, long ModRevision)> _keys;

    public SequentialStore() => _keys = [];

    private SequentialStore(SequentialStore other)
    {
        _keys = new(other._keys);
        Revision = other.Revision;
    }

    public long Revision { get; private set; } = 1;

    public SequentialStore Clone() => new(this);

    /// <summary>Executes a request and returns the complete response.</summary>
    public Response Execute(Request request)
    {
        var succeeded = request.If.All(Holds);
        var wrote = false;
        var results = new List<StepResult>();
        foreach (var step in request.Branch(succeeded))
        {
            var isThere = _keys.TryGetValue(step.Key, out var there);
            var seen = isThere ? new Observation(there.Value, there.Version, there.ModRevision) : Observation.Absent;
            results.Add(new StepResult(seen, step is KeyStep.Delete && isThere ? 1 : 0));
            if (step is KeyStep.Put put)
                _keys[step.Key] = (put.Value, there.Version + 1, Revision + 1);
            if (step is KeyStep.Delete)
                _keys.Remove(step.Key);
            wrote |= step is KeyStep.Put || (step is KeyStep.Delete && isThere);
        }
        Revision += wrote ? 1 : 0;
        return new Response(succeeded, Revision, [.. results]);
    }

    private bool Holds(KeyCondition comparison)
    {
        var isThere = _keys.TryGetValue(comparison.Key, out var there);
        return comparison switch
        {
            KeyCondition.Value value => isThere && there.Value == value.Expected,
            KeyCondition.ModRevision mod => there.ModRevision == mod.Expected,
            KeyCondition.Version version => there.Version == version.Expected,
            _ => throw new ArgumentException($"unknown comparison: {comparison}", nameof(comparison)),
        };
    }
}
