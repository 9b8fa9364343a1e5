// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Linearizability;
using Raft.Robustness.Tests.Checks;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Workload;

/// <summary>
/// The watchers and the lease holders of a round. The holders stop together with the other clients, and the watchers stop once they have
/// received all events.
/// </summary>
internal sealed class BackgroundClients : IAsyncDisposable
{
    private const int Watchers = 4;
    private const int LeaseHolders = 3;

    private readonly LeaseHistoryChecker _leases;
    private readonly List<WatchRecord> _records;
    private readonly List<RecordingWatcher> _watchers;
    private readonly List<LeaseHolder> _leaseHolders;
    private readonly List<Task> _watching;
    private readonly CancellationTokenSource _stopping = new();

    /// <summary>Starts the watchers, which receive all changes after the first revision.</summary>
    public BackgroundClients(
        int seed, IReadOnlyList<TestbedMember> members, long firstRevision, Stopwatch clock, Action<string> reportViolation)
    {
        _leases = new LeaseHistoryChecker(reportViolation);
        _records = [.. Enumerable.Range(0, Watchers).Select(number => new WatchRecord($"watcher {number}", firstRevision + 1))];
        _watchers = [.. _records
            .Select((record, number) => new RecordingWatcher(number, seed + number, members, record, _leases, clock, reportViolation))];
        _leaseHolders = [.. Enumerable.Range(0, LeaseHolders)
            .Select(number => new LeaseHolder(number, seed + Watchers + number, members, _leases, clock, reportViolation))];
        _watching = [.. _watchers.Select(watcher => Task.Run(() => watcher.WatchAsync(_stopping.Token)))];
    }

    public int Streams => _watchers.Sum(watcher => watcher.Streams);

    /// <summary>The number of events received, summed over all watchers.</summary>
    public int Events { get; private set; }

    /// <summary>The latest revision that a watcher has received.</summary>
    public long Revision => _records.Max(record => record.Next - 1);

    public int Leases => _leases.Count;

    public Task HoldLeasesAsync(CancellationToken stop) =>
        Task.WhenAll(_leaseHolders.Select(holder => Task.Run(() => holder.WorkAsync(stop))));

    /// <summary>Waits until every watcher has received the given revision, then stops the watchers.</summary>
    /// <returns>False if the timeout has expired.</returns>
    public async Task<bool> WaitForRevisionAsync(long revision, ActiveTimeout timeout)
    {
        while (_records.Exists(record => record.Next <= revision))
        {
            if (timeout.HasExpired)
                return false;
            await Task.Delay(50);
        }
        await StopAsync();
        return true;
    }

    /// <summary>After the watchers have stopped, compares their events with the history.</summary>
    /// <returns>The first violation or null, and the operations that changed leased keys.</returns>
    public (string? Violation, IReadOnlyList<Operation> LeaseOperations) Check(
        IReadOnlyList<Operation> history, long firstRevision, long lastRevision)
    {
        var checker = new WatchHistoryChecker(_records, firstRevision, lastRevision);
        Events = checker.Events.Keys.Sum(revision => _records.Sum(record => record.At(revision).Count));
        var violation = checker.Check(history, _leases)
            ?? LeaseHistoryChecker.FindRemainingKey(checker.Events.Values.SelectMany(events => events));
        return (violation, [.. checker.GetLeaseOperations(history)]);
    }

    public override string ToString() => $"{Events} events on {Streams} watch streams up to revisions "
        + $"{string.Join(", ", _records.Select(record => record.Next - 1))}, {Leases} leases";

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _watchers.ForEach(watcher => watcher.Dispose());
        _leaseHolders.ForEach(holder => holder.Dispose());
        _stopping.Dispose();
    }

    private async Task StopAsync()
    {
        await _stopping.CancelAsync();
        await Task.WhenAll(_watching);
    }
}
