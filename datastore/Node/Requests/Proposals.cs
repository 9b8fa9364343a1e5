// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Consensus;
using Raft.KeyValue;
using Raft.KeyValue.Requests;
using Raft.Node.Inputs;
using Raft.Node.Membership;
using Raft.Node.Ports;
using Raft.Protocol.V1;

namespace Raft.Node.Requests;

/// <summary>
/// Routes commands and membership changes into the log. The caller's thread encodes a proposal and posts it to the event loop. A leader
/// then appends the proposal, whereas a follower forwards it. Without a leader, the proposal is held until one is elected.
/// </summary>
internal sealed class Proposals
{
    private readonly NodeOptions _options;
    private readonly ConsensusModule _consensus;
    private readonly NodePorts _ports;
    private readonly SpaceGate _space;
    private readonly Inbox _inbox;
    private readonly RequestIntake _intake;
    private readonly MembershipRules _membershipRules;
    private readonly ProposalQueue _queue;
    private readonly ForwardedProposals _forwarded;
    private readonly Action _transferBeforeRemoval;
    private readonly Func<uint> _getVersion;
    private readonly Action<PendingProposal> _process;

    public Proposals(
        NodeOptions options, ConsensusModule consensus, NodePorts ports, Inbox inbox, RequestIntake intake, MemberDirectory directory,
        ProposalQueue queue, SpaceGate space, Action transferBeforeRemoval, Func<uint> getVersion)
    {
        (_options, _consensus, _inbox, _intake, _queue) = (options, consensus, inbox, intake, queue);
        (_ports, _space, _transferBeforeRemoval, _getVersion) = (ports, space, transferBeforeRemoval, getVersion);
        _membershipRules = new MembershipRules(options, directory);
        _forwarded = new ForwardedProposals(options.Consensus, ports.Forwarder, inbox, queue);
        _process = Process; // cached to avoid a delegate allocation per proposal
    }

    public Task<CommandResult> ProposeAsync(Command command, WriteCost? cost, ICaller? caller, bool awaitsVersion = false)
    {
        if (command.TimeUnixMs == 0 && _options.UnixTimeMs is { } time)
            command.TimeUnixMs = time();
        var proposal = new PendingProposal(
            _process, _options.CompletionOptions, _intake.Limiter, _intake.NextDeadline, command.CalculateSize())
        {
            Command = command,
            Cost = cost ?? WriteCost.Estimate(command),
            Caller = caller,
            AwaitsVersion = awaitsVersion,
        };
        return _intake.Submit(proposal).Response;
    }

    /// <summary>Proposes a membership change. The leader checks it against the <see cref="MembershipRules"/>.</summary>
    public Task<CommandResult> ProposeChangeAsync(ForwardRequest request)
    {
        var proposal = new PendingProposal(_process, _options.CompletionOptions, _intake.Limiter, _intake.NextDeadline, bytes: 0)
        {
            MembershipRequest = request,
        };
        return _intake.Submit(proposal).Response;
    }

    /// <summary>Proposes a higher cluster version. Fails unless this member leads and no further member has joined.</summary>
    public Task<CommandResult> ProposeVersionAsync(uint version, IReadOnlyList<MemberId> acceptedBy)
    {
        var command = new Command { RaiseClusterVersion = new() { Version = version } };
        var proposal = new PendingProposal(
            _process, _options.CompletionOptions, _intake.Limiter, _intake.NextDeadline, command.CalculateSize())
        {
            Command = command,
            Cost = WriteCost.Estimate(command),
            AcceptedBy = acceptedBy,
        };
        return _intake.Submit(proposal).Response;
    }

    /// <summary>Processes a proposal that a follower has forwarded to this member.</summary>
    public async Task<ForwardResponse> HandleForwardedAsync(ForwardRequest request)
    {
        var isCommand = request.RequestCase == ForwardRequest.RequestOneofCase.Command;
        var command = isCommand ? CommandReader.Read(request.Command.Memory) : null;
        if (request.RequestCase == ForwardRequest.RequestOneofCase.None || command is { OperationCase: Command.OperationOneofCase.None })
        {
            // The request comes from a member running a newer version. Keep it out of the log, because a member stops when it has to apply
            // an unknown command.
            throw new RequestRejectedException(NodeError.UnknownRequest, isDefiniteError: true);
        }

        // Run the continuation inline in the event loop. It only passes the response to the transport, which is cheaper than waking another
        // thread.
        var proposal = new PendingProposal(
            _process, TaskCreationOptions.None, _intake.Limiter, _intake.NextDeadline, isCommand ? request.Command.Length : 0)
        {
            Data = isCommand ? request.Command.Memory : default,
            IsFromPeer = true,
            Command = command,
            Cost = command is null || WriteCost.DependsOnStore(command) ? null : WriteCost.Estimate(command),
            MembershipRequest = isCommand ? null : request,
        };
        var result = await _intake.Submit(proposal).Response.ConfigureAwait(false);
        return result.Error is { } error
            ? throw new CommandRejectedException(error)
            : ForwardedResponse.Wrap(result.Response!, proposal.Entry.Index);
    }

    /// <summary>
    /// Retries the held proposals, for example after a leader change or a membership change. They pass through the inbox, which limits how
    /// many of them one iteration processes.
    /// </summary>
    public void RetryHeld()
    {
        foreach (var proposal in _queue.TakeHeld())
            _inbox.Post(proposal);
    }

    /// <summary>Completes the forwarded proposals that have been applied, and retries those that an earlier leader has lost.</summary>
    public void CompleteApplied(EntryId applied)
    {
        if (_forwarded.CompleteApplied(applied))
            RetryHeld();
    }

    private void Process(PendingProposal proposal)
    {
        if (proposal.IsCompleted)
            return; // expired while it was held

        // A proposal is in the list of deadlines once it has been accepted.
        var isRetry = proposal.List is not null;
        if (!isRetry && !_intake.TryAccept(proposal, proposal.Command))
            return;

        if (proposal.IsAbandoned) // it could otherwise overwrite what the client has written since
            proposal.Reject(NodeError.Abandoned, isDefiniteError: true);
        else if (proposal.Command?.Origin is { } origin && origin.Term != _consensus.Term.Value)
            proposal.Reject(NodeError.NotLeader, isDefiniteError: true);
        else if (proposal.AwaitsVersion && !IsUnderstoodByAll(proposal))
            _queue.Hold(proposal, NodeError.ClusterVersionTooLow);
        else if (!IsUnderstoodByAll(proposal)) // followers check too, because an older leader cannot recognize a new field
            proposal.Reject(NodeError.ClusterVersionTooLow, isDefiniteError: true);
        else if (_consensus.Role == Role.Leader)
            Append(proposal);
        else if (proposal.IsFromPeer || proposal.AcceptedBy is not null)
            proposal.Reject(NodeError.NotLeader, isDefiniteError: true);
        else if (_consensus.Leader != MemberId.None)
            _forwarded.Send(proposal, _consensus.Leader, _consensus.Term);
        else
            _queue.Hold(proposal, NodeError.NoLeader);
    }

    private bool IsUnderstoodByAll(PendingProposal proposal) => proposal.AcceptedBy is { } accepted
        ? _consensus.Status.Configuration.Members.All(accepted.Contains)
        : proposal.Command is null || _options.VersionRules.CanPropose(proposal.Command, _getVersion());

    private void Append(PendingProposal proposal)
    {
        if (proposal.MembershipRequest is null)
        {
            Append(proposal, proposal.Command!);
            return;
        }

        var decision = _membershipRules.Decide(proposal.MembershipRequest, _consensus.Status);

        // During the transfer, the consensus core rejects the change. The proposal is then retried at the next leader.
        if (decision.Change is { Kind: ConfigurationChangeKind.RemoveMember } removal && removal.Member == _options.Consensus.Id)
            _transferBeforeRemoval();

        if (decision.Error is { } error)
            proposal.Reject(error, isDefiniteError: true);
        else if (decision.Change is { } change)
            HandleResult(proposal, _consensus.ProposeChange(change));
        else
            HandleResult(proposal, _consensus.Propose(decision.Command!.ToByteArray()));
    }

    private void Append(PendingProposal proposal, Command command)
    {
        if (_space.Rejects(command))
        {
            proposal.Reject(NodeError.VolumesFull, isDefiniteError: true);
        }
        else if (proposal.Cost is not { } cost)
        {
            _ports.RunInBackground(() =>
            {
                var measured = _space.Measure(command);
                _inbox.Post(() => HandleMeasured(proposal, measured));
            });
        }
        else if (_space.Delays(command, cost))
        {
            _queue.Hold(proposal, NodeError.VolumesFull);
        }
        else
        {
            HandleResult(proposal, _consensus.Propose(proposal.Data));
            if (proposal.Entry != EntryId.Zero)
                _space.Count(cost);
        }
    }

    private void HandleMeasured(PendingProposal proposal, WriteCost? cost)
    {
        proposal.Cost = cost;
        if (cost is null)
            proposal.Reject(NodeError.VolumesFull, isDefiniteError: true);
        else
            Process(proposal);
    }

    private void HandleResult(PendingProposal proposal, ProposalResult result)
    {
        switch (result.Outcome)
        {
            case ProposalOutcome.Accepted:
                _queue.Add(proposal, result.Entry);
                break;
            case ProposalOutcome.TransferInProgress when !proposal.IsFromPeer:
                _queue.Hold(proposal, NodeError.NoLeader);
                break;
            case ProposalOutcome.TransferInProgress or ProposalOutcome.NotLeader:
                proposal.Reject(NodeError.NotLeader, isDefiniteError: true);
                break;
            case ProposalOutcome.Overloaded:
                proposal.Reject(NodeError.TooManyRequests, isDefiniteError: true);
                break;
            case ProposalOutcome.ChangeInProgress:
                _queue.Hold(proposal, NodeError.ChangeInProgress);
                break;
            default:
                proposal.Reject(NodeError.MemberNotFound, isDefiniteError: true);
                break;
        }
    }
}
