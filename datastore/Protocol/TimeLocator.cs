// SPDX-License-Identifier: Apache-2.0

namespace Raft.Protocol;

/// <summary>A place between two writes, as a log index or a revision.</summary>
/// <param name="IsExact">False if some writes around this place are unknown, as in a gap of the archive.</param>
public readonly record struct Place(long Position, bool IsExact = true);

/// <summary>
/// The rule that turns a time into a place, for restores, rollbacks and the history. It reads the timestamps of the writes in order, with
/// constant memory. Each comes from the clock of some member, so any of them can be wrong.
/// </summary>
/// <remarks>
/// <para>
/// Consecutive timestamps on the same side of the target form a <i>run</i>, which is early or late. With correct clocks, there is one of
/// each, and the place is between them. A run is <i>contradicted</i> if the runs before and after it are in order without it. All other
/// runs are <i>firm</i>, and the place lies after the firm early runs and before the firm late ones. With the target 30:
/// </para>
/// <code>
/// 10 [90] 20 | 40 50       90 is contradicted, because 10 and 20 are in order
/// 10 20 | 40 [5] 50        5 is contradicted
/// 10 | [40] [20] | 50      both are contradicted, so two places fit
/// 20 | 40 10 20 | 35       all are firm, because a clock was set back: two places fit
/// 10 | 90 | 40 50          90 was written between 10 and 40, on either side of the target
/// </code>
/// <para>The rule is symmetric. To read backwards, negate the timestamps and the target.</para>
/// </remarks>
public sealed class TimeLocator(long targetUnixMs)
{
    /// <summary>A smaller step back is normal: clocks differ slightly, and concurrent writes overtake each other.</summary>
    public const int ToleranceMs = 1000;

    /// <summary>A timestamp after all real ones. Its negation is before them.</summary>
    public const long Never = long.MaxValue / 4;

    /// <summary>Of more candidates, those in the middle are dropped.</summary>
    private const int CandidatesMax = 8;

    private readonly List<Place> _candidates = [];

    // A run is judged once the next one is complete.
    private Run? _judged;
    private Run? _complete;
    private Run _current = new(isLate: false, default, -Never);
    private bool _isJudgedFirm;
    private bool _hasFirmLateRun;

    /// <summary>Whether the last timestamp is after the target.</summary>
    public bool IsLate => _current.IsLate;

    /// <param name="before">The place between the previous timestamp and this one.</param>
    public void Add(long unixMs, Place before)
    {
        unixMs = Math.Clamp(unixMs, -Never, Never);
        if (_current.Last - unixMs is > 0 and <= ToleranceMs)
            unixMs = _current.Last;
        if ((unixMs > targetUnixMs) == IsLate)
            _current.Add(unixMs, before);
        else
            Begin(new(!IsLate, before, unixMs));
    }

    /// <summary>Returns the places that fit, in order. There is at least one. Call this once, after the last timestamp.</summary>
    /// <param name="end">The place after the last timestamp.</param>
    public IReadOnlyList<Place> Complete(Place end)
    {
        // Nothing can contradict the last run. If it is early, the place may be the end.
        if (!IsLate)
            Begin(new(isLate: true, end, -Never));
        Begin(new(isLate: false, end, -Never));
        Judge(_complete!, isFirm: true);
        return [.. _candidates.Distinct()];
    }

    private void Begin(Run next)
    {
        if (_complete is not null)
            Judge(_complete, isFirm: _judged is null || _judged.Highest > _current.Lowest + ToleranceMs);
        (_complete, _current) = (_current, next);
    }

    private void Judge(Run run, bool isFirm)
    {
        if (run.IsLate && (_isJudgedFirm || !_hasFirmLateRun))
        {
            if (_isJudgedFirm && !_hasFirmLateRun)
                _candidates.Clear();
            _candidates.AddRange(new[] { _judged!.Alternative, run.Start, run.Alternative }.OfType<Place>());
            if (_candidates.Count > CandidatesMax)
                _candidates.RemoveRange(CandidatesMax / 2, _candidates.Count - CandidatesMax);
        }

        (_judged, _isJudgedFirm) = (run, isFirm);
        _hasFirmLateRun |= run.IsLate && isFirm;
    }

    private sealed class Run(bool isLate, Place start, long first)
    {
        private long _lowestPair = first;
        private long _highestPair = first;

        /// <summary>The timestamp that is closest to the target.</summary>
        private long _closest = first;

        public bool IsLate => isLate;

        public Place Start => start;

        public long Last { get; private set; } = first;

        /// <summary>Ignores a single low timestamp within the run.</summary>
        public long Lowest => Math.Min(_lowestPair, Last);

        /// <summary>Ignores a single high timestamp within the run.</summary>
        public long Highest => Math.Max(_highestPair, Last);

        /// <summary>
        /// The place after the highest timestamp of an early run, or before the lowest one of a late run, if that is inside the run. The
        /// timestamps between there and the other run are out of order, so their writes can be on either side of the target.
        /// </summary>
        public Place? Alternative { get; private set; }

        public void Add(long unixMs, Place before)
        {
            var isBehind = unixMs < _closest - ToleranceMs;
            if (isLate)
                (Alternative, _closest) = (isBehind ? before : Alternative, Math.Min(_closest, unixMs));
            else
                (Alternative, _closest) = (isBehind ? Alternative ?? before : null, Math.Max(_closest, unixMs));
            _lowestPair = Math.Min(_lowestPair, Math.Max(Last, unixMs));
            _highestPair = Math.Max(_highestPair, Math.Min(Last, unixMs));
            Last = unixMs;
        }
    }
}
