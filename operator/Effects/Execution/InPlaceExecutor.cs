// SPDX-License-Identifier: Apache-2.0

using System.Text.Json;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Effects.Status;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Backups;
using Raft.Protocol.V1;

namespace Raft.Operator.Effects.Execution;

/// <summary>Executes an <see cref="InPlaceStep"/> after confirming that the live resource still requires it.</summary>
internal sealed class InPlaceExecutor(
    IKubernetesClient kubernetes, IdentityRecorder recorder, AgentWriter agents, MembershipExecutor membership)
{
    public async Task ExecuteAsync(RaftCluster cluster, InPlaceStep step, CancellationToken cancellationToken)
    {
        var live = await recorder.ReadUnchangedAsync(cluster, cancellationToken).ConfigureAwait(false);
        var execution = step switch
        {
            InPlaceStep.RecordInPlace record => RecordAsync(live, record, cancellationToken),
            InPlaceStep.StartPreparation start => agents.CreateAsync(start.Job, cancellationToken),
            InPlaceStep.EndPreparation end => EndPreparationAsync(ClusterNames.Of(live), end, cancellationToken),
            InPlaceStep.PauseWrites pause => membership.ChangeStandbyAsync(
                live, new() { ClusterId = pause.ClusterId.Value, Freeze = StandbyState.FreezeOf(pause.Pause) }, cancellationToken),
            InPlaceStep.ResumeWrites resume => membership.ChangeStandbyAsync(
                live, new() { ClusterId = resume.ClusterId.Value, Release = StandbyState.FreezeOf(resume.Pause) }, cancellationToken),
            InPlaceStep.EndRestoreRequest => RemoveRequestAsync(live, cancellationToken),
            _ => throw new ArgumentException($"unknown step {step.GetType().Name}", nameof(step)),
        };
        await execution.ConfigureAwait(false);
    }

    private async Task RecordAsync(RaftCluster live, InPlaceStep.RecordInPlace step, CancellationToken cancellationToken)
    {
        await recorder.RecordInPlaceAsync(live, step.Next, cancellationToken).ConfigureAwait(false);
        if (step.ChangedStore is not { } store)
            return;

        var annotations = new Dictionary<string, string?> { [BackupAnnotations.Probe] = $"after-{step.Next.Since:s}Z" };
        var patch = new V1Patch(JsonSerializer.Serialize(new { metadata = new { annotations } }), V1Patch.PatchType.MergePatch);
        await kubernetes.PatchAsync<RaftBackupStore>(patch, store, live.Namespace(), cancellationToken: cancellationToken)
            .ConfigureAwait(false);
    }

    private async Task EndPreparationAsync(ClusterNames names, InPlaceStep.EndPreparation step, CancellationToken cancellationToken)
    {
        await agents.DeleteAsync<V1Job>(names.Namespace, names.PreparationJob, step.Uid, cancellationToken).ConfigureAwait(false);
        if (step.Next is { } next)
            await agents.CreateAsync(next, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The resource version keeps a request that has arrived in the meantime.</summary>
    private Task<RaftCluster> RemoveRequestAsync(RaftCluster live, CancellationToken cancellationToken)
    {
        var annotations = new Dictionary<string, string?> { [Labels.RestoreInPlace] = null, [Labels.ApproveRestore] = null };
        var change = JsonSerializer.Serialize(new { metadata = new { resourceVersion = live.ResourceVersion(), annotations } });
        return kubernetes.PatchAsync<RaftCluster>(
            new V1Patch(change, V1Patch.PatchType.MergePatch), live.Name(), live.Namespace(), cancellationToken: cancellationToken);
    }
}
