// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;
using Raft.Server.Settings;

namespace Raft.Server.Limits;

/// <summary>
/// Counts each caller's resources, and decides whether it may take more (see <see cref="Holder"/>). Before it refuses, it closes
/// the silent connections that are in the way. Nothing else that is open is taken away. Thread-safe.
/// </summary>
internal sealed class CallerAccounts
{
    /// <summary>Streams and connections leave one part in this many to short calls.</summary>
    private const int ReserveParts = 16;

    private const int ListedMax = 100;

    private readonly Lock _lock = new();
    private readonly Holder _total = new(parent: null, multiple: 0);
    private readonly Dictionary<(string? User, string? Address), Holder> _holders = [];
    private readonly LimitTable _limits;

    public CallerAccounts(LimitTable limits, ServerOptions options)
    {
        (_limits, ConnectionsPrepay) = (limits, options.OpenCallsMax >= options.Memory.OpenCalls);
        limits.OpenCalls.GetUsed = () => _total[Resource.Streams] + ShortCalls;
        limits.ConnectionMemory.GetUsed = () => LastingBytes + (ShortCalls * MemoryLimits.CallBytes);
    }

    /// <summary>Whether connections set memory aside for calls. A lowered limit on calls applies to all of them.</summary>
    public bool ConnectionsPrepay { get; }

    public SilentConnections Silent { get; } = new();

    /// <summary>The memory of all connections and streams.</summary>
    public long LastingBytes => _total[Resource.Bytes];

    public long Streams => CountStreams(_total);

    /// <summary>Writes that wait have their own limit, so that they cannot keep other calls out.</summary>
    private long ShortCalls => Math.Max(0, _total[Resource.ShortCalls] - _limits.WaitingWrites.Used);

    /// <summary>Returns a new holder for a user's share of one connection. Pass it to <see cref="Close"/> in the end.</summary>
    /// <param name="user">Null if the user is not known. The address is then judged by itself.</param>
    public Holder Open(string? user, string address)
    {
        lock (_lock)
        {
            var parent = user is null ? _total : Refer(_total, Holder.UserMultiple, user, address: null);
            return new(Refer(parent, Holder.AddressMultiple, user, address), Holder.ConnectionMultiple, user, address);
        }
    }

    public void Close(Holder connection)
    {
        lock (_lock)
        {
            for (var holder = connection.Parent!; holder != _total; holder = holder.Parent!)
            {
                if (--holder.References == 0)
                {
                    _holders.Remove((holder.User, holder.Address));
                }
            }
        }
    }

    /// <summary>Returns the limit that refuses a further connection, or null.</summary>
    public Limit? CheckConnection(Holder holder) => Check(holder, static (accounts, holder) => accounts.FindConnectionLimit(holder));

    public Limit? CheckStream(Holder holder) => Check(holder, static (accounts, holder) => accounts.FindStreamLimit(holder));

    public Limit? CheckShortCall(Holder holder) => Check(holder, static (accounts, holder) => accounts.FindShortCallLimit(holder));

    public Limit? CheckWatch(Holder holder) => Check(holder, static (accounts, holder) => accounts.FindWatchLimit(holder));

    /// <summary>Returns the addresses of each user that hold the most memory.</summary>
    public IReadOnlyList<Holding> Read()
    {
        lock (_lock)
        {
            return [.. _holders.Values.Where(static holder => holder.Address is not null).Select(Describe)
                .Where(static holding => holding.Bytes > 0).OrderByDescending(static holding => holding.Bytes).Take(ListedMax)];
        }
    }

    private static long Free(Limit limit) => limit.Capacity - limit.Used;

    private static long Unreserved(Limit limit) => Free(limit) - (limit.Capacity / ReserveParts);

    private static long CountStreams(Holder holder) => holder[Resource.Streams] + holder[Resource.PrepaidStreams];

    private static Holding Describe(Holder holder) => new()
    {
        User = holder.User ?? "",
        Address = holder.Address,
        Connections = holder[Resource.Connections],
        Streams = CountStreams(holder),
        Calls = holder[Resource.ShortCalls] + holder[Resource.PrepaidShortCalls],
        Watches = holder[Resource.Watches],
        Bytes = holder[Resource.Bytes] + holder[Resource.ResponseBytes] + (holder[Resource.ShortCalls] * MemoryLimits.CallBytes)
            + (holder[Resource.Watches] * MemoryLimits.WatcherBytes),
    };

    private Limit? Check(Holder holder, Func<CallerAccounts, Holder, Limit?> findLimit)
    {
        while (findLimit(this, holder) is { } limit)
        {
            if (!TryCloseSilentFor(limit))
            {
                return limit;
            }
        }

        return null;
    }

    private bool TryCloseSilentFor(Limit limit)
    {
        if (limit == _limits.OpenCalls)
        {
            return Silent.TryCloseOldest(limit, Resource.Streams) || Silent.TryCloseOldest(limit, Resource.ShortCalls);
        }

        return Silent.TryCloseOldest(limit, limit == _limits.Watches ? Resource.Watches : Resource.Connections);
    }

    /// <summary>
    /// Connections stop at half the usual multiple, so that the other clients at the same address can still open streams. That leaves a
    /// reserve of descriptors too.
    /// </summary>
    private Limit? FindConnectionLimit(Holder holder) =>
        !holder.MayTake(Resource.Bytes, Unreserved(_limits.ConnectionMemory) / 2) ? _limits.ConnectionMemory
        : !holder.MayTake(Resource.Connections, _limits.ClientConnections.Capacity - _total[Resource.Connections])
            ? _limits.ClientConnections
            : null;

    private Limit? FindStreamLimit(Holder holder) =>
        !holder.MayTake(Resource.Streams, Unreserved(_limits.OpenCalls)) ? _limits.OpenCalls
        : !holder.MayTake(Resource.Bytes, Unreserved(_limits.ConnectionMemory)) ? _limits.ConnectionMemory
        : null;

    /// <summary>Only other short calls count against a caller, so that one with many streams can still read, write and renew.</summary>
    private Limit? FindShortCallLimit(Holder holder)
    {
        var (calls, callsInMemory) = (Free(_limits.OpenCalls), Free(_limits.ConnectionMemory) / MemoryLimits.CallBytes);
        var (limit, free) = calls <= callsInMemory ? (_limits.OpenCalls, calls) : (_limits.ConnectionMemory, callsInMemory);
        return free > 0 && holder.MayTake(Resource.ShortCalls, free) ? null : limit;
    }

    private Limit? FindWatchLimit(Holder holder) =>
        holder.MayTake(Resource.Watches, _limits.Watches.Capacity - _total[Resource.Watches]) ? null : _limits.Watches;

    private Holder Refer(Holder parent, int multiple, string? user, string? address)
    {
        var holder = _holders.GetValueOrDefault((user, address)) ?? (_holders[(user, address)] = new(parent, multiple, user, address));
        holder.References++;
        return holder;
    }
}
