// SPDX-License-Identifier: Apache-2.0

using Raft.Linearizability;
using Raft.Protocol.Etcd;

namespace Raft.Robustness.Tests.Checks;

/// <summary>
/// Compares the events of all watchers with each other and with the client history. Each watcher must receive every revision with the same
/// changes, and a client must have requested those changes.
/// </summary>
internal sealed class WatchHistoryChecker
{
    /// <summary>The prefix of the keys that their client puts only once.</summary>
    public const string OncePrefix = "once/";

    private readonly IReadOnlyList<WatchRecord> _records;
    private readonly long _first;
    private readonly long _last;

    /// <summary>Creates a checker for the range from the first revision (exclusive) to the last revision (inclusive).</summary>
    public WatchHistoryChecker(IReadOnlyList<WatchRecord> records, long firstRevision, long lastRevision)
    {
        (_records, _first, _last) = (records, firstRevision, lastRevision);
        for (var revision = _first + 1; revision <= _last; revision++)
        {
            if (records.FirstOrDefault(record => record.At(revision).Count > 0) is { } record)
                Events.Add(revision, record.At(revision));
        }
    }

    /// <summary>The events, grouped by revision. Revisions that were compacted before any watcher received them are absent.</summary>
    public SortedDictionary<long, IReadOnlyList<Event>> Events { get; } = [];

    /// <summary>Returns the first violation, or null.</summary>
    /// <param name="history">The client operations.</param>
    /// <param name="leases">The record of writes to leased keys.</param>
    public string? Check(IReadOnlyList<Operation> history, LeaseHistoryChecker leases) =>
        CheckCompleteness() ?? CheckRepeatedWrites() ?? CheckResponses(history) ?? CheckRequests(history, leases) ?? CheckVersions();

    /// <summary>
    /// Returns an operation for each revision that changed leased keys, so that the history accounts for every revision. A revision that
    /// was compacted before any watcher received it is included, because it may have changed leased keys.
    /// </summary>
    public IEnumerable<Operation> GetLeaseOperations(IReadOnlyList<Operation> history)
    {
        var completed = Completed(history).Select(operation => operation.Response!.Revision).ToHashSet();
        var (known, hasGap) = (new HashSet<string>(), false);
        for (var revision = _first + 1; revision <= _last; revision++)
        {
            if (completed.Contains(revision))
                continue;
            var placeholder = Request.Put(LeaseHistoryChecker.Prefix, $"{revision}");
            if (!Events.TryGetValue(revision, out var events))
            {
                hasGap = true;
                yield return new Operation(-1, 0, placeholder);
            }
            else if (events.All(change => LeaseHistoryChecker.IsUnderLease(Key(change))))
            {
                // The put of a deleted key may be in a compacted revision. Omit the first delete of such a key, and check all others.
                var steps = events.Where(change => !hasGap || change.Type == Event.Types.EventType.Put || known.Contains(Key(change)))
                    .Select(AsStep).ToList();
                known.UnionWith(events.Select(Key));
                var request = steps.Count == 0 ? placeholder : new Request([], [.. steps], []);
                yield return Operation.Completed(
                    -1, 0, long.MaxValue, request, new Response(true, revision, [.. request.Then.Select(_ => new StepResult(null, 1))]));
            }
        }
    }

    private string? CheckCompleteness()
    {
        foreach (var record in _records)
        {
            for (var revision = _first + 1; revision <= _last; revision++)
            {
                var change = record.At(revision);
                if (change.Count == 0 && record.IsCompacted(revision))
                    continue;
                var others = Events.GetValueOrDefault(revision, []);
                if (change.Count == 0 || !change.Select(WithoutPrevious).ToHashSet().SetEquals(others.Select(WithoutPrevious)))
                    return $"{record.Name} received for revision {revision}: {WatchRecord.Describe(change)}; other watchers: "
                        + $"{WatchRecord.Describe(others)}";
            }
        }
        return null;
    }

    private string? CheckRepeatedWrites() => Events.Values.SelectMany(events => events)
        .FirstOrDefault(change => change.Kv.Version > 1 && Key(change).StartsWith(OncePrefix, StringComparison.Ordinal)) is { } repeated
        ? $"one put has taken effect twice: {WatchRecord.Describe([repeated])}, first at revision {repeated.Kv.CreateRevision}"
        : null;

    private string? CheckResponses(IReadOnlyList<Operation> history)
    {
        foreach (var operation in Completed(history))
        {
            if (!Events.TryGetValue(operation.Response!.Revision, out var change))
                continue;
            var written = operation.Request.Branch(operation.Response.Succeeded).Zip(operation.Response.Results)
                .Where(
                    part => part.First is KeyStep.Put
                        || (part.First is KeyStep.Delete && part.Second.Deleted > 0)).Select(part => part.First).ToHashSet();
            if (!written.SetEquals(change.Select(AsStep)))
                return $"watchers received for revision {operation.Response.Revision}: {WatchRecord.Describe(change)}, but the operation "
                    + $"was\n  {operation}";
        }
        return null;
    }

    private string? CheckRequests(IReadOnlyList<Operation> history, LeaseHistoryChecker leases)
    {
        var steps = history
            .SelectMany(operation => operation.Request.Then.Concat(operation.Request.Else))
            .Where(step => step is not KeyStep.Get).ToHashSet();
        var unexplained = Events.Values
            .SelectMany(events => events).FirstOrDefault(
                change => LeaseHistoryChecker.IsUnderLease(Key(change)) ? !leases.Explains(change) : !steps.Contains(AsStep(change)));
        return unexplained is null ? null : $"watchers received a change that no client has requested: "
            + $"{WatchRecord.Describe([unexplained])}, lease {unexplained.Kv.Lease:x}";
    }

    /// <summary>
    /// Checks that each key's version equals the number of puts since its creation, and that each previous key-value pair matches the
    /// preceding event.
    /// </summary>
    private string? CheckVersions()
    {
        var latest = new Dictionary<string, Event>();
        var lastRevision = _first;
        foreach (var (revision, events) in Events)
        {
            if (revision != lastRevision + 1)
                latest.Clear(); // The revisions in between were compacted before any watcher received them.
            lastRevision = revision;
            foreach (var change in events)
            {
                if (latest.TryGetValue(Key(change), out var before) && !Follows(change, before))
                    return $"{WatchRecord.Describe([change])}, created at revision {change.Kv.CreateRevision}, follows "
                        + $"{WatchRecord.Describe([before])}";
                foreach (var previous in _records
                    .SelectMany(record => record.At(revision))
                    .Where(other => Key(other) == Key(change))
                    .Select(other => other.PrevKv))
                {
                    if (before is not null && previous is not null
                        && (before.Type == Event.Types.EventType.Delete || !previous.Equals(before.Kv)))
                        return $"{WatchRecord.Describe([change])} contains the previous pair {previous}, but it was "
                            + $"{WatchRecord.Describe([before])}";
                }
                latest[Key(change)] = change;
            }
        }
        return null;
    }

    private static bool Follows(Event change, Event before) => (change.Type, before.Type) switch
    {
        (Event.Types.EventType.Delete, _) => before.Type == Event.Types.EventType.Put,
        (_, Event.Types.EventType.Delete) => change.Kv.Version == 1 && change.Kv.CreateRevision == change.Kv.ModRevision,
        _ => change.Kv.Version == before.Kv.Version + 1 && change.Kv.CreateRevision == before.Kv.CreateRevision,
    };

    private IEnumerable<Operation> Completed(IEnumerable<Operation> history) => history.Where(operation =>
        operation.Response is { } response && response.Revision > _first && response.Revision <= _last
            && response.Wrote(operation.Request));

    private static KeyStep AsStep(Event change) =>
        change.Type == Event.Types.EventType.Put
            ? new KeyStep.Put(Key(change), change.Kv.Value.ToStringUtf8())
            : new KeyStep.Delete(Key(change));

    private static string Key(Event change) => change.Kv.Key.ToStringUtf8();

    private static Event WithoutPrevious(Event change) => new() { Type = change.Type, Kv = change.Kv };
}
