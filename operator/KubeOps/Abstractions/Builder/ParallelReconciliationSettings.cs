// SPDX-License-Identifier: Apache-2.0

namespace KubeOps.Abstractions.Builder;

public sealed record ParallelReconciliationSettings
{
    public int MaxParallelReconciliations { get; init; } = 16;

    public ParallelReconciliationConflictStrategy ConflictStrategy { get; init; } =
        ParallelReconciliationConflictStrategy.WaitForCompletion;

    public TimeSpan? RequeueDelay { get; init; }
}

public sealed class ParallelReconciliationSettingsBuilder
{
    public int MaxParallelReconciliations
    {
        get;
        set
        {
            ArgumentOutOfRangeException.ThrowIfNegativeOrZero(value);
            field = value;
        }
    } = 16;

    public ParallelReconciliationConflictStrategy ConflictStrategy { get; set; } =
        ParallelReconciliationConflictStrategy.WaitForCompletion;

    public TimeSpan? RequeueDelay { get; set; }

    public ParallelReconciliationSettings Build() => new()
    {
        MaxParallelReconciliations = MaxParallelReconciliations,
        ConflictStrategy = ConflictStrategy,
        RequeueDelay = RequeueDelay,
    };
}
