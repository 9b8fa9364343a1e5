// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.Robustness.Tests.Checks;

/// <summary>
/// Records the events that one watcher of the whole keyspace receives, across reconnections. The watcher must receive each revision exactly
/// once, in order and in full, unless the revision was compacted.
/// </summary>
/// <param name="name">The name of the watcher.</param>
/// <param name="first">The first revision that the watcher must receive.</param>
internal sealed class WatchRecord(string name, long first)
{
    private readonly Dictionary<long, IReadOnlyList<Event>> _events = [];
    private readonly List<(long From, long To)> _compacted = [];
    private long _next = first;

    public string Name => name;

    /// <summary>The revision from which the watcher resumes on the next stream.</summary>
    public long Next => Volatile.Read(ref _next);

    public IReadOnlyList<Event> At(long revision) => _events.GetValueOrDefault(revision, []);

    /// <summary>Whether the watcher has skipped a revision because of a compaction.</summary>
    public bool IsCompacted(long revision) => _compacted.Exists(gap => revision >= gap.From && revision < gap.To);

    /// <summary>Records the events from one watch response.</summary>
    /// <returns>The violation, or null.</returns>
    public string? Take(IReadOnlyList<Event> events)
    {
        // A message must contain whole revisions. Otherwise, a resumed watcher would miss the rest of a revision.
        foreach (var revision in events.GroupBy(change => change.Kv.ModRevision))
        {
            if (revision.Key < _next)
                return $"{name} received revision {revision.Key} after all events before revision {_next}: {Describe(revision)}";
            if (revision.Select(change => change.Kv.Key).Distinct().Count() < revision.Count())
                return $"{name} received two events of a key in revision {revision.Key}: {Describe(revision)}";
            _events.Add(revision.Key, [.. revision]);
            Volatile.Write(ref _next, revision.Key + 1);
        }
        return null;
    }

    /// <summary>Checks a progress notification. Every revision has events, so it must name the last one that the watcher has.</summary>
    /// <returns>The violation, or null.</returns>
    public string? CheckProgress(long revision) =>
        revision == _next - 1 ? null : $"{name} was notified of revision {revision}, but it has all events up to revision {_next - 1}";

    /// <summary>Called when the watch was canceled because its next revision is compacted.</summary>
    /// <returns>The violation, or null.</returns>
    public string? SkipTo(long compactRevision)
    {
        if (compactRevision <= _next)
            return $"{name} was cancelled at revision {_next} because of a compaction, but the store is compacted only up to revision "
                + $"{compactRevision}";
        _compacted.Add((_next, compactRevision));
        Volatile.Write(ref _next, compactRevision);
        return null;
    }

    public static string Describe(IEnumerable<Event> events) => string.Join(", ", events.Select(change =>
        $"{change.Type} {change.Kv.Key.ToStringUtf8()}={change.Kv.Value.ToStringUtf8()} v{change.Kv.Version} at revision "
        + $"{change.Kv.ModRevision}"));
}
