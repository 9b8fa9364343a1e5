// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>Simulates a cache that lags by a random amount but never goes back in time.</summary>
internal sealed class CacheHistory<T>(Random random, Func<ImmutableArray<T>> read)
{
    private readonly List<ImmutableArray<T>> _states = [];

    public ImmutableArray<T> Current => read();

    public void Record() => _states.Add(read());

    /// <summary>Brings the cache up to date.</summary>
    public void Update() => _states.Clear();

    public ImmutableArray<T> Read()
    {
        _states.Add(read());
        _states.RemoveRange(0, random.Next(_states.Count));
        return _states[0];
    }
}
