// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Layout;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Restoring;

/// <summary>Sends a replay plan's log entries to the member, and completes the restore only if the log reaches the target.</summary>
internal sealed class LogTransfer(BackupRepository repository, BackupSafeguards safeguards, ReplayPlan plan)
{
    /// <summary>The reason why the log could not be read. An older backup would need the same entries.</summary>
    public AgentException? ReadFailure { get; private set; }

    public async Task<InitializeFromResponse> RunAsync(IRestoreAttempt call, CancellationToken cancellationToken)
    {
        await using var segments = ChainReader.ReadAfter(repository, safeguards, plan.Backup, plan.Chain, plan.LastIndex, cancellationToken)
            .GetAsyncEnumerator(cancellationToken);
        while (await TryMoveNextAsync(segments))
            await call.SendEntriesAsync(segments.Current);

        // The member checks the target. An unreadable segment is irrelevant if the target precedes it.
        try
        {
            return await call.CompleteAsync();
        }
        catch (AgentException error) when (error.Reason == AgentFailureReason.TargetUnreachable && ReadFailure is not null)
        {
            throw ReadFailure;
        }
    }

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
}
