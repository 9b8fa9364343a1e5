// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Backups.Jobs;

/// <summary>Reads and updates <see cref="JobOwnerStatus.Jobs"/>.</summary>
internal static class JobHistory
{
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromSeconds(5);

    /// <summary>The first retry delay if the store is full. It gives retention time to free space.</summary>
    private static readonly TimeSpan FirstRetryDelayIfFull = TimeSpan.FromMinutes(1);

    public static FailedJobStatus? FindFailure(this JobOwnerStatus status, string purpose, string store) =>
        status.Jobs?.Failures?.FirstOrDefault(failure => (failure.Purpose, failure.Store) == (purpose, store));

    public static DateTime RetryAt(this FailedJobStatus failure, TimeSpan delayMax)
    {
        var first = failure.Reason == nameof(AgentFailureReason.StoreFull) ? FirstRetryDelayIfFull : FirstRetryDelay;
        return failure.At.AddSeconds(Math.Min(first.TotalSeconds * Math.Pow(3, failure.Count - 1), delayMax.TotalSeconds));
    }

    public static TStatus WithActiveJob<TStatus>(this TStatus status, ActiveJobStatus? job)
        where TStatus : JobOwnerStatus => status with { Jobs = status.Jobs! with { Active = job } };

    /// <summary>Records the outcome of the active Job. This outcome replaces the previous failure of the same task.</summary>
    public static TStatus WithOutcome<TStatus>(this TStatus status, ActiveJobStatus job, FailedJobStatus? failure)
        where TStatus : JobOwnerStatus
    {
        var previous = status.FindFailure(job.Purpose, job.Store);
        var failures = (status.Jobs!.Failures ?? []).Where(each => each != previous).Append(failure).OfType<FailedJobStatus>().ToList();
        return status with { Jobs = status.Jobs with { Active = null, Failures = failures is [] ? null : failures } };
    }
}
