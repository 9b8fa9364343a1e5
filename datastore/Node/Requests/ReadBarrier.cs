// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Inputs;
using Raft.Node.Ports;

namespace Raft.Node.Requests;

/// <summary>
/// Implements linearizable reads (Raft thesis, §6.4). A read first obtains a read index: the leader confirms its leadership with a
/// ReadIndex round, and a follower requests the index from the leader. The read then waits until this member has applied that index. All
/// reads that arrive in the same event loop iteration share one round or one request. A request carries the follower's confirmation,
/// which can save the leader its round.
/// </summary>
internal sealed class ReadBarrier
{
    /// <summary>The time after which etcd repeats the request for a read index.</summary>
    private const int SlowMs = 500;

    private readonly NodeOptions _options;
    private readonly ConsensusModule _consensus;
    private readonly IForwarder _forwarder;
    private readonly Inbox _inbox;
    private readonly RequestIntake _intake;
    private readonly Action<PendingRead> _process;

    /// <summary>The leader's ReadIndex rounds in flight.</summary>
    private readonly Dictionary<ulong, List<PendingRead>> _rounds = [];

    /// <summary>A follower's ReadIndex requests in flight, oldest first. They have the same limit as the leader's rounds.</summary>
    private readonly List<IndexRequest> _requests = [];

    /// <summary>Reads that are waiting for their read index to be applied, ordered by that index.</summary>
    private readonly PriorityQueue<(List<PendingRead> Reads, LogIndex Index), ulong> _awaitingApply = new();

    /// <summary>Reads that have not been assigned to a ReadIndex round or request yet.</summary>
    private List<PendingRead> _pending = [];

    private ulong _lastRound;
    private bool _isBackingOff;

    public ReadBarrier(NodeOptions options, ConsensusModule consensus, IForwarder forwarder, Inbox inbox, RequestIntake intake)
    {
        (_options, _consensus, _forwarder, _inbox, _intake) = (options, consensus, forwarder, inbox, intake);
        _process = Process; // cached to avoid a delegate allocation per read
    }

    /// <summary>The number of reads since startup.</summary>
    public long Count { get; private set; }

    /// <inheritdoc cref="NodeCounters.SlowReadIndexes"/>
    public long SlowBatches { get; private set; }

    private bool CanSendRequest =>
        _consensus.Leader != MemberId.None && _requests.Count < _options.Consensus.ReadRoundsInFlightMax && !_isBackingOff;

    /// <summary>Requests a read index and waits until it is applied. Runs on the caller's thread.</summary>
    /// <param name="isFromPeer">
    /// Whether the request came from a follower. Such a request is rejected unless this member is the leader, and does not wait for the
    /// index to be applied here.
    /// </param>
    /// <param name="caller">If it leaves, the read is rejected at the next tick.</param>
    /// <param name="confirmation">The confirmation in a follower's request.</param>
    public Task<LogIndex> WaitAsync(bool isFromPeer, ICaller? caller = null, ReadConfirmation? confirmation = null)
    {
        var read = new PendingRead(_process, _options.CompletionOptions, _intake.Limiter, _intake.NextDeadline)
        {
            IsFromPeer = isFromPeer,
            Confirmation = confirmation,
            Caller = caller,
        };
        return _intake.Submit(read).Response;
    }

    /// <summary>
    /// Like <see cref="WaitAsync"/>, but for the member itself, so a learner can wait too. There is no timeout: a new attempt would get a
    /// later index, which a member that is slower than the writes might never reach. Runs on the caller's thread.
    /// </summary>
    public Task WaitWithoutTimeoutAsync()
    {
        var read = new PendingRead(read => _pending.Add(read), _options.CompletionOptions, limiter: null, deadline: long.MaxValue);
        _inbox.Post(read);
        return read.Response;
    }

    /// <summary>Clears the backoff that follows a failed ReadIndex request, and removes the reads that have ended.</summary>
    public void Tick()
    {
        _isBackingOff = false;
        List<PendingRead>[] withoutIndex = [.. _rounds.Values, _pending, .. _requests.Select(static request => request.Reads)];
        SlowBatches += withoutIndex.Count(reads => reads.Exists(HasJustBecomeSlow));
        var waiting = withoutIndex.Concat(_awaitingApply.UnorderedItems.Select(static item => item.Element.Reads));
        foreach (var read in waiting.SelectMany(static reads => reads).Where(static read => !read.IsCompleted).ToList())
        {
            if (read.Caller?.HasLeft == true)
                read.Reject(NodeError.Abandoned);
        }

        _pending.RemoveAll(static read => read.IsCompleted);
    }

    /// <summary>
    /// Obtains a read index for all pending reads: a leader starts a ReadIndex round, and a follower sends a request to the leader.
    /// </summary>
    public void StartRound()
    {
        RetryRequestsToFormerLeader();
        if (_pending.Count == 0)
            return;

        if (_consensus.Role == Role.Leader)
        {
            RequestRound(TakePending(), confirmation: null);
        }
        else if (CanSendRequest)
        {
            var request = new IndexRequest(_consensus.Leader, TakePending());
            _requests.Add(request);
            _ = RequestIndexAsync(request, _consensus.ConfirmLeader());
        }
    }

    /// <summary>Handles a round that a quorum has confirmed.</summary>
    /// <returns>Whether the reads are a follower's request with a confirmation. No heartbeat may have brought it the index.</returns>
    public bool CompleteRound(ReleasedRead round)
    {
        if (!_rounds.Remove(round.Context, out var reads))
            return false;
        foreach (var read in reads.Where(static read => read.IsFromPeer))
            read.Complete(round.Index);
        _awaitingApply.Enqueue((reads, round.Index), round.Index.Value);
        return reads is [{ Confirmation: not null }];
    }

    /// <summary>Handles a round that failed because this member lost leadership. The reads are retried with the next leader.</summary>
    public void DropRound(ulong context)
    {
        if (_rounds.Remove(context, out var reads))
            Retry(reads);
    }

    /// <summary>Completes the reads whose index has been applied.</summary>
    public void CompleteApplied(LogIndex applied)
    {
        while (_awaitingApply.TryPeek(out var round, out var index) && index <= applied.Value)
        {
            _awaitingApply.Dequeue();
            foreach (var read in round.Reads)
                read.Complete(round.Index);
        }
    }

    /// <summary>All reads have the same timeout, so the difference of two deadlines is that of their arrivals.</summary>
    private bool HasJustBecomeSlow(PendingRead read)
    {
        var slowTicks = Math.Max(2, SlowMs / _options.TickMs);
        return !read.IsCompleted && _intake.NextDeadline - read.Deadline == slowTicks;
    }

    private void Process(PendingRead read)
    {
        if (!_intake.TryAccept(read))
            return;
        Count++;
        if (read.IsFromPeer && _consensus.Role != Role.Leader)
            read.Reject(NodeError.NotLeader);
        else if (read.Confirmation is { } confirmation)
            RequestRound([read], confirmation);
        else
            _pending.Add(read);
    }

    private void RequestRound(List<PendingRead> reads, ReadConfirmation? confirmation)
    {
        _lastRound++;
        _consensus.RequestRead(_lastRound, confirmation);
        _rounds.Add(_lastRound, reads);
    }

    /// <summary>A former leader's response may never come, so the reads do not wait for it.</summary>
    private void RetryRequestsToFormerLeader()
    {
        if (_consensus.Leader == MemberId.None)
            return;
        while (_requests is [var oldest, ..] && oldest.Leader != _consensus.Leader)
        {
            _requests.RemoveAt(0);
            Retry(oldest.Reads);
        }
    }

    private async Task RequestIndexAsync(IndexRequest request, ReadConfirmation confirmation)
    {
        LogIndex? index = null;
        try
        {
            index = await _forwarder.ReadIndexAsync(request.Leader, confirmation.Term, CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            // Reads are idempotent, so they are retried after any error.
            _inbox.Post(() => HandleIndex(request, index));
        }
    }

    /// <param name="index">The read index, or null if the request failed.</param>
    private void HandleIndex(IndexRequest request, LogIndex? index)
    {
        if (!_requests.Remove(request))
            return;

        if (index is { } readIndex)
        {
            _awaitingApply.Enqueue((request.Reads, readIndex), readIndex.Value);
            return;
        }

        _isBackingOff = true;
        Retry(request.Reads);
    }

    private void Retry(List<PendingRead> reads)
    {
        foreach (var read in reads.Where(static read => !read.IsCompleted))
        {
            if (read.IsFromPeer)
                read.Reject(NodeError.NotLeader);
            else
                _pending.Add(read);
        }
    }

    private List<PendingRead> TakePending()
    {
        var reads = _pending;
        _pending = [];
        return reads;
    }

    /// <param name="Reads">The reads that had arrived when the request was sent. Later reads need another request.</param>
    private sealed record IndexRequest(MemberId Leader, List<PendingRead> Reads);
}
