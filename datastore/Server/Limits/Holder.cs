// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>The things that a caller can hold on a member.</summary>
internal enum Resource
{
    Connections,

    /// <summary>Calls that stay open for as long as their client wishes: watches, observers, and waits for a lock or an election.</summary>
    Streams,

    /// <summary>All other calls, including the streams that renew leases.</summary>
    ShortCalls,

    /// <summary>Further streams, for which their connection has paid. They count towards no limit.</summary>
    PrepaidStreams,

    /// <summary>The same for short calls.</summary>
    PrepaidShortCalls,

    Watches,

    /// <summary>The memory of connections and streams.</summary>
    Bytes,

    /// <summary>The memory that large responses have reserved.</summary>
    ResponseBytes,
}

/// <summary>A connection, an address, a user or the whole member, with all that it holds. A change also counts for its parents.</summary>
/// <remarks>
/// A holder may take more of a resource while it has less than a multiple of the free amount (Choudhury and Hahne, "Dynamic queue
/// length thresholds for shared-memory packet switches", 1998). One holder alone can thus use nearly everything. The largest holders are
/// refused first, and however many there are, they leave capacity for smaller ones. Thread-safe; concurrent calls can overshoot a little.
/// </remarks>
/// <param name="multiple">It grows from each level to the next, so that a refused connection leaves some to its address.</param>
internal sealed class Holder(Holder? parent, int multiple, string? user = null, string? address = null)
{
    public const int ConnectionMultiple = 7, AddressMultiple = 15, UserMultiple = 31;

    private readonly long[] _amounts = new long[(int)Resource.ResponseBytes + 1];
    private readonly int _multiple = multiple;

    /// <summary>Orders the changes with <see cref="WriteOff"/>, so that the parents lose each amount exactly once.</summary>
    private readonly Lock _changing = new();

    private bool _isWrittenOff;

    public Holder? Parent => parent;

    public string? User => user;

    public string? Address => address;

    /// <summary>The number of open connections that refer to this holder. The <see cref="CallerAccounts"/> guard it.</summary>
    public int References { get; set; }

    public long this[Resource resource] => Volatile.Read(ref _amounts[(int)resource]);

    public void Add(Resource resource, long amount)
    {
        lock (_changing)
        {
            if (!_isWrittenOff)
            {
                AddWithParents(resource, amount);
            }
        }
    }

    /// <summary>Releases everything now, because the connection is being closed. Later changes have no effect.</summary>
    public void WriteOff()
    {
        lock (_changing)
        {
            _isWrittenOff = true;
            foreach (var resource in Enum.GetValues<Resource>())
            {
                AddWithParents(resource, -this[resource]);
            }
        }
    }

    /// <summary>Whether this holder and its parents may take more of a resource, of which the given amount is free.</summary>
    public bool MayTake(Resource resource, long free)
    {
        for (var holder = this; holder.Parent is not null; holder = holder.Parent)
        {
            if (holder[resource] >= holder._multiple * free)
            {
                return false;
            }
        }

        return true;
    }

    private void AddWithParents(Resource resource, long amount)
    {
        for (var holder = this; holder is not null; holder = holder.Parent)
        {
            Interlocked.Add(ref holder._amounts[(int)resource], amount);
        }
    }
}
