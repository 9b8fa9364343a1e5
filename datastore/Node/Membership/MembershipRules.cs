// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Node.Membership;

/// <summary>
/// Decides whether the leader accepts a membership change. The rules match etcd's <c>--strict-reconfig-check</c>, which is enabled by
/// default.
/// </summary>
internal sealed class MembershipRules(NodeOptions options, MemberDirectory directory)
{
    /// <summary>The percentage of the leader's log that a learner must have replicated before it can be promoted.</summary>
    private const ulong ReadyPercent = 90;

    /// <summary>The decision on a membership change request. Exactly one property is non-null.</summary>
    /// <param name="Change">The configuration change to propose.</param>
    /// <param name="Command">The command to propose if only a member's peer URLs change.</param>
    /// <param name="Error">The reason for a rejection.</param>
    internal readonly record struct Decision(ConfigurationChange? Change, Command? Command, NodeError? Error)
    {
        public static implicit operator Decision(NodeError error) => new(null, null, error);

        public static implicit operator Decision(ConfigurationChange change) => new(change, null, null);
    }

    public Decision Decide(ForwardRequest request, ConsensusStatus status) => request.RequestCase switch
    {
        ForwardRequest.RequestOneofCase.MemberAdd => Add(request.MemberAdd, status),
        ForwardRequest.RequestOneofCase.MemberRemove => Remove(request.MemberRemove, status),
        ForwardRequest.RequestOneofCase.MemberPromote => Promote(request.MemberPromote, status),
        ForwardRequest.RequestOneofCase.MemberUpdate => Update(request.MemberUpdate),
        _ => throw new InvariantViolationException($"{request.RequestCase} is not a membership change"),
    };

    private Decision Add(MemberAddRequest request, ConsensusStatus status)
    {
        if (IsUsed(request.PeerURLs, exceptBy: 0))
            return NodeError.PeerUrlExists;
        if (request.IsLearner && status.Configuration.Learners.Count >= options.LearnersMax)
            return NodeError.TooManyLearners;

        // A new voter counts towards the quorum before it has started, so the existing voters must form a quorum without it. A
        // single-member cluster is the exception, because it could not grow otherwise.
        var voters = status.Configuration.Voters;
        var isOnlyMember = voters.Count == 1 && IsStarted(voters.Min);
        if (!request.IsLearner && !isOnlyMember && CheckQuorum(voters, voters.Count + 1, status) is { } error)
            return error;

        var member = new Member { ID = NewId(), IsLearner = request.IsLearner };
        member.PeerURLs.AddRange(request.PeerURLs);
        return Change(request.IsLearner ? ConfigurationChangeKind.AddLearner : ConfigurationChangeKind.AddVoter, member);
    }

    private Decision Remove(MemberRemoveRequest request, ConsensusStatus status)
    {
        if (!directory.Members.TryGetValue(request.ID, out var member))
            return NodeError.MemberNotFound;

        if (!member.IsLearner)
        {
            var remaining = status.Configuration.Voters.Remove(new MemberId(request.ID));
            if (remaining.Count == 0)
                return NodeError.NotEnoughStarted;
            if (CheckQuorum(remaining, remaining.Count, status) is { } error)
                return error;
        }

        return Change(ConfigurationChangeKind.RemoveMember, member);
    }

    private Decision Promote(MemberPromoteRequest request, ConsensusStatus status)
    {
        if (!directory.Members.TryGetValue(request.ID, out var member))
            return NodeError.MemberNotFound;
        if (!member.IsLearner)
            return NodeError.NotLearner;

        var isReady = status.Progress.TryGetValue(new MemberId(request.ID), out var progress)
            && progress.RecentlyActive
            && progress.Match.Value * 100 >= status.Last.Index.Value * ReadyPercent;
        if (!isReady)
            return NodeError.LearnerNotReady;

        var voters = status.Configuration.Voters;
        return IsQuorum(voters.Count(IsStarted) + 1, voters.Count + 1)
            ? Change(ConfigurationChangeKind.PromoteLearner, member)
            : NodeError.NotEnoughStarted;
    }

    private Decision Update(MemberUpdateRequest request) =>
        !directory.Members.ContainsKey(request.ID) ? NodeError.MemberNotFound
        : IsUsed(request.PeerURLs, exceptBy: request.ID) ? NodeError.PeerUrlExists
        : new Decision(null, new Command { MemberUpdate = request }, null);

    /// <summary>Returns an error unless the started and active voters would form a quorum after the change.</summary>
    /// <param name="voters">The existing voters that remain after the change.</param>
    /// <param name="count">The number of voters after the change.</param>
    private NodeError? CheckQuorum(IReadOnlyCollection<MemberId> voters, int count, ConsensusStatus status) =>
        !IsQuorum(voters.Count(IsStarted), count) ? NodeError.NotEnoughStarted
        : !IsQuorum(voters.Count(voter => IsActive(voter, status)), count) ? NodeError.Unhealthy
        : null;

    /// <summary>Whether another member already uses one of the URLs.</summary>
    private bool IsUsed(IReadOnlyCollection<string> peerUrls, ulong exceptBy) =>
        directory.Members.Values.Any(member => member.ID != exceptBy && member.PeerURLs.Intersect(peerUrls).Any());

    /// <summary>Returns an ID that is not used by any current or removed member.</summary>
    private ulong NewId()
    {
        ulong id;
        do
        {
            id = options.NewMemberId();
        }
        while (id == 0 || directory.Members.ContainsKey(id) || directory.Removed.Contains(id));
        return id;
    }

    /// <summary>Whether a member has ever started. A member has no name until it publishes one at its first start.</summary>
    private bool IsStarted(MemberId member) => directory.Members.TryGetValue(member.Value, out var known) && known.Name.Length > 0;

    private static bool IsActive(MemberId member, ConsensusStatus status) =>
        member == status.Id || (status.Progress.TryGetValue(member, out var progress) && progress.RecentlyActive);

    private static bool IsQuorum(int members, int voters) => members >= Quorum.Size(voters);

    private static Decision Change(ConfigurationChangeKind kind, Member member) =>
        new ConfigurationChange(kind, new MemberId(member.ID), new MemberChange { Member = member }.ToByteArray());
}
