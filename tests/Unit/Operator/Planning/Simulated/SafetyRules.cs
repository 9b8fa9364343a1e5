// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>Verifies each planned step against the actual state of the cluster, which the planner observes only partially.</summary>
internal sealed class SafetyRules(OperatorSimulation simulation)
{
    private HashSet<int> _runningVoters = [];
    private HashSet<MemberId> _intactVoters = [];
    private int _quorumSize;
    private bool _hasLearner;
    private bool _hasForeignObject;

    /// <summary>Captures the state at observation time, so that later faults are not blamed on the planned step.</summary>
    public void Capture()
    {
        var raft = simulation.Raft;
        _runningVoters = [.. raft.Voters.Where(raft.IsRunning).Select(member => member.Ordinal)];
        _intactVoters = [.. raft.Voters.Where(IsIntact).Select(member => member.Id)];
        _quorumSize = raft.QuorumSize;
        _hasLearner = raft.Members.Any(member => member.IsLearner);
        _hasForeignObject = simulation.Kubernetes.Objects.Exists(existing => existing.Metadata.OwnerReferences is null);
    }

    /// <summary>Whether a member's data is intact and accessible. Exit code 70 counts as damage only if all other members run.</summary>
    private bool IsIntact(GroupMember member) =>
        !simulation.Raft.Corrupt.Contains(member.Id)
        && simulation.Kubernetes.Claims.TryGetValue(member.Ordinal, out var claim) && claim.Disk.Member == member.Id && claim.Disk.ExitCode != 74
        && claim.Disk is { Variant: 0, Ailment: not Consensus.Ailment.DamagedStore }
        && (claim.Disk.ExitCode != 70 || simulation.Raft.Voters.Any(other => other != member && !simulation.Raft.IsRunning(other)))
        && claim.Verification?.EndsWith(nameof(CanaryVerdict.Outvoted), StringComparison.Ordinal) != true
        && !(simulation.Kubernetes.Pods.TryGetValue(member.Ordinal, out var pod) && pod.NodeLost);

    private bool IsHeldByPod(GroupMember member) => simulation.Kubernetes.Pods.GetValueOrDefault(member.Ordinal)
        is { DeletionTimestamp: null, Claim: { Terminating: true } claim } && claim.Disk.Member == member.Id;

    public void Verify(Plan plan)
    {
        var violation = plan.Step switch
        {
            { Changes: true } when _hasForeignObject => "changes a cluster despite a name conflict",
            Step.DeletePod pod => DeletePod(pod),
            Step.RemoveMember remove => RemoveMember(remove),
            Step.AddLearner when _hasLearner => "adds a second learner",
            Step.PromoteLearner promote => PromoteLearner(promote),
            Step.MoveLeader when _hasLearner => "transfers leadership during a membership change",
            Step.DeleteVolumeClaim claim => DeleteClaim(claim),
            Step.Hibernate when simulation.Raft.Voters.Any(IsHeldByPod) => "stops a pod whose volume is then deleted",
            Step.ScaleStatefulSet scale => ScaleStatefulSet(scale),
            Step.InitializeMember { FormNewCluster: true } when simulation.Cluster.Status.Bootstrapped == true =>
                "creates a second cluster",
            _ => null,
        };
        Assert.True(violation is null, $"{plan.Rule} {violation}: {plan.Step}");
    }

    private string? DeletePod(Step.DeletePod step)
    {
        var ordinal = simulation.Names.PodOrdinal(step.Name)!.Value;
        if (simulation.Kubernetes.Pods.GetValueOrDefault(ordinal)?.Uid != step.Uid)
            return null;
        if (simulation.Kubernetes.Pods[ordinal].IsRestoringFiles)
            return "deletes a pod that waits for its files";
        if (simulation.Raft.Voters.Any(voter => voter.Ordinal == ordinal && IsHeldByPod(voter))
            && _runningVoters.Count(other => other != ordinal) < _quorumSize)
            return "deletes data that the quorum needs";

        // As the manual says, members with expired certificates restart all at once, and so do the pods of a restored namespace.
        if (simulation.Cluster.Status.Secrets?.ReplacesExpired == true || simulation.Kubernetes.Pods[ordinal].ClusterUid == "earlier")
            return null;
        if (!_runningVoters.Contains(ordinal))
            return null;
        // Without a quorum, the member cannot serve requests anyway.
        if (_runningVoters.Count < _quorumSize)
            return null;
        var voters = simulation.Raft.Voters.Count();
        if (_hasLearner)
            return "restarts a running member during a membership change";
        if (voters > 2 && _runningVoters.Count - 1 < _quorumSize)
            return "causes quorum loss";
        return voters > 1 && simulation.Raft.Members.First(member => member.Ordinal == ordinal).Id == simulation.Raft.LeaderId
            ? "restarts the leader"
            : null;
    }

    private string? RemoveMember(Step.RemoveMember step)
    {
        if (simulation.Raft.Voters.FirstOrDefault(member => member.Id == step.MemberId) is not { } voter)
            return null;
        if (_hasLearner)
            return "removes a voter during the addition of a learner";
        var isRequested = simulation.Kubernetes.Pods.GetValueOrDefault(voter.Ordinal)?.ReplacementRequested == true;
        if (_intactVoters.Contains(voter.Id) && voter.Ordinal < simulation.Cluster.Spec.Replicas && !isRequested)
        {
            var (claim, desired) = (simulation.Kubernetes.Claims[voter.Ordinal], simulation.Desired.Claims);
            if (!claim.Terminating && claim.GivenClass == desired.Class && claim.GivenBytes <= desired.Bytes)
                return "removes a voter with intact data";
            var isInPlace = simulation.Cluster.Metadata.Annotations?.ContainsKey(Labels.ApproveMove) == true && _runningVoters.Count >= 3
                && desired.Class != "missing";
            if (_runningVoters.Count(ordinal => isInPlace || ordinal != voter.Ordinal) < simulation.Cluster.Spec.Replicas)
                return "moves a member without a complete set of other voters";
        }

        if (voter.Id == simulation.Raft.LeaderId)
            return "removes the leader";
        if (simulation.Raft.LeaderDisk?.Ailment == Consensus.Ailment.DamagedStore)
            return "removes a voter while the leader is damaged";
        var remaining = _runningVoters.Count(ordinal => ordinal != voter.Ordinal);
        return remaining < Quorum.Size(simulation.Raft.Voters.Count() - 1) ? "leaves the remaining voters without a quorum" : null;
    }

    private string? PromoteLearner(Step.PromoteLearner step)
    {
        var learner = simulation.Raft.Members.First(member => member.Id == step.MemberId);
        if (!simulation.Raft.IsRunning(learner))
            return "promotes a learner that is not running";
        var applied = simulation.Kubernetes.Pods[learner.Ordinal].Claim!.Disk.Applied;
        return applied + MemberSlot.LagMax + 1000 < simulation.Raft.Committed ? "promotes a learner that has not caught up" : null;
    }

    private string? DeleteClaim(Step.DeleteVolumeClaim step)
    {
        var claim = simulation.Kubernetes.Claims.Values.FirstOrDefault(claim => claim.Uid == step.Uid);
        return claim?.Disk.Member is { } id && simulation.Raft.Members.Any(member => member.Id == id)
            ? "deletes the data of a member"
            : null;
    }

    private string? ScaleStatefulSet(Step.ScaleStatefulSet step) =>
        step.Replicas < simulation.Kubernetes.Replicas && simulation.Raft.Members.Any(member => member.Ordinal >= step.Replicas)
            ? "deletes the pod of a member"
            : null;
}
