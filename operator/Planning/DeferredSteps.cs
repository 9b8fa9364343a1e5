// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning;

/// <summary>Collects the stuck steps that the rules return while one plan is made.</summary>
internal sealed class DeferredSteps(StepHistory history, DateTimeOffset now)
{
    private readonly List<StepAttempts> _deferred = [];

    public StepHistory History => history;

    public IReadOnlyList<StepAttempts> All => _deferred;

    public bool Any(Func<Step, bool> matches) => _deferred.Exists(deferred => matches(deferred.Step));

    /// <summary>Returns the first of several independent steps that is not waiting for a retry, or null if there is none.</summary>
    public Step? FirstDue(params IEnumerable<Step?> candidates)
    {
        foreach (var step in candidates.OfType<Step>())
        {
            if (history.Find(step) is not { IsStuck: true } attempts || now >= attempts.RetryAt)
                return step;
            _deferred.Add(attempts);
        }

        return null;
    }

    /// <summary>Returns the history without the steps that are no longer needed, which is known once no step is due.</summary>
    public StepHistory Remaining(Step planned) =>
        planned.Changes ? history : new StepHistory([.. _deferred.Distinct()]);
}
