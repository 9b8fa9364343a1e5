// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Backups.Jobs;

/// <summary>Decides whether the active Job has failed. A successful result counts even if it is read after the deadline.</summary>
internal static class AttemptRule
{
    /// <summary>
    /// How long a pod may take to start. This allows time for an autoscaler to add a node and for the kubelet to pull the image.
    /// </summary>
    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);

    public static AgentProblem? FindFailure<TStatus>(JobOwnerView<TStatus> view, ActiveJobStatus active)
        where TStatus : JobOwnerStatus
    {
        var age = view.Now - active.StartedAt;
        var isExpired = age >= view.Deadline;
        var mustHaveStarted = isExpired || age >= StartTimeout;
        return view.Observed.ActiveJob switch
        {
            { } job when job.OwnerUid != view.Owner.Uid() => new("NameConflict", $"Job {active.Name} has another owner"),
            { Succeeded: true } => null,
            null or { Terminating: true } when active.Uid is not null => new("JobDeleted", $"Job {active.Name} was deleted"),
            null when mustHaveStarted => new("JobNotCreated", $"Job {active.Name} could not be created; see the events of this resource"),
            { Failure: { } failure } => failure,
            { StartProblem: { } problem } when mustHaveStarted => problem,
            _ when isExpired => new("DeadlineExceeded", $"Job {active.Name} did not finish within {view.Deadline.TotalSeconds} seconds"),
            _ => null,
        };
    }
}
