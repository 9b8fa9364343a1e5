// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Backups.Jobs;

/// <summary>Requests a probe when a Job suggests that its store is failing. Otherwise, the store would look reachable for a day.</summary>
internal static class SuspectStoreRule
{
    /// <summary>A Job that runs this long also triggers a probe, because transfers retry for many minutes during an outage.</summary>
    private static readonly TimeSpan SlowJob = TimeSpan.FromSeconds(20);

    public static BackupPlan<TStatus>? Decide<TStatus>(JobOwnerView<TStatus> view)
        where TStatus : JobOwnerStatus
    {
        var signs = (view.Status.Jobs?.Failures ?? []).Where(failure => IsCausedByStore(failure.Reason))
            .Select(failure => (failure.Store, failure.At));
        if (view.Status.Jobs?.Active is { } job && view.Now >= job.StartedAt + SlowJob && view.FindStore(job.Store)?.Spec.Volume is null)
            signs = signs.Append((job.Store, job.StartedAt));
        foreach (var (name, since) in signs)
        {
            // The value depends only on the store, so all resources that share the store request the same probe.
            if (view.FindStore(name) is { } store && IsReachable(store) && store.Status.ProbedAt < since)
                return view.Execute(new BackupStep.RequestProbe(name, $"after-{store.Status.ProbedAt:s}Z"));
        }

        return null;
    }

    public static bool IsReachable(RaftBackupStore store) =>
        Finding.Read(store.Status.Conditions, BackupConditionTypes.Reachable)?.Status == true;

    private static bool IsCausedByStore(string reason) => Enum.TryParse<AgentFailureReason>(reason, out var known)
        && known is AgentFailureReason.StoreUnreachable or AgentFailureReason.AccessDenied or AgentFailureReason.BucketMissing
            or AgentFailureReason.ClockSkew or AgentFailureReason.StoreFull or AgentFailureReason.KeyMissing;
}
