// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Requests;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>A command or a membership change whose caller is waiting for the result.</summary>
internal sealed class PendingProposal(
    Action<PendingProposal> process, TaskCreationOptions completionOptions, PendingRequestLimiter limiter, long deadline, int bytes)
    : PendingResponse<CommandResult>(completionOptions, limiter, bytes, deadline)
{
    /// <summary>The encoded command, which becomes the data of the log entry.</summary>
    public ReadOnlyMemory<byte> Data { get; set; }

    /// <summary>The command, or null for a membership change. The leader applies this object instead of decoding the entry again.</summary>
    public Command? Command { get; init; }

    /// <summary>The cost of the command, or null if the leader has yet to measure it.</summary>
    public WriteCost? Cost { get; set; }

    public ICaller? Caller { get; init; }

    /// <summary>The membership change, or null for a command.</summary>
    public ForwardRequest? MembershipRequest { get; init; }

    /// <summary>If the command raises the cluster version, the members that have accepted the version.</summary>
    public IReadOnlyList<MemberId>? AcceptedBy { get; init; }

    /// <summary>Whether the cluster version that the command needs is about to be raised.</summary>
    public bool AwaitsVersion { get; init; }

    /// <summary>Whether a follower has forwarded the proposal to this member. Such a proposal is never forwarded again.</summary>
    public bool IsFromPeer { get; init; }

    /// <summary>Whether the proposal was forwarded to the leader, which may have appended it.</summary>
    public bool IsSentToLeader { get; set; }

    /// <summary>Identifies the latest attempt to forward the command.</summary>
    public CommandOrigin? Origin { get; set; }

    /// <summary>Whether the leader may still respond to the latest attempt. Set only if there is an <see cref="Origin"/>.</summary>
    public bool AwaitsLeader { get; set; }

    /// <summary>The result of applying a forwarded command on this member, which replaces a lost response.</summary>
    public CommandResult? LocalResult { get; private set; }

    /// <summary>The entry in this member's log, or <see cref="EntryId.Zero"/> if it has not been appended here.</summary>
    public EntryId Entry { get; set; }

    /// <summary>An older proposal whose entry had the same index in an earlier term; see <see cref="ProposalQueue"/>.</summary>
    public PendingProposal? OlderAtIndex { get; set; }

    /// <summary>The error to report if the proposal expires before it has been appended or forwarded.</summary>
    public NodeError HoldReason { get; set; } = NodeError.NoLeader;

    /// <summary>Whether the caller has left, and the proposal can still be dropped.</summary>
    public bool IsAbandoned => !MayTakeEffect && Caller is { HasLeft: true };

    private bool MayTakeEffect => IsSentToLeader || Entry != EntryId.Zero;

    /// <summary>Encodes the command on the caller's thread, which keeps this work out of the event loop.</summary>
    public override void OnAdmitted()
    {
        if (Data.IsEmpty && Command is not null)
        {
            var data = new byte[Bytes];
            Command.WriteTo(data);
            Data = data;
        }
    }

    public override void Process() => process(this);

    /// <summary>
    /// Takes the result of the applied command. A follower prefers the leader's response, which shows that the leader has applied the
    /// command too: it must know a new lease before the client renews it.
    /// </summary>
    public void HandleApplied(CommandResult result)
    {
        if (AwaitsLeader)
            LocalResult = result;
        else
            Complete(result);
    }

    public override void Reject(NodeError error) =>
        Reject(error == NodeError.Damaged && MayTakeEffect ? NodeError.DamagedDuringWrite : error, isDefiniteError: !MayTakeEffect);

    public override void Expire(Term term) => Reject(
        !MayTakeEffect ? HoldReason
        : IsSentToLeader || Entry.Term == term ? NodeError.Timeout
        : NodeError.LeaderFailed);

    public ForwardRequest ToForwardRequest() =>
        MembershipRequest?.Clone() ?? new ForwardRequest { Command = UnsafeByteOperations.UnsafeWrap(EncodeWithOrigin()) };

    /// <summary>The concatenation of two encoded messages is the encoding of their union.</summary>
    private ReadOnlyMemory<byte> EncodeWithOrigin() =>
        Origin is null ? Data : (byte[])[.. Data.Span, .. new Command { Origin = Origin }.ToByteArray()];
}
