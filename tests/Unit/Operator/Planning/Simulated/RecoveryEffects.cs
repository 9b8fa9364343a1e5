// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>Executes restore and recovery steps, and verifies each of them against the approval and the actual disks.</summary>
internal sealed class RecoveryEffects(OperatorSimulation simulation)
{
    private readonly HashSet<string> _usedApprovals = [];

    /// <summary>The approval with which the current recovery started.</summary>
    private string? _approval;

    private RaftClusterStatus Status => simulation.Cluster.Status;

    public void Execute(Step step, bool isInterrupted)
    {
        if (step is RecoveryStep.FenceVolume or RecoveryStep.FencePod or RecoveryStep.ForceNewCluster)
            Assert.True(_approval is not null, $"no recovery is approved: {step}");
        switch (step)
        {
            case RecoveryStep.RecordRecovery record when !isInterrupted:
                Record(record);
                break;
            case RecoveryStep.RemoveApproval when !isInterrupted:
                simulation.Cluster.Metadata.Annotations.Remove(Labels.ApproveRecovery);
                break;
            case RecoveryStep.FenceVolume fence when FindClaim(fence.ClaimUid) is { } claim:
                Assert.DoesNotContain($"/{simulation.Names.Pod(claim.Ordinal)}/", _approval, StringComparison.Ordinal);
                Status.FencedVolumes = [.. (Status.FencedVolumes ?? []).Union([new FencedVolume { Name = $"pv-{claim.Uid}", ClaimUid = claim.Uid }])];
                claim.Retained = true;
                claim.Terminating |= !isInterrupted;
                break;
            case RecoveryStep.FencePod fence when simulation.Kubernetes.Pods.Values.FirstOrDefault(p => p.Uid == fence.PodUid) is { } pod:
                Assert.True(!fence.Force || pod.NodeLost, "force-deletes a pod on a working node");
                simulation.Kubernetes.Delete(pod, fence.Force);
                break;
            case RecoveryStep.ForceNewCluster force when FindClaim(force.ClaimUid) is { } claim:
                if (Force(claim) && !isInterrupted)
                    (claim.ClusterId, claim.MemberId) = (claim.Disk.Cluster, claim.Disk.Member);
                break;
            case RecoveryStep.ReleaseVolume release:
                Assert.Equal(RecoveryStates.Done, Status.Recovery?.State);
                Status.FencedVolumes = [.. Status.FencedVolumes!.Except([release.Volume])];
                break;
            case BootstrapStep.StartRestore start when FindClaim(start.ClaimUid) is { } claim:
                Assert.True(Status.Bootstrapped != true || _approval is not null, "restores an existing cluster without an approval");
                (claim.ClusterId, claim.MemberId) = (start.ClusterId, start.MemberId);
                if (!isInterrupted)
                    simulation.Agent.Start(start.Job);
                break;
            case BootstrapStep.CheckSource check when !isInterrupted:
                simulation.Agent.Check(check.Job);
                break;
            case BootstrapStep.DeleteRestoreJob job when !isInterrupted:
                simulation.Agent.Delete(job.Uid);
                break;
            case BootstrapStep.ReplaceRestoreJob check when !isInterrupted:
                simulation.Agent.Delete(check.Uid);
                simulation.Agent.Check(check.Job);
                break;
            case BootstrapStep.CompleteRestore job when !isInterrupted:
                simulation.Agent.Delete(job.Uid);
                break;
        }
    }

    private void Record(RecoveryStep.RecordRecovery step)
    {
        if (step.InPlace is { } restore)
        {
            _approval = simulation.InPlace.BeginFencing(restore, step.Next);
        }
        else if (step.Next.State == RecoveryStates.Fencing)
        {
            _approval = simulation.Cluster.GetAnnotation(Labels.ApproveRecovery);
            Assert.True(_approval == step.Next.Proposal, "a recovery starts without a matching approval");
            Assert.DoesNotContain(_approval!, _usedApprovals);
        }

        if (step.Next.State == RecoveryStates.Rebuilding)
            _usedApprovals.Add(_approval!);
        if (step.Next.State is not (RecoveryStates.Fencing or RecoveryStates.Reforming))
            _approval = null;
        if (step.Identity is { } identity)
        {
            Status.FormerClusterIds = [.. (Status.FormerClusterIds ?? []).Append(Status.ClusterId!).Except([$"{identity.ClusterId}"])];
            (Status.ClusterId, Status.FirstMemberId) = (identity.ClusterId.ToString(), identity.MemberId.ToString());
        }

        Status.Recovery = step.Next;
    }

    /// <summary>Checks the same preconditions as a real member. Returns whether the request succeeds.</summary>
    private bool Force(Claim claim)
    {
        var (disk, expected) = (claim.Disk, Status.Recovery!.Survivor!);
        if (simulation.Kubernetes.Pods.GetValueOrDefault(claim.Ordinal) is not { Running: true } pod)
            return false;
        if (disk.Cluster.ToString() == Status.ClusterId)
            return true;
        if (simulation.Raft.LeaderId is not null || disk.Member.ToString() != expected.MemberId
            || ((long)disk.LastLogTerm, (long)disk.LastLogIndex) != (expected.LastLogTerm, expected.LastLogIndex))
            return false;

        Assert.Equal(_approval, $"{disk.Cluster}/{simulation.Names.Pod(claim.Ordinal)}/{disk.LastLogTerm}/{disk.LastLogIndex}");
        simulation.Raft.Form(pod, ClusterId.Parse(Status.ClusterId)!.Value, MemberId.Parse(Status.FirstMemberId)!.Value, disk.Writes);
        return true;
    }

    private Claim? FindClaim(string uid) => simulation.Kubernetes.Claims.Values.FirstOrDefault(claim => claim.Uid == uid);
}
