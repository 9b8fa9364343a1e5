// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using Grpc.Core;
using Raft.Agent.Layout;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Node;
using Raft.Protocol.V1;

namespace Raft.Agent.Archiving;

/// <summary>Reads the committed log from any member, divides it into batches, and starts a new chain after a gap.</summary>
/// <param name="resumeAfter">The last segment of the archive, or null to start a new chain.</param>
internal sealed class LogFollower(
    ArchiveTask task, ArchiveSegment? resumeAfter, HistoryDescription? archivedHistory, ChannelWriter<ArchiveBatch> batches,
    ArchiveTracker tracker, TimeProvider time, ILogger logger)
{
    /// <summary>Minimum number of attempts before a gap is accepted. A Service can route each connection to a different member.</summary>
    private const int GapAttemptsMin = 3;

    /// <summary>The fraction of the maximum delay that is reserved for uploading a batch.</summary>
    private const double UploadFraction = 0.2;

    /// <summary>The maximum interval between two messages from a member.</summary>
    private static readonly TimeSpan MessageInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SilenceTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>How long to wait for unavailable members, which may still have the entries that another member has compacted.</summary>
    private static readonly TimeSpan GapTimeout = TimeSpan.FromSeconds(30);

    private readonly ArchiveSources _members = new(task.Members, task.Cluster, logger);

    /// <summary>The position before the pending entries.</summary>
    private ChainPosition? _position = resumeAfter?.Previous.Advance(resumeAfter.Entries);
    private RaftEntry? _lastCommand = FindLastCommand(resumeAfter?.Entries ?? []);
    private HistoryDescription? _history = archivedHistory;
    private List<RaftEntry> _pending = [];
    private int _pendingBytes;
    private DateTimeOffset? _completeAt;
    private long? _flushedAt;

    /// <summary>
    /// The number of attempts since the last message, and how many of them failed because the next entry had been compacted.
    /// </summary>
    private (int Count, int Compacted, long? StartedAt) _failures;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        try
        {
            for (var attempt = 0; ; attempt = (attempt + 1) % _members.Count)
            {
                try
                {
                    await FollowAsync(attempt, cancellationToken);
                }
                catch (Exception error) when (error.IsMemberFailure())
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    await HandleFailureAsync(_members[attempt], error, cancellationToken);
                }
            }
        }
        finally
        {
            if (_pending.Count > 0)
                batches.TryWrite(CreateBatch());
            batches.Complete();
        }
    }

    /// <summary>
    /// A new chain starts early, so that it also covers recent and running backups. It leaves out the spare log, whose oldest entries a
    /// busy member would drop before they are read.
    /// </summary>
    private static ulong FindStart(PositionResponse position) => Math.Max(position.FirstIndex, position.FirstIndexInMemory);

    private static RaftEntry? FindLastCommand(IEnumerable<RaftEntry> entries) =>
        entries.LastOrDefault(static entry => OfflineStateMachine.GetTimeUnixMs(entry) > 0);

    private static AgentException OtherHistory(ulong index, ulong term) => new(
        AgentFailureReason.MemberRejected,
        $"The log of the member does not continue the archive, which ends with index {index} in term {term}. "
        + "The cluster has begun another history.");

    private async Task FollowAsync(int attempt, CancellationToken cancellationToken)
    {
        using var channel = _members.Connect(attempt);
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        silence.CancelAfter(SilenceTimeout);

        var member = new Archive.ArchiveClient(channel);
        var live = await member.PositionAsync(new(), cancellationToken: silence.Token);
        _members.CheckClusterId(live.ClusterId);
        await RequireSameHistoryAsync(member, live, silence.Token);
        _history = HistoryDescription.From(live.History) ?? _history;
        var start = _position?.Index + 1 ?? FindStart(live);
        using var call = member.Follow(new FollowRequest { StartIndex = start }, cancellationToken: silence.Token);
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            silence.CancelAfter(Timeout.InfiniteTimeSpan);
            Append(call.ResponseStream.Current, start);
            if (IsBatchDue())
                await FlushAsync(cancellationToken);
            silence.CancelAfter(SilenceTimeout);
        }

        throw new AgentException(AgentFailureReason.MemberUnavailable, "The member ended the stream.");
    }

    /// <summary>A cluster that was created again or rewound repeats its identity, indexes and terms, but not its commands' times.</summary>
    private async Task RequireSameHistoryAsync(Archive.ArchiveClient member, PositionResponse live, CancellationToken cancellationToken)
    {
        if (_position is null)
            return;
        if (HistoryDescription.Differ(_history?.Id, HistoryDescription.From(live.History)?.Id) || live.CommitIndex < _position.Index)
            throw OtherHistory(_position.Index, _position.Term);
        if (_lastCommand is not { } archived)
            return;

        var same = await ArchiveSources.ReadEntryAsync(member, archived.Index, new(cancellationToken: cancellationToken));
        if (same is not null && !same.Equals(archived))
            throw OtherHistory(_position.Index, _position.Term);
    }

    private void Append(FollowResponse message, ulong start)
    {
        _members.CheckClusterId(message.ClusterId);
        _position ??= ChainPosition.Begin(task.Cluster, start, message.PreviousTerm);
        var (index, term) = _pending is [.., var last] ? (last.Index, last.Term) : (_position.Index, _position.Term);
        if (message.PreviousTerm != term || !ArchiveSegment.AreConsecutive(message.Entries, index + 1))
            throw OtherHistory(index, term);

        _lastCommand = FindLastCommand(message.Entries) ?? _lastCommand;
        _pending.AddRange(message.Entries);
        _pendingBytes += message.CalculateSize();
        if (message.CompleteUnixMs > 0)
            _completeAt = DateTimeOffset.FromUnixTimeMilliseconds(message.CompleteUnixMs);
        _failures = default;
        tracker.SetFailure(ArchiveActivity.Following, null);
    }

    private bool IsBatchDue()
    {
        if (_pendingBytes >= ArchiveSegment.TargetBytes)
            return true;
        if (_flushedAt is not { } flushedAt)
            return _completeAt is not null;

        // Flush early if waiting for the next message could leave too little time for the upload.
        var elapsed = time.GetElapsedTime(flushedAt);
        return elapsed >= (task.DelayMax * (1 - UploadFraction)) - MessageInterval && elapsed >= task.DelayMax / 2;
    }

    private async Task HandleFailureAsync(AgentEndpoint member, Exception error, CancellationToken cancellationToken)
    {
        // Flush the pending entries now. If the whole cluster has been lost, they are the only copy.
        if (_pending.Count > 0)
            await FlushAsync(cancellationToken);

        logger.LogWarning("Failed to read the log from {Member}; retrying: {Error}", member.Name, error.ToFailure().Message);
        var compacted = _failures.Compacted + (error is RpcException { StatusCode: StatusCode.OutOfRange } ? 1 : 0);
        var startedAt = _failures.StartedAt ?? time.GetTimestamp();
        _failures = (_failures.Count + 1, compacted, startedAt);
        if (_failures.Count < Math.Max(GapAttemptsMin, _members.Count))
            return;

        if (_position is not null && (compacted == _failures.Count || (compacted > 0 && time.GetElapsedTime(startedAt) > GapTimeout)))
        {
            logger.LogError(
                "The entries after index {Index} were compacted before they were archived; starting a new chain", _position.Index);
            (_position, _completeAt, _flushedAt, _failures) = (null, null, null, default);
            return;
        }

        tracker.SetFailure(ArchiveActivity.Following, error.ToFailure());
        await Task.Delay(RetryDelay, cancellationToken);
    }

    private async Task FlushAsync(CancellationToken cancellationToken)
    {
        await batches.WriteAsync(CreateBatch(), cancellationToken);
        (_position, _pending, _pendingBytes, _flushedAt) = (_position!.Advance(_pending), [], 0, time.GetTimestamp());
    }

    private ArchiveBatch CreateBatch() => new(new ArchiveSegment(_position!, _pending), _completeAt) { History = _history };
}
