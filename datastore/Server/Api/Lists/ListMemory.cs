// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Limits;

namespace Raft.Server.Api.Lists;

/// <summary>
/// The memory for the parts of one list. The <i>current</i> permit covers the part that is being sent, and is the only one for which a list
/// waits. <i>Spare</i> memory covers what it reads ahead. Not thread-safe.
/// </summary>
internal sealed class ListMemory(ResponseBudget budget, HttpContext context)
{
    private Permit? _current;
    private Permit? _spare;

    /// <summary>Whether the first part is also the last. Such a response does not queue with long lists.</summary>
    private bool? _isShort;

    /// <summary>The memory in use. Less than <see cref="ResponseBudget.LargeBytes"/> needs no permit.</summary>
    public long Bytes { get; private set; }

    private Permit Current => _current ?? Open().Current;

    private Permit Spare => _spare ?? Open().Spare;

    private long ReservedBytes => (_current?.Amount ?? 0) + (_spare?.Amount ?? 0);

    /// <summary>Takes the memory for the next part if that needs no wait. <see cref="TryUse"/> can then use it.</summary>
    /// <param name="isLast">Whether that is the last part.</param>
    public bool TryReservePart(long bytes, bool isLast)
    {
        _isShort ??= isLast;
        return bytes < ResponseBudget.LargeBytes || Current.TryGrow(bytes - Current.Amount);
    }

    /// <summary>Waits for its turn. The list must hold no memory, because calls that wait with memory could deadlock.</summary>
    /// <inheritdoc cref="ResponseBudget.AwaitTurnAsync" path="/exception"/>
    public Task ReservePartAsync(long bytes) => budget.AwaitTurnAsync(context, Current, bytes);

    /// <summary>Uses more memory, if the current permit covers it or enough is spare.</summary>
    public bool TryUse(long bytes)
    {
        var missing = Bytes + bytes - ReservedBytes;
        var isCovered = missing < ResponseBudget.LargeBytes || Spare.TryGrowIntoSpare(missing);
        Bytes += isCovered ? bytes : 0;
        return isCovered;
    }

    /// <summary>Stops using some memory. Spare memory returns to the budget at once.</summary>
    public void Free(long bytes)
    {
        Bytes -= bytes;
        _spare?.Release(Math.Min(_spare.Amount, ReservedBytes - Bytes));
    }

    /// <summary>Releases the current permit. Returns false if the memory that is still in use then lacks a permit.</summary>
    public bool ReleasePart()
    {
        _current?.Dispose();
        return TryUse(0);
    }

    public void ReleaseAll()
    {
        _current?.Dispose();
        _spare?.Dispose();
        ResponseBudget.ReleaseReads(context); // the index of a sorted list
    }

    private (Permit Current, Permit Spare) Open() => (_current, _spare) = budget.CreateListPermits(context, _isShort is true);
}
