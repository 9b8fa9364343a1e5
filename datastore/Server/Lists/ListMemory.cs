// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Limits;
using Raft.Server.Limits.Responses;

namespace Raft.Server.Lists;

/// <summary>
/// The memory for the parts of one list. A <i>turn</i> covers the part that is being sent, and is the only memory for which a list waits.
/// <i>Spare</i> memory covers what it reads ahead. Not thread-safe.
/// </summary>
internal sealed class ListMemory(ResponseBudget budget, HttpContext context, TimeProvider time)
{
    private Reservation? _turn;
    private Reservation? _spare;

    /// <summary>Whether the first part is also the last. Such a response does not queue with long lists.</summary>
    private bool? _isShort;

    /// <summary>The memory in use. Less than <see cref="ResponseBudget.LargeBytes"/> needs no reservation.</summary>
    public long Bytes { get; private set; }

    private Reservation Turn => _turn ?? Open().Turn;

    private Reservation Spare => _spare ?? Open().Spare;

    private long ReservedBytes => (_turn?.Bytes ?? 0) + (_spare?.Bytes ?? 0);

    /// <summary>Takes a turn if that needs no wait. <see cref="TryUse"/> can then use its memory.</summary>
    /// <param name="isLast">Whether the turn is for the last part.</param>
    public bool TryTakeTurn(long bytes, bool isLast)
    {
        _isShort ??= isLast;
        return bytes < ResponseBudget.LargeBytes || Turn.TryReserve(bytes - Turn.Bytes);
    }

    /// <summary>Waits for a turn. The list must hold no memory, because calls that wait with memory could deadlock.</summary>
    /// <inheritdoc cref="ResponseBudget.AwaitTurnAsync" path="/exception"/>
    public Task TakeTurnAsync(long bytes) => budget.AwaitTurnAsync(context, Turn, bytes);

    /// <summary>Uses more memory, if the turn covers it or enough is spare.</summary>
    public bool TryUse(long bytes)
    {
        var missing = Bytes + bytes - ReservedBytes;
        var isCovered = missing < ResponseBudget.LargeBytes || Spare.TryReserveSpare(missing);
        Bytes += isCovered ? bytes : 0;
        return isCovered;
    }

    /// <summary>Stops using some memory. Spare memory returns to the budget at once.</summary>
    public void Free(long bytes)
    {
        Bytes -= bytes;
        _spare?.Release(Math.Min(_spare.Bytes, ReservedBytes - Bytes));
    }

    /// <summary>Lets the next list take its turn. Returns false if the memory that is still in use then lacks a reservation.</summary>
    public bool EndTurn()
    {
        _turn?.Dispose();
        return TryUse(0);
    }

    /// <summary>Waits for a slow client. The call ends if it stalls while other calls wait for any of its memory.</summary>
    public Task AwaitSendAsync(Task sending)
    {
        sending = Turn.AwaitSendAsync(sending, context, ResponseBudget.Patience, time);
        sending = Spare.AwaitSendAsync(sending, context, ResponseBudget.Patience, time);
        return ResponseBudget.AwaitResponseAsync(sending, context, bytes: 0);
    }

    public void ReleaseAll()
    {
        _turn?.Dispose();
        _spare?.Dispose();
        ResponseBudget.ReleaseReads(context); // the index of a sorted list
    }

    private (Reservation Turn, Reservation Spare) Open() => (_turn, _spare) = budget.CreateListReservations(context, _isShort is true);
}
