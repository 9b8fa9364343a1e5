// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Consensus;
using Raft.Node;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>Sends a replay plan's log entries to the member, and completes the restore only if the log reaches the target.</summary>
internal sealed class LogTransfer(BackupRepository repository, BackupSafeguards safeguards, ReplayPlan plan)
{
    /// <summary>The reason why the log could not be read. An older backup would need the same entries.</summary>
    public AgentException? ReadFailure { get; private set; }

    public async Task<InitializeFromResponse> RunAsync(RestoreCall call, CancellationToken cancellationToken)
    {
        var passedTime = false;
        await using var segments = ReadSegments(cancellationToken).GetAsyncEnumerator(cancellationToken);
        while (!passedTime && await TryMoveNextAsync(segments))
        {
            await call.SendEntriesAsync(segments.Current);
            passedTime = plan.Target.HasTimeUnixMs && segments.Current.Any(entry => GetTimeUnixMs(entry) > plan.Target.TimeUnixMs);
        }

        // The member cannot distinguish an idle cluster from an incomplete log, so the agent checks time targets.
        if (plan.Target.HasTimeUnixMs && !passedTime
            && (ReadFailure is not null || plan.CompleteAt.ToUnixTimeMilliseconds() < plan.Target.TimeUnixMs))
        {
            throw ReadFailure ?? plan.Unreachable();
        }

        // The member checks all other targets. An unreadable segment is irrelevant if the target precedes it.
        try
        {
            return await call.CompleteAsync();
        }
        catch (AgentException error) when (error.Reason == AgentFailureReason.TargetUnreachable && ReadFailure is not null)
        {
            throw ReadFailure;
        }
    }

    private IAsyncEnumerable<IReadOnlyList<RaftEntry>> ReadSegments(CancellationToken cancellationToken) => plan.Chain is null
        ? AsyncEnumerable.Empty<IReadOnlyList<RaftEntry>>()
        : new ChainReader(repository, safeguards, plan.Backup, plan.Chain).ReadAsync(plan.LastIndex, cancellationToken);

    private async Task<bool> TryMoveNextAsync(IAsyncEnumerator<IReadOnlyList<RaftEntry>> segments)
    {
        try
        {
            return await segments.MoveNextAsync();
        }
        catch (AgentException error)
        {
            ReadFailure = error;
            return false;
        }
    }

    private static long GetTimeUnixMs(RaftEntry entry) => OfflineStateMachine.GetTimeUnixMs(
        new LogEntry(new EntryId(new Term(entry.Term), new LogIndex(entry.Index)), (EntryKind)entry.Kind, entry.Data.Memory));
}
