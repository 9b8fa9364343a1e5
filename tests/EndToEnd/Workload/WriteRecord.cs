// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;

namespace Raft.EndToEnd.Tests.Workload;

/// <summary>
/// The statistics of a writing client. Several writers update them concurrently; read them only after all writers have stopped.
/// </summary>
internal sealed class WriteRecord
{
    private readonly ConcurrentQueue<long> _acknowledgedAt = new();
    private readonly ConcurrentQueue<(DateTime At, long Revision)> _revisions = new();
    private readonly ConcurrentQueue<string> _inconsistencies = new();
    private readonly ConcurrentDictionary<string, int> _failures = new();
    private long _started = Stopwatch.GetTimestamp();
    private long _ended;
    private long _failedRequests;
    private long _failedWrites;
    private long _lastRevision;

    /// <summary>The number of requests that failed and were retried.</summary>
    public long FailedRequests => _failedRequests;

    /// <summary>The number of writes that did not succeed within the timeout.</summary>
    public long FailedWrites => _failedWrites;

    public int Acknowledged => _acknowledgedAt.Count;

    /// <summary>The highest acknowledged revision.</summary>
    public long LastRevision => Volatile.Read(ref _lastRevision);

    /// <summary>Descriptions of reads that missed an acknowledged write, and of revisions that went backwards.</summary>
    public IReadOnlyCollection<string> Inconsistencies => _inconsistencies;

    /// <summary>The number of failed requests for each reason.</summary>
    public IReadOnlyDictionary<string, int> Failures => _failures;

    public TimeSpan Duration => Stopwatch.GetElapsedTime(_started, _ended);

    /// <summary>The longest interval between acknowledged writes.</summary>
    public TimeSpan LongestGap
    {
        get
        {
            var last = _started;
            var longest = 0L;
            foreach (var moment in _acknowledgedAt.Append(_ended).Order())
            {
                longest = Math.Max(longest, moment - last);
                last = moment;
            }

            return Stopwatch.GetElapsedTime(0, longest);
        }
    }

    /// <summary>
    /// Records an acknowledged write. Its revision must be higher than all revisions that were known before the write.
    /// </summary>
    public void Acknowledge(string key, long revision, long knownBefore)
    {
        _acknowledgedAt.Enqueue(Stopwatch.GetTimestamp());
        _revisions.Enqueue((DateTime.UtcNow, revision));
        if (revision <= knownBefore)
            _inconsistencies.Enqueue($"{key} was written at revision {revision}, but revision {knownBefore} was known before");
        for (var known = LastRevision; known < revision;)
        {
            var before = Interlocked.CompareExchange(ref _lastRevision, revision, known);
            if (before == known)
                break;
            known = before;
        }
    }

    /// <summary>Resets the statistics after the warm-up.</summary>
    public void Restart()
    {
        _acknowledgedAt.Clear();
        _failures.Clear();
        _failedRequests = 0;
        _started = Stopwatch.GetTimestamp();
    }

    /// <summary>Returns the highest revision that was acknowledged before a time in UTC.</summary>
    public long GetRevisionBefore(DateTime time) => _revisions.Where(write => write.At < time).Max(write => write.Revision);

    public void AddInconsistency(string description) => _inconsistencies.Enqueue(description);

    public void FailRequest(string reason)
    {
        Interlocked.Increment(ref _failedRequests);
        _failures.AddOrUpdate(reason, 1, (_, count) => count + 1);
    }

    public void FailWrite() => Interlocked.Increment(ref _failedWrites);

    public void End() => _ended = Stopwatch.GetTimestamp();
}
