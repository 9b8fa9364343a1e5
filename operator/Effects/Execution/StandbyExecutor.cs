// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Effects.Status;
using Raft.Operator.Planning;
using Raft.Protocol.V1;
using Phase = Raft.Protocol.V1.StandbyState.Types.Phase;

namespace Raft.Operator.Effects.Execution;

/// <summary>Executes a <see cref="StandbyStep"/> after confirming that the live resource still requires it.</summary>
internal sealed class StandbyExecutor(
    IKubernetesClient kubernetes, IdentityRecorder recorder, AgentWriter agents, MembershipExecutor membership, ObjectWriter writer,
    ObjectDeleter deleter)
{
    public async Task ExecuteAsync(RaftCluster cluster, StandbyStep step, CancellationToken cancellationToken)
    {
        var live = await recorder.ReadUnchangedAsync(cluster, cancellationToken).ConfigureAwait(false);
        var names = ClusterNames.Of(live);
        var execution = step switch
        {
            StandbyStep.ApplyFollowAgent agent => agents.ApplyAsync(agent.Deployment, cancellationToken),
            StandbyStep.DeleteFollowAgent agent =>
                agents.DeleteAsync<V1Deployment>(names.Namespace, names.FollowDeployment, agent.Uid, cancellationToken),
            StandbyStep.RecordFreeze freeze => writer.CreateAsync(freeze.Record, cancellationToken),
            StandbyStep.ForgetFreeze freeze => deleter.DeleteSecretAsync(live, names.FreezeRecord, freeze.Uid, cancellationToken),
            StandbyStep.MarkReplaced mark => writer.MarkReplacedAsync(live, mark, cancellationToken),
            StandbyStep.RequestPromotion request => membership.ChangeStandbyAsync(live, ToChange(request), cancellationToken),
            _ => AnnotationPatch.SetAsync(kubernetes, live, Labels.Promote, null, cancellationToken),
        };
        await execution.ConfigureAwait(false);
    }

    private static StandbyChange ToChange(StandbyStep.RequestPromotion step)
    {
        var (action, cluster, number) = step.Request;
        if (action == PromotionAction.Force)
            return new() { ClusterId = cluster.Value, ForceAtRevision = number };

        var change = action switch
        {
            PromotionAction.Confirm => new PhaseChange { Phase = Phase.Confirmed },
            PromotionAction.Cancel => new() { Phase = Phase.Following, Reason = "a user has canceled it" },
            _ => new()
            {
                Phase = Phase.Requested,
                TimeoutMs = (long)step.Timeout.TotalMilliseconds,
                AcceptsOldPasswords = action == PromotionAction.BeginWithOldPasswords,
            },
        };
        change.Attempt = (uint)number;
        return new() { ClusterId = cluster.Value, Phase = change };
    }
}
