// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using Raft.Consensus;
using Raft.World;

namespace Raft.Simulation.Exhaustive;

/// <summary>Something that can happen to one member. Equal inputs are one object.</summary>
/// <param name="text">A verb of the lab and its argument, without the member.</param>
internal sealed class MemberInput(int id, string text, Message? message, FollowerRead? read)
{
    public int Id => id;

    public string Verb { get; } = text.Split(' ')[0];

    public string Text => text;

    public Message? Message => message;

    private string Argument => text.Split(' ')[1];

    private MemberId Subject => new(ulong.Parse(Argument, CultureInfo.InvariantCulture));

    /// <param name="detail">
    /// For a read, the index that its client has seen. For a message, 1 if the receiver first gives up on its leader.
    /// </param>
    public void PassTo(ClusterMember member, int detail)
    {
        switch (Verb)
        {
            case "now" when detail == 1: member.SuspectLeader(); member.Receive(message!); break;
            case "now": member.Receive(message!); break;
            case "sent": member.Do(core => core.SnapshotSent(Subject, delivered: true)); break;
            case "sync": member.Sync(); break;
            case "apply": member.CompleteApplying(); break;
            case "timeout": member.Do(static core => core.Campaign()); break;
            case "beat": member.Beat(); break;
            case "power": member.Stop(losesPower: true); member.Start(); break;
            case "tear": member.Tear(); member.Start(); break;
            case "compact": member.Compact(); break;
            case "get": member.Read(request: 1, new LogIndex((ulong)detail)); break;
            case "ask": member.Ask(new LogIndex((ulong)detail)); break;
            case "answer": member.Answer(FollowerRead.FirstNumber, read!, new LogIndex((ulong)detail)); break;
            case "lead": member.Do(core => core.TransferLeadership(Subject)); break;
            case "put": member.Do(core => core.Propose(Encoding.UTF8.GetBytes(Argument))); break;
            case "promote": member.Do(core => core.ProposeChange(new(ConfigurationChangeKind.PromoteLearner, Subject, default))); break;
            case "remove": member.Do(core => core.ProposeChange(new(ConfigurationChangeKind.RemoveMember, Subject, default))); break;
            default: throw new FormatException($"unknown event '{text}'");
        }
    }
}
