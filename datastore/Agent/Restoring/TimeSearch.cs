// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.Node;
using Raft.Protocol;

namespace Raft.Agent.Restoring;

/// <summary>The log indexes that fit a time, in order.</summary>
/// <param name="Places">The last one is exact.</param>
internal sealed record TimeCandidates(IReadOnlyList<Place> Places)
{
    public ulong Last => (ulong)Places[^1].Position;

    public IEnumerable<ulong> Indexes => Places.Where(static place => place.IsExact).Select(static place => (ulong)place.Position);

    /// <summary>Lists the candidates for the user. Returns null if they all have the same keys.</summary>
    /// <param name="revisions">The revisions at those indexes that the replay has passed.</param>
    public string? Describe(IReadOnlyDictionary<ulong, long> revisions)
    {
        var names = Places.Select(place =>
            !place.IsExact ? "a state that is not archived"
            : revisions.TryGetValue((ulong)place.Position, out var revision) ? $"revision {revision}"
            : $"log index {place.Position}").Distinct().ToList();
        return names.Count > 1 ? string.Join(", ", names) : null;
    }
}

/// <summary>Resolves a time by passing the timestamps in the backups and the archive to a <see cref="TimeLocator"/>.</summary>
/// <remarks>
/// The search starts at the newest backup that has no late timestamp. It cannot end at the first late one, which may be wrong, and so
/// reads on until two backups confirm that the time has passed. A backup counts as a timestamp from the agent's clock.
/// </remarks>
/// <param name="backups">The backups, newest first.</param>
internal sealed class TimeSearch(
    BackupRepository repository, BackupSafeguards safeguards, IReadOnlyList<StoredBackup> backups, LogArchive archive, long unixMs)
{
    private readonly TimeLocator _locator = new(unixMs);

    /// <summary>The place after the last timestamp. It is not exact if the following entries are missing.</summary>
    private Place _place = new(0, IsExact: false);

    private bool _isLastEntryLate;

    /// <summary>Why the entries after the last early timestamp are missing.</summary>
    private AgentException? _gap;

    /// <summary>The running cluster's log index, and the time by which it had no later entry. The search ends there.</summary>
    public (ulong Index, DateTimeOffset Time)? Present { get; init; }

    /// <returns>Null if the time precedes the oldest backup.</returns>
    /// <exception cref="AgentException">The time is in a gap or after the archive, or a segment before it is unreadable.</exception>
    public async Task<TimeCandidates?> RunAsync(CancellationToken cancellationToken)
    {
        var end = Present?.Index ?? ulong.MaxValue;
        var ordered = backups.Where(backup => backup.Manifest.LogIndex <= end).Reverse().ToList();
        var first = Math.Max(0, ordered.FindLastIndex(backup => ClockOf(backup) <= unixMs));
        var confirming = Math.Max(first, ordered.FindLastIndex(IsEarly)) + 2;
        for (var number = first; number < ordered.Count; number++)
        {
            var (backup, next) = (ordered[number], ordered.ElementAtOrDefault(number + 1));
            Add(backup);
            if (number >= confirming && _isLastEntryLate)
                break;

            // A backup's clock is its highest timestamp. If a wrong one still leads after the next backup, the log between them is early.
            if (next is not null && IsEarly(backup) && IsEarly(next) && ClockOf(next) == ClockOf(backup))
                _place = new((long)next.Manifest.LogIndex);
            else
                await ReadLogAsync(backup, next?.Manifest.LogIndex ?? end, cancellationToken);
        }

        if (_place.IsExact && Present?.Time.ToUnixTimeMilliseconds() is { } now && now > unixMs && (ulong)_place.Position == end)
            _locator.Add(now, _place);
        var places = _locator.Complete(_place);
        return places[^1].IsExact ? new(places) : _gap is null ? null : throw NameOtherPlaces(_gap, new(places));
    }

    /// <summary>An earlier candidate may lack writes from before the time, so only the user can choose it.</summary>
    private static AgentException NameOtherPlaces(AgentException gap, TimeCandidates candidates) => !candidates.Indexes.Any() ? gap : new(
        gap.Reason,
        $"{gap.Message} The clocks disagree, so the time also fits log index {string.Join(" or ", candidates.Indexes)}. To restore such a "
        + "state, use its index or revision as the target.",
        gap)
    {
        ReachableIndex = gap.ReachableIndex,
    };

    private static long ClockOf(StoredBackup backup) => backup.Manifest.Clock.ToUnixTimeMilliseconds();

    private bool IsEarly(StoredBackup backup) => backup.Manifest.CompletedAt.ToUnixTimeMilliseconds() <= unixMs;

    private void Add(StoredBackup backup)
    {
        var (started, clock) = (backup.Manifest.StartedAt.ToUnixTimeMilliseconds(), ClockOf(backup));
        var at = new Place((long)backup.Manifest.LogIndex);

        // The clock represents the missing entries, unless it only repeats the backup's own time.
        if (!_place.IsExact && (clock <= unixMs || !IsEarly(backup) || clock - started > TimeLocator.ToleranceMs))
            _locator.Add(clock, _place);

        // A backup that was running at the time can contain writes from either side of it.
        if (IsEarly(backup) || started >= unixMs)
            _locator.Add(IsEarly(backup) ? started : Math.Max(started, unixMs + 1), _place.IsExact || clock <= unixMs ? at : _place);
        _place = at;
    }

    private async Task ReadLogAsync(StoredBackup backup, ulong last, CancellationToken cancellationToken)
    {
        var chain = archive.FindChain(backup.Manifest.LogIndex, backups);
        AgentException? failure = null;
        try
        {
            await foreach (var entries in ChainReader.ReadAfter(repository, safeguards, backup, chain, last, cancellationToken))
            {
                foreach (var entry in entries)
                {
                    if (OfflineStateMachine.GetTimeUnixMs(entry) is > 0 and var time)
                    {
                        _locator.Add(time, _place);
                        _isLastEntryLate = _locator.IsLate;
                    }

                    _place = new((long)entry.Index);
                }
            }
        }
        catch (AgentException error)
        {
            failure = error;
        }

        if ((ulong)_place.Position >= last)
            return;
        if (!_locator.IsLate || (_gap is null && failure is not null))
            _gap = failure ?? new ReplayPlan(backup, chain, new(), last).Unreachable();

        // The head proves that an idle cluster has written nothing up to its time. One that lags behind its chain contradicts nothing.
        var isAtHead = SegmentName.TryParse(chain?.Head?.LastSegment)?.Last == chain?.Last;
        if (chain?.Head?.CompleteAt?.ToUnixTimeMilliseconds() is { } complete && complete >= unixMs && (isAtHead || !_locator.IsLate))
            _locator.Add(Math.Max(complete, unixMs + 1), _place with { IsExact = failure is null });
        _place = _place with { IsExact = false };
    }
}
