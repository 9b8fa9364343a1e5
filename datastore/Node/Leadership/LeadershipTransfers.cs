// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Inputs;
using Raft.Node.Requests;

namespace Raft.Node.Leadership;

/// <summary>
/// Transfers leadership to another voter (Raft thesis, §3.10), on request or before this member shuts down. The consensus core performs the
/// transfer; this class selects the target and waits for the result.
/// </summary>
internal sealed class LeadershipTransfers(
    NodeOptions options, ConsensusModule consensus, TickClock clock, Inbox inbox, RequestIntake intake)
{
    /// <summary>Maximum number of transfer targets that a leader tries before it shuts down.</summary>
    private const int TargetsMax = 2;

    private readonly List<Transfer> _transfers = [];

    /// <summary>Transfers leadership. Completes when the target is the leader.</summary>
    public Task TransferAsync(MemberId target) => inbox.CallAsync<bool>(call => Start(target, error =>
    {
        if (error is null)
            call.Complete(true);
        else
            call.Reject(error, isDefiniteError: error != NodeError.Timeout);
    }));

    /// <summary>
    /// Transfers leadership if this member is the leader, and then rejects new requests. Until then, requests are accepted and forwarded to
    /// the next leader.
    /// </summary>
    public Task PrepareShutdownAsync() => inbox.CallAsync<bool>(call => TryTransferLeadership([], () =>
    {
        intake.Close();
        call.Complete(true);
    }));

    /// <summary>Completes the transfers whose target is now the leader, and those whose deadline has passed.</summary>
    public void CompleteFinished()
    {
        for (var i = _transfers.Count - 1; i >= 0; i--)
        {
            var transfer = _transfers[i];
            var hasSucceeded = consensus.Leader == transfer.Target;
            if (hasSucceeded || clock.Now >= transfer.Deadline)
            {
                _transfers.RemoveAt(i);
                transfer.Done(hasSucceeded ? null : NodeError.Timeout);
            }
        }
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
    /// Returns the active voter with the most complete log, or null if there is none or this member is not the leader.
    /// </summary>
    private MemberId? SelectTransferTarget(List<MemberId> tried)
    {
        var status = consensus.Status;
        return status.Progress // empty unless this member is the leader
            .Where(member => member.Key != status.Id
                && member.Value.RecentlyActive
                && status.Configuration.Voters.Contains(member.Key)
                && !tried.Contains(member.Key))
            .OrderByDescending(member => member.Value.Match)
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

    private sealed record Transfer(MemberId Target, long Deadline, Action<NodeError?> Done);
}
