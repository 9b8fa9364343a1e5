// SPDX-License-Identifier: Apache-2.0

using System.Text.Json.Nodes;
using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Status;
using Raft.Operator.Planning;

namespace Raft.Operator.Effects.Execution;

/// <summary>Executes a <see cref="RecoveryStep"/> after confirming that the live resource still authorizes it.</summary>
internal sealed class RecoveryExecutor(
    IKubernetesClient kubernetes, IdentityRecorder recorder, VolumeWriter volumes, ObjectDeleter deleter, MembershipExecutor membership)
{
    public async Task ExecuteAsync(RaftCluster cluster, RecoveryStep step, CancellationToken cancellationToken)
    {
        var live = await recorder.ReadUnchangedAsync(cluster, cancellationToken).ConfigureAwait(false);
        var execution = step switch
        {
            RecoveryStep.RecordRecovery record => recorder.RecordRecoveryAsync(live, record, cancellationToken),
            RecoveryStep.RemoveApproval => RemoveApprovalAsync(live, cancellationToken),
            RecoveryStep.FenceVolume fence => FenceAsync(live, fence, cancellationToken),
            RecoveryStep.FencePod fence => deleter.DeletePodAsync(live, fence.Pod, fence.PodUid, fence.Force, cancellationToken),
            RecoveryStep.ForceNewCluster force => ForceAsync(live, force, cancellationToken),
            RecoveryStep.ReleaseVolume release => ReleaseAsync(live, release.Volume, cancellationToken),
            _ => throw new ArgumentException($"unknown step {step.GetType().Name}", nameof(step)),
        };
        await execution.ConfigureAwait(false);
    }

    private Task<RaftCluster> RemoveApprovalAsync(RaftCluster live, CancellationToken cancellationToken)
    {
        var change = new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["resourceVersion"] = live.Metadata.ResourceVersion,
                ["annotations"] = new JsonObject { [Labels.ApproveRecovery] = null },
            },
        };
        return kubernetes.PatchAsync<RaftCluster>(
            new V1Patch(change.ToJsonString(), V1Patch.PatchType.MergePatch), live.Name(), live.Namespace(),
            cancellationToken: cancellationToken);
    }

    private async Task FenceAsync(RaftCluster live, RecoveryStep.FenceVolume step, CancellationToken cancellationToken)
    {
        if (live.Status.Recovery is not { State: RecoveryStates.Fencing or RecoveryStates.Reforming } recovery)
            throw new StepRejectedException("the status contains no approved recovery");
        if (step.Claim == $"{ClusterNames.ClaimTemplate}-{recovery.Survivor?.Name}")
            throw new StepRejectedException($"{step.Claim} contains the data of the survivor");

        // Record the reclaim policy before changing it, because a repeated step could no longer read the original one.
        var recorded = live.Status.FencedVolumes ?? [];
        if (recorded.All(other => other.ClaimUid != step.ClaimUid)
            && await volumes.FindVolumeAsync(live, step.Claim, step.ClaimUid, cancellationToken).ConfigureAwait(false) is { } volume)
        {
            var fenced = new FencedVolume
            {
                Name = volume.Metadata.Name,
                ClaimUid = step.ClaimUid,
                ReclaimPolicy = volume.Spec.PersistentVolumeReclaimPolicy,
            };
            await recorder.RecordFencedVolumesAsync(live, [.. recorded, fenced], cancellationToken).ConfigureAwait(false);
        }

        await volumes.RetainAsync(live, step.Claim, step.ClaimUid, cancellationToken).ConfigureAwait(false);
        await deleter.DeleteClaimAsync(live, step.Claim, step.ClaimUid, cancellationToken).ConfigureAwait(false);
    }

    private async Task ForceAsync(RaftCluster live, RecoveryStep.ForceNewCluster step, CancellationToken cancellationToken)
    {
        if (live.Status.Recovery is not { State: RecoveryStates.Reforming, Survivor: { } survivor })
            throw new StepRejectedException("the former members have not been fenced");
        var (clusterId, memberId) = (ClusterId.Parse(live.Status.ClusterId)!.Value, MemberId.Parse(live.Status.FirstMemberId)!.Value);
        await membership.ForceNewClusterAsync(live, survivor, step.Address, clusterId, memberId, cancellationToken).ConfigureAwait(false);
        await volumes.AssignAsync(live, step.Claim, step.ClaimUid, clusterId, memberId, cancellationToken).ConfigureAwait(false);
    }

    private async Task ReleaseAsync(RaftCluster live, FencedVolume volume, CancellationToken cancellationToken)
    {
        await volumes.ReleaseAsync(live, volume, cancellationToken).ConfigureAwait(false);
        await recorder.RecordFencedVolumesAsync(live, [.. (live.Status.FencedVolumes ?? []).Except([volume])], cancellationToken)
            .ConfigureAwait(false);
    }
}
