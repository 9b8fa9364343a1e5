// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;

namespace Raft.Operator.Planning;

/// <summary>The executions of a step that the planner keeps returning.</summary>
/// <param name="Error">The last error, or null if the step succeeded without the intended effect.</param>
internal sealed record StepAttempts(string Key, Step Step, int Count, DateTimeOffset LastAt, string? Error)
{
    /// <summary>Fewer attempts are normal, for example until the leader has received a learner's latest acknowledgement.</summary>
    private const int StuckCount = 3;

    public bool IsStuck => Count >= StuckCount;

    /// <summary>The delay doubles from 5 seconds to 160 seconds.</summary>
    public DateTimeOffset RetryAt => LastAt + TimeSpan.FromSeconds(5 << Math.Clamp(Count - StuckCount, 0, 5));
}

/// <summary>
/// The recent steps of one cluster. A step that is planned again after its execution has failed or had no effect. The planner defers such a
/// step, so that it does not block independent ones. Losing the history only causes a few early retries.
/// </summary>
internal sealed record StepHistory(ImmutableList<StepAttempts> Attempts)
{
    public static readonly StepHistory Empty = new(ImmutableList<StepAttempts>.Empty);

    public StepAttempts? Find(Step step) => !Attempts.IsEmpty && step.Key is var key ? Attempts.Find(other => other.Key == key) : null;

    /// <summary>Records an execution. Progress to another step clears the steps that are not stuck.</summary>
    public StepHistory Add(Step step, string? error, DateTimeOffset now)
    {
        var attempts = new StepAttempts(step.Key, step, (Find(step)?.Count ?? 0) + 1, now, error);
        return new(Attempts.RemoveAll(other => other.Key == attempts.Key || !other.IsStuck).Add(attempts));
    }
}
