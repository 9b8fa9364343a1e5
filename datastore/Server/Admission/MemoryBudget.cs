// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Raft.Server.Accounting;

namespace Raft.Server.Admission;

/// <summary>
/// A memory budget shared by all calls. A client, identified by its IP address, can reserve at most three quarters of the budget, so that
/// it cannot starve other clients.
/// </summary>
internal sealed class MemoryBudget(long bytesMax)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, long> _clientBytes = [];
    private TaskCompletionSource? _released;
    private long _reservedBytes;

    /// <summary>The memory that one client can reserve while other calls use the budget, in bytes.</summary>
    public long ClientBytesMax { get; } = bytesMax / 4 * 3;

    /// <summary>The total memory reserved by all calls, in bytes.</summary>
    public long ReservedBytes => Interlocked.Read(ref _reservedBytes);

    /// <summary>The messages that hold memory of this budget until their clients read them.</summary>
    public PendingSends Sends { get; } = new();

    /// <summary>Creates an empty reservation for a call.</summary>
    public Reservation CreateReservation(IPAddress? client, Holder? holder = null) => new(this, client ?? IPAddress.None, holder);

    /// <param name="client">The client that made the call.</param>
    /// <param name="callBytes">The memory that the call has already reserved, in bytes.</param>
    /// <param name="bytes">The additional memory, in bytes.</param>
    internal bool TryReserve(IPAddress client, long callBytes, long bytes)
    {
        lock (_lock)
        {
            // A call may exceed a limit if no other call counts towards that limit. Otherwise, an oversized call could never succeed.
            var clientBytes = _clientBytes.GetValueOrDefault(client);
            var fitsClient = clientBytes + bytes <= ClientBytesMax || clientBytes == callBytes;
            var fitsBudget = _reservedBytes + bytes <= bytesMax;
            var isOnlyCall = _reservedBytes == callBytes;
            if (!(fitsBudget && fitsClient) && !isOnlyCall)
            {
                return false;
            }

            _clientBytes[client] = clientBytes + bytes;
            _reservedBytes += bytes;
            return true;
        }
    }

    internal void Release(IPAddress client, long bytes)
    {
        TaskCompletionSource? released;
        lock (_lock)
        {
            _reservedBytes -= bytes;
            var remaining = _clientBytes[client] - bytes;
            if (remaining == 0)
            {
                _clientBytes.Remove(client);
            }
            else
            {
                _clientBytes[client] = remaining;
            }

            (released, _released) = (_released, null);
        }

        released?.SetResult();
    }

    /// <summary>Returns a task that completes when a call releases memory.</summary>
    internal Task WaitForReleaseAsync()
    {
        lock (_lock)
        {
            return (_released ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        }
    }
}
