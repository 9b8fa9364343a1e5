// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;

namespace Raft.Surroundings.Tests.Verdicts;

/// <summary>Collects the reports on one activity of one client, and judges them. Reports may come from any thread.</summary>
internal abstract class Track(string client, string activity, Timeline timeline)
{
    private readonly ConcurrentQueue<(TimeSpan Time, long[] Numbers)> _successes = [];
    private readonly ConcurrentQueue<(TimeSpan Time, string Text)> _errors = [];

    public string Client => client;

    public string Activity => activity;

    /// <summary>A worse verdict breaks a promise, and so counts as wrong.</summary>
    public ClientVerdict WorstAllowed { get; init; } = ClientVerdict.Wrong;

    /// <summary>Whether the activity is in progress, so that the condition can begin.</summary>
    public virtual bool HasBegun => !_successes.IsEmpty;

    /// <summary>Whether the activity has succeeded since the end of the condition.</summary>
    public virtual bool HasRecovered => Successes.Any(success => success.Time > Timeline.End);

    /// <summary>Whether the activity has only failed, even before the condition.</summary>
    public bool HasNeverWorked => _successes.IsEmpty && _errors.Count(error => error.Time < timeline.Start) >= 3;

    protected Timeline Timeline => timeline;

    protected IReadOnlyList<(TimeSpan Time, long[] Numbers)> Successes => [.. _successes];

    public void AddSuccess(TimeSpan time, params long[] numbers) => _successes.Enqueue((time, numbers));

    public void AddError(TimeSpan time, string text) => _errors.Enqueue((time, text));

    /// <param name="tolerance">The longest wait, apart from blackouts, that does not count as late.</param>
    public ClientOutcome Judge(TimeSpan tolerance)
    {
        var outcome = Observe(tolerance);
        return outcome.Verdict > WorstAllowed && outcome.Verdict != ClientVerdict.Wrong
            ? outcome with { Verdict = ClientVerdict.Wrong, Detail = $"{outcome} {outcome.Detail}".TrimEnd() }
            : outcome;
    }

    /// <summary>Returns the intervals from the moment at which a result was due until it arrived.</summary>
    protected abstract IEnumerable<Interval> ListWaits();

    /// <summary>Describes a result that breaks a guarantee, or returns null.</summary>
    protected virtual string? FindFault() => null;

    /// <summary>Returns the waits of an activity that pauses after each success.</summary>
    protected IEnumerable<Interval> ListWaitsAfter(TimeSpan pause)
    {
        var times = Successes.Select(static success => success.Time).ToList();
        return times.Zip(times.Skip(1), (earlier, later) => new Interval(earlier + pause, later));
    }

    private ClientOutcome Observe(TimeSpan tolerance)
    {
        if (FindFault() is { } fault)
            return new(client, activity, ClientVerdict.Wrong, Detail: fault);

        var errors = _errors.Where(error => error.Time >= timeline.Start).Select(static error => error.Text).ToList();
        if (!HasRecovered)
            return new(client, activity, ClientVerdict.Stuck, Detail: errors.LastOrDefault() ?? "neither a result nor an error");

        var seconds = ListWaits().Where(wait => wait.To >= timeline.Start).Select(CountAvoidableSeconds).DefaultIfEmpty().Max();
        var verdict = errors.Count > 0 ? ClientVerdict.Error
            : seconds > tolerance.TotalSeconds ? ClientVerdict.Late
            : ClientVerdict.Unaffected;
        return new(client, activity, verdict, seconds, errors.FirstOrDefault() ?? "") { Tolerance = tolerance.TotalSeconds };
    }

    private double CountAvoidableSeconds(Interval wait) =>
        wait.Length.TotalSeconds - timeline.Blackouts.Sum(blackout => blackout.Intersect(wait).Length.TotalSeconds);
}
