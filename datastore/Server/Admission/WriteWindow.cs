// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Accounting;

namespace Raft.Server.Admission;

/// <summary>
/// Limits the writes that this member has in the log at a time. The log cannot reorder them, so a backlog must wait here, where users
/// take turns.
/// </summary>
internal sealed class WriteWindow(TimeProvider time)
{
    /// <summary>Enough to keep the disks and the network busy. Replicating this much takes some tens of milliseconds.</summary>
    private const long WindowBytes = 2 << 20;

    /// <summary>The cost of a write apart from its size.</summary>
    private const int OverheadBytes = 512;

    /// <summary>After this time, a write proceeds without a turn. Otherwise, timeouts would add up during a loss of quorum.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly WeightedTurns _turns = new(WindowBytes);

    /// <summary>Ignores a cancellation, because the lock service deletes its key after the client has canceled.</summary>
    public ValueTask<WeightedTurns.Turn> EnterAsync(HttpContext context, int bytes) =>
        _turns.TryTake(bytes + OverheadBytes) is { } turn ? new(turn) : WaitAsync(CallRecord.TurnNameOf(context), bytes + OverheadBytes);

    private async ValueTask<WeightedTurns.Turn> WaitAsync(string user, long cost)
    {
        using var impatient = new CancellationTokenSource(Patience, time);
        try
        {
            return await _turns.TakeAsync(user, cost, impatient.Token);
        }
        catch (OperationCanceledException)
        {
            return default;
        }
    }
}
