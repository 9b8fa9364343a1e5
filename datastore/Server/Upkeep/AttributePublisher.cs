// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Server.Upkeep;

/// <summary>
/// Publishes this member's name and client URLs in the member list. Both are local settings that can change on any restart, so only the
/// member itself can report them.
/// </summary>
/// <param name="member">The name and the client URLs of this member.</param>
/// <param name="getMembers">Returns the current member list.</param>
/// <param name="propose">Proposes a command to the cluster.</param>
internal sealed class AttributePublisher(MemberAttributes member, Func<IReadOnlyList<Member>> getMembers, Func<Command, Task> propose)
{
    /// <summary>Whether the attributes differ from this member's entry in the member list.</summary>
    public bool IsPending => getMembers().FirstOrDefault(listed => listed.ID == member.MemberId) is { } listed
        && (listed.Name != member.Name || !listed.ClientURLs.SequenceEqual(member.ClientUrls));

    public Task PublishAsync() => IsPending ? propose(new Command { MemberAttributes = member.Clone() }) : Task.CompletedTask;
}
