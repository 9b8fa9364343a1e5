// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// The memory reserved for a call's response. It is created on demand, so gRPC calls with small responses have none. Not thread-safe.
/// </summary>
/// <param name="forShort">The call's share of the budget for short responses.</param>
/// <param name="main">Its share of the main budget.</param>
/// <param name="write">Its share of the budget for responses to writes.</param>
internal sealed class ResponseReservation(
    Reservation forShort, Reservation main, Reservation write, int copies, HttpContext context, TimeProvider time) : IDisposable
{
    public Reservation Main => main;

    public Reservation Write => write;

    /// <summary>The memory that the response needs, as a multiple of its size.</summary>
    public int Copies => copies;

    /// <summary>The memory reserved for the results of reads, in bytes.</summary>
    public long ReadBytes => forShort.Bytes + main.Bytes;

    /// <summary>Returns the reservation for which a read waits.</summary>
    public Reservation ForRead(bool isShort) => isShort ? forShort : main;

    /// <summary>Reserves more memory for a read if that needs no wait.</summary>
    /// <param name="isShort">Whether the response is still short. If not, it leaves the budget for short responses.</param>
    public bool TryReserve(long bytes, bool isShort)
    {
        if (isShort)
        {
            return forShort.TryReserve(bytes) || main.TryReserveSpare(bytes);
        }

        if (!main.TryReserve(forShort.Bytes + bytes))
        {
            return false;
        }

        forShort.Dispose();
        return true;
    }

    /// <summary>Releases some of <see cref="ReadBytes"/>.</summary>
    public void Release(long bytes)
    {
        var fromMain = Math.Min(bytes, main.Bytes);
        main.Release(fromMain);
        forShort.Release(bytes - fromMain);
    }

    /// <inheritdoc cref="Reservation.AwaitSendAsync"/>
    public Task AwaitSendAsync(Task sending, TimeSpan patience) =>
        main.AwaitSendAsync(forShort.AwaitSendAsync(sending, context, patience, time), context, patience, time);

    public void Dispose()
    {
        forShort.Dispose();
        main.Dispose();
        write.Dispose();
    }
}
