// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Recovery;

/// <summary>A member of the last known configuration of a cluster without a quorum.</summary>
/// <param name="IsKnownVoter">False for a learner, which may have been promoted just before the quorum was lost.</param>
/// <param name="Loss">The evidence that its data is lost, or null if it may return.</param>
internal sealed record AssessedMember(string Name, MemberSlot? Slot, bool IsKnownVoter, string? Loss)
{
    public MemberReport? Report => Slot?.Identity?.Status;

    /// <summary>Why the data on its volume cannot be used as it is, or null.</summary>
    public string? Damage => Loss is not null ? (Loss == LossEvidence.Damage ? Loss : null)
        : Slot?.HasDamagedStore == true ? Slot.Ailment!.Description
        : Report?.CorruptMembers.Contains(Slot!.Identity!.MemberId) == true ? "the corruption check found different data"
        : null;
}

/// <summary>Determines whether quorum can be restored. If it cannot, selects the best data from which to recover the cluster.</summary>
internal sealed class QuorumAssessment(ClusterView view)
{
    private readonly List<AssessedMember> _members = Assess(view);

    public IEnumerable<AssessedMember> Lost => _members.Where(member => member.Loss is not null);

    /// <summary>The members that do not respond, but may still have their data.</summary>
    public IEnumerable<AssessedMember> Unreachable => Remaining.Where(member => member.Report is null);

    public IEnumerable<AssessedMember> Voters =>
        _members.Exists(member => member.IsKnownVoter) ? _members.Where(member => member.IsKnownVoter) : _members;

    /// <summary>Whether the quorum loss is permanent, because too few members remain to form a quorum.</summary>
    public bool IsPermanent
    {
        get
        {
            if (view.MembersKnown || Remaining.Any(member => member.Report is { Leader: not null, IsLearner: false }))
                return false;
            // It is unknown whether a learner was promoted. If all remaining members respond and still have no leader, the configuration
            // that lacks a quorum must be the one in effect.
            var withLearner = LacksQuorum(_members);
            var withoutLearner = LacksQuorum(_members.FindAll(member => member.IsKnownVoter));
            return Unreachable.Any() ? withLearner && withoutLearner : withLearner || withoutLearner;
        }
    }

    private IEnumerable<AssessedMember> Remaining => _members.Where(member => member.Loss is null);

    /// <summary>Whether the quorum has been missing for at least <c>spec.recovery.proposeAfterSeconds</c>.</summary>
    public static bool IsDue(RaftCluster cluster, DateTimeOffset now) =>
        now.UtcDateTime - cluster.Status?.QuorumMissingSince >= TimeSpan.FromSeconds(cluster.Spec.Recovery.ProposeAfterSeconds)
        || (DateTimeOffset.TryParse(cluster.GetAnnotation(Labels.ProposeRecovery), CultureInfo.InvariantCulture, out var outage)
            && (outage.UtcDateTime - cluster.Status?.QuorumMissingSince)?.Duration() < TimeSpan.FromSeconds(1));

    /// <summary>Returns the recovery that the current evidence justifies, or null if there is none.</summary>
    public RecoveryStatus? Propose()
    {
        if (!IsPermanent || FindOldSurvivor() is not null)
            return null;
        if (FindSurvivor() is { } best)
        {
            var survivor = Describe(best.Slot!)!;
            return new RecoveryStatus
            {
                State = RecoveryStates.Proposed,
                Proposal = string.Create(
                    CultureInfo.InvariantCulture, $"{survivor.ClusterId}/{survivor.Name}/{survivor.LastLogTerm}/{survivor.LastLogIndex}"),
                Survivor = survivor,
            };
        }

        return Unreachable.Any() ? null : RestoreProposal.Create(view);
    }

    /// <summary>Explains why the release of the best survivor rules out a recovery, or returns null.</summary>
    public string? FindOldSurvivor() => FindSurvivor() is { } survivor ? DescribeOldRelease(survivor.Slot!) : null;

    /// <summary>Such a member would ignore the jump, and use revisions twice. Returns null for any other.</summary>
    public static string? DescribeOldRelease(MemberSlot survivor) => survivor.Identity is { Status.IsTooOld: true } identity
        ? $"{survivor.Name} runs release {identity.SoftwareVersion}, which cannot make the revision jump; recover the cluster with "
            + "operator 0.9.0"
        : null;

    /// <summary>Returns the identity and the last log entry of a member, or null if it has not reported them.</summary>
    public static RecoverySurvivor? Describe(MemberSlot slot) => slot.Identity is not { Status: { } report } identity ? null : new()
    {
        Name = slot.Name,
        ClusterId = identity.ClusterId.ToString(),
        MemberId = identity.MemberId.ToString(),
        LastLogTerm = (long)report.LastLogTerm,
        LastLogIndex = (long)report.LastLogIndex,
    };

    /// <summary>The most up-to-date log has the highest last term; the last index only breaks ties (Raft paper, §5.4.1).</summary>
    private AssessedMember? FindSurvivor() =>
        Remaining.Where(HasUsableData).MaxBy(member => (member.Report!.LastLogTerm, member.Report.LastLogIndex));

    /// <summary>Excludes a learner, which may have received only a small part of the data, and a corrupt or damaged member.</summary>
    private static bool HasUsableData(AssessedMember member) =>
        member is { Damage: null, Report: { LastLogIndex: > 0 } report } && (member.IsKnownVoter || !report.IsLearner);

    private static bool LacksQuorum(List<AssessedMember> voters) =>
        voters.Count > 0 && voters.Count(voter => voter.Loss is null) < Quorum.Size(voters.Count);

    private static List<AssessedMember> Assess(ClusterView view)
    {
        List<AssessedMember> recorded =
        [
            .. from member in view.Status.Members ?? []
               where member.Id is not null
               let slot = view.FindSlot(member.Ordinal)
               select new AssessedMember(
                   member.Name, slot, member.Learner != true, LossEvidence.Find(view, slot, view.ClusterId, MemberId.Parse(member.Id))),
        ];
        // A RaftCluster that was created on retained volumes may never have had a quorum. Any slot may then belong to a voter.
        return recorded.Count > 0
            ? recorded
            : [.. view.Slots.Select(slot => new AssessedMember(
                slot.Name, slot, IsKnownVoter: false, LossEvidence.Find(view, slot, view.ClusterId, member: null)))];
    }
}
