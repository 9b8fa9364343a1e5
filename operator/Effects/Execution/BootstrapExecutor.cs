// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Effects.Status;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Execution;

/// <summary>Executes a <see cref="BootstrapStep"/> after confirming that the live resource still requires it.</summary>
internal sealed class BootstrapExecutor(IdentityRecorder recorder, VolumeWriter volumes, AgentWriter agents)
{
    public async Task ExecuteAsync(RaftCluster cluster, BootstrapStep step, CancellationToken cancellationToken)
    {
        var live = await recorder.ReadUnchangedAsync(cluster, cancellationToken).ConfigureAwait(false);
        var names = ClusterNames.Of(live);
        var execution = step switch
        {
            BootstrapStep.StartRestore start => StartRestoreAsync(live, start, cancellationToken),
            BootstrapStep.CheckSource check => agents.CreateAsync(check.Job, cancellationToken),
            BootstrapStep.DeleteRestoreJob job => agents.DeleteAsync<V1Job>(names.Namespace, names.RestoreJob, job.Uid, cancellationToken),
            BootstrapStep.ReplaceRestoreJob job => ReplaceAsync(job, cancellationToken),
            BootstrapStep.CompleteRestore job => agents.DeleteAsync<V1Job>(names.Namespace, names.RestoreJob, job.Uid, cancellationToken),
            BootstrapStep.ApplyMirror mirror => agents.ApplyAsync(mirror.Deployment, cancellationToken),
            BootstrapStep.EndMigration => recorder.RecordMirrorEndedAsync(live, cancellationToken),
            BootstrapStep.DeleteMirror mirror =>
                agents.DeleteAsync<V1Deployment>(names.Namespace, names.MirrorDeployment, mirror.Uid, cancellationToken),
            _ => throw new ArgumentException($"unknown step {step.GetType().Name}", nameof(step)),
        };
        await execution.ConfigureAwait(false);
    }

    private async Task ReplaceAsync(BootstrapStep.ReplaceRestoreJob step, CancellationToken cancellationToken)
    {
        await agents.DeleteAsync<V1Job>(step.Job.Namespace(), step.Job.Name(), step.Uid, cancellationToken).ConfigureAwait(false);
        await agents.CreateAsync(step.Job, cancellationToken).ConfigureAwait(false);
    }

    private async Task StartRestoreAsync(RaftCluster live, BootstrapStep.StartRestore step, CancellationToken cancellationToken)
    {
        await volumes.AssignAsync(live, step.Claim, step.ClaimUid, step.ClusterId, step.MemberId, cancellationToken).ConfigureAwait(false);
        await agents.CreateAsync(step.Job, cancellationToken).ConfigureAwait(false);
    }
}
