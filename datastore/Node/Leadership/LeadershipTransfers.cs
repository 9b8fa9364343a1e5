// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Inputs;

namespace Raft.Node.Leadership;

/// <summary>
/// Transfers leadership to another voter (Raft thesis, §3.10): on request, before this member shuts down, or before it is removed. The
/// consensus core performs the transfer; this class selects the target and waits for the result.
/// </summary>
/// <param name="handOver">Passes this member's unreplicated state to its successor, once that is the leader.</param>
internal sealed class LeadershipTransfers(
    NodeOptions options, ConsensusModule consensus, TickClock clock, Inbox inbox, Func<MemberId, Task> handOver)
{
    /// <summary>Maximum number of transfer targets that a leader tries before it shuts down.</summary>
    private const int TargetsMax = 2;

    private readonly List<Transfer> _transfers = [];

    /// <summary>The requested transfers that have not started, because their target has not caught up.</summary>
    private readonly List<(Transfer Transfer, LogIndex Commit)> _waiting = [];

    /// <summary>The last term in which this member started a transfer before its removal.</summary>
    private Term _removalTerm;

    /// <summary>Transfers leadership. Completes when the target is the leader.</summary>
    /// <remarks>
    /// The leader accepts no writes during a transfer. The transfer therefore starts only after the target has stored all entries that were
    /// committed before the request. Otherwise, an unreachable or lagging target would block writes for an election timeout.
    /// </remarks>
    public Task TransferAsync(MemberId target) => inbox.CallAsync<bool>(call =>
    {
        var transfer = new Transfer(target, clock.Now + options.Consensus.ElectionTicks, error =>
        {
            if (error is null)
                call.Complete(true);
            else
                call.Reject(error, isDefiniteError: error != NodeError.Timeout);
        });
        var commit = consensus.Status.Commit;
        if (!TryStart(transfer, commit))
            _waiting.Add((transfer, commit));
    });

    /// <summary>Transfers leadership if this member is the leader. Requests are accepted, and forwarded to the next leader.</summary>
    public Task ResignAsync() => inbox.CallAsync<bool>(call => TryTransferLeadership([], () => call.Complete(true)));

    /// <summary>Starts a transfer, so that the next leader removes this member. Tries only once per term.</summary>
    /// <remarks>
    /// A leader can remove itself (Raft thesis, §4.2.2), and does so if the transfer fails. However, peers reject the messages of a removed
    /// member, including its TimeoutNow message, so the cluster would then accept no writes for an election timeout.
    /// </remarks>
    public void TransferBeforeRemoval()
    {
        var term = consensus.Status.Term;
        if (!options.TransfersLeadershipBeforeRemoval || term == _removalTerm || SelectTransferTarget(tried: []) is not { } target)
            return;
        _removalTerm = term;
        Start(target, static _ => { });
    }

    /// <summary>
    /// Starts the transfers whose target has caught up. Completes those whose target is now the leader, and those that have timed out.
    /// </summary>
    public void Advance()
    {
        for (var i = _waiting.Count - 1; i >= 0; i--)
        {
            if (TryStart(_waiting[i].Transfer, _waiting[i].Commit))
                _waiting.RemoveAt(i);
        }

        for (var i = _transfers.Count - 1; i >= 0; i--)
        {
            var transfer = _transfers[i];
            if (transfer.Handover is null && consensus.Leader == transfer.Target)
            {
                // The member may shut down as soon as the transfer is complete, so that waits for the handover.
                transfer.Handover = handOver(transfer.Target);
                inbox.PostWhenCompleted(transfer.Handover, static _ => { });
            }

            if (transfer.Handover?.IsCompleted == true || clock.Now >= transfer.Deadline)
            {
                _transfers.RemoveAt(i);
                transfer.Done(transfer.Handover is null ? NodeError.Timeout : null);
            }
        }
    }

    /// <summary>Starts or rejects a requested transfer. Returns false if it has to wait for its target.</summary>
    private bool TryStart(Transfer transfer, LogIndex commit)
    {
        var status = consensus.Status;
        var isLagging = transfer.Target != status.Id
            && status.Configuration.Voters.Contains(transfer.Target)
            && status.Progress.TryGetValue(transfer.Target, out var progress)
            && (!progress.RecentlyActive || progress.Match < commit);
        if (!isLagging)
            Start(transfer.Target, transfer.Done);
        else if (clock.Now >= transfer.Deadline)
            transfer.Done(NodeError.Timeout);
        else
            return false;
        return true;
    }

    private void TryTransferLeadership(List<MemberId> tried, Action done)
    {
        if (tried.Count >= TargetsMax || SelectTransferTarget(tried) is not { } target)
        {
            done();
            return;
        }

        Start(target, error =>
        {
            if (error is null)
            {
                done();
                return;
            }

            tried.Add(target);
            TryTransferLeadership(tried, done);
        });
    }

    /// <summary>
    /// Returns the active voter with the most complete log, or null if there is none or this member is not the leader. A sick voter is
    /// the last choice.
    /// </summary>
    private MemberId? SelectTransferTarget(List<MemberId> tried)
    {
        var status = consensus.Status;
        return status.Progress // empty unless this member is the leader
            .Where(member => member.Key != status.Id
                && member.Value.RecentlyActive
                && status.Configuration.Voters.Contains(member.Key)
                && !tried.Contains(member.Key))
            .OrderBy(member => member.Value.Ailment != Ailment.None)
            .ThenByDescending(member => member.Value.Match)
            .ThenBy(member => member.Key)
            .Select(member => (MemberId?)member.Key)
            .FirstOrDefault();
    }

    /// <param name="done">Called with the error, or null on success.</param>
    private void Start(MemberId target, Action<NodeError?> done)
    {
        switch (consensus.TransferLeadership(target))
        {
            case TransferResult.Started:
                // Allow two election timeouts: one for the transfer, after which the consensus core gives up, and one for the election.
                _transfers.Add(new Transfer(target, clock.Now + (2 * options.Consensus.ElectionTicks), done));
                break;
            case TransferResult.AlreadyLeader:
                done(null);
                break;
            case TransferResult.NotLeader:
                done(NodeError.NotLeader);
                break;
            default:
                done(NodeError.BadTransferee);
                break;
        }
    }

    private sealed record Transfer(MemberId Target, long Deadline, Action<NodeError?> Done)
    {
        /// <summary>Null until the target is the leader.</summary>
        public Task? Handover { get; set; }
    }
}
