// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.Etcd;

namespace Raft.Node.Membership;

/// <summary>This member's view of the cluster membership.</summary>
internal sealed class MembershipView(NodeOptions options, NodePorts ports)
{
    private readonly MemberId _self = options.Consensus.Id;

    /// <summary>The members as of the applied index. On a joining member, it is empty until the first snapshot arrives.</summary>
    public MemberDirectory Directory { get; } = new();

    /// <summary>The members in the directory or, while it is empty, the members that the cluster listed when this member joined.</summary>
    public IReadOnlyList<Member> Members => Directory.List is { Count: > 0 } members ? members : options.JoinedMembers;

    /// <summary>Whether this member has applied its own removal.</summary>
    public bool IsSelfRemoved => IsRemoved(_self);

    public bool IsSelfLearner => Directory.List.Count > 0
        ? Directory.Members.TryGetValue(_self.Value, out var self) && self.IsLearner
        : options.JoinedMembers.Any(member => member.IsLearner && member.ID == _self.Value);

    /// <summary>Whether a member was removed from the cluster. IDs are never reused.</summary>
    public bool IsRemoved(MemberId member) => Directory.Removed.Contains(member.Value);

    /// <summary>Updates the peer connections after a membership change, and reports this member's own removal.</summary>
    public void HandleChange()
    {
        ports.Peers.Update(Directory.PeerUrls);
        if (IsSelfRemoved)
            ports.Removed();
    }
}
