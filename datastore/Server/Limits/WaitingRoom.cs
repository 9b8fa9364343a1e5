// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;

namespace Raft.Server.Limits;

/// <summary>
/// Bounds the calls that wait for other limits. Each holds a place while it waits. One caller may fill the room. If the room overflows,
/// the caller with the most loses its newest place, which can be the one that has just entered. Thread-safe.
/// </summary>
internal sealed class WaitingRoom(Limit limit)
{
    /// <summary>Guards the following fields, and all occupants and places.</summary>
    private readonly Lock _lock = new();

    /// <summary>Contains exactly the callers that have a place.</summary>
    private readonly Dictionary<CallerKey, Occupant> _occupants = [];

    /// <summary>The sum of all places. An entry leaves it above the capacity only if a single place remains.</summary>
    private long _used;

    /// <summary>The number of places of all occupants.</summary>
    private int _places;

    public Limit Limit => limit;

    /// <summary>Runs a wait while it holds a place.</summary>
    /// <param name="wait">Its token is also canceled when the call loses its place, which can happen at once.</param>
    /// <exception cref="RpcException">The call has lost its place.</exception>
    public async ValueTask<T> HoldPlaceAsync<T>(
        Caller caller, long amount, Status refusal, Func<CancellationToken, ValueTask<T>> wait, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var place = Enter(caller, amount, ended);
        try
        {
            return await wait(ended.Token);
        }
        catch (OperationCanceledException) when (place.IsLost)
        {
            throw limit.Refuse(caller, refusal);
        }
        finally
        {
            Leave(place);
        }
    }

    private Place Enter(Caller caller, long amount, CancellationTokenSource ended)
    {
        lock (_lock)
        {
            var occupant = GetOrAdd(caller.GetKey(limit.Sharing));
            var place = new Place(occupant, amount, ended);
            Add(place);
            while (_used > limit.Capacity && _places > 1)
            {
                var largest = FindLargest(occupant);
                Displace(largest.Places.Last!.Value);
            }

            return place;
        }
    }

    private void Leave(Place place)
    {
        lock (_lock)
        {
            if (!place.IsLost)
                Remove(place);
        }
    }

    private void Displace(Place place)
    {
        Remove(place);
        place.IsLost = true;
        _ = place.Ended.CancelAsync(); // the call must not continue under the lock
    }

    /// <summary>Returns the caller that holds the most, within the network that holds the most. In a tie, the newcomer gives way.</summary>
    private Occupant FindLargest(Occupant newcomer)
    {
        var candidates = _occupants.Values.Where(other => other != newcomer).Prepend(newcomer);
        if (limit.Sharing == Sharing.AddressPlaces)
        {
            var networks = candidates.GroupBy(static occupant => occupant.Key.Group);
            candidates = networks.MaxBy(static network => network.Sum(static occupant => occupant.Held))!;
        }

        return candidates.MaxBy(static occupant => occupant.Held)!;
    }

    private Occupant GetOrAdd(CallerKey key)
    {
        if (!_occupants.TryGetValue(key, out var occupant))
        {
            occupant = new Occupant(key);
            _occupants.Add(key, occupant);
        }

        return occupant;
    }

    private void Add(Place place)
    {
        place.Node = place.Occupant.Places.AddLast(place);
        _places++;
        Count(place.Occupant, place.Amount);
    }

    private void Remove(Place place)
    {
        var occupant = place.Occupant;
        occupant.Places.Remove(place.Node!);
        _places--;
        Count(occupant, -place.Amount);
        if (occupant.Places.Count == 0)
            _occupants.Remove(occupant.Key);
    }

    private void Count(Occupant occupant, long amount)
    {
        occupant.Held += amount;
        _used += amount;
        limit.Add(amount);
    }

    /// <summary>A caller in the room.</summary>
    private sealed class Occupant(CallerKey key)
    {
        public CallerKey Key => key;

        /// <summary>The newest is last.</summary>
        public LinkedList<Place> Places { get; } = [];

        /// <summary>The sum of these places.</summary>
        public long Held { get; set; }
    }

    /// <summary>The part of the room that one waiting call holds.</summary>
    private sealed class Place(Occupant occupant, long amount, CancellationTokenSource ended)
    {
        public Occupant Occupant => occupant;

        public long Amount => amount;

        public CancellationTokenSource Ended => ended;

        /// <summary>Its entry in the occupant's places.</summary>
        public LinkedListNode<Place>? Node { get; set; }

        /// <summary>Whether an overflow has displaced this call. It is set before <see cref="Ended"/> is canceled.</summary>
        public bool IsLost { get; set; }
    }
}
