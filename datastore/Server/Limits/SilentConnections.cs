// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>
/// The connections whose clients may have vanished, or may only be cut off for a while. They stay open as long as no other client needs
/// their capacity. Thread-safe.
/// </summary>
internal sealed class SilentConnections
{
    /// <summary>A call that ignores the end of its connection must not hold up those that wait for its capacity.</summary>
    private static readonly TimeSpan ClosingTimeMax = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();

    /// <summary>In the order in which they were marked, so the first has been silent for the longest time.</summary>
    private readonly LinkedList<ISilentConnection> _connections = [];

    private readonly Dictionary<ISilentConnection, LinkedListNode<ISilentConnection>> _nodes = [];
    private volatile Task _closing = Task.CompletedTask;

    /// <summary>Raised with each closed connection, and with the limit that needed it. That is null after the timeout.</summary>
    public event Action<ISilentConnection, Limit?>? Closed;

    public int Count => _connections.Count;

    /// <summary>Does nothing if the connection is marked already.</summary>
    public void Mark(ISilentConnection connection)
    {
        lock (_lock)
        {
            if (!connection.Ended.IsCompleted && !_nodes.ContainsKey(connection))
                _nodes.Add(connection, _connections.AddLast(connection));
        }
    }

    /// <summary>Returns whether the connection was marked.</summary>
    public bool Unmark(ISilentConnection connection)
    {
        lock (_lock)
        {
            if (!_nodes.Remove(connection, out var node))
                return false;
            _connections.Remove(node);
            return true;
        }
    }

    /// <summary>Closes the oldest connection that holds some of a resource. Returns false if there is none.</summary>
    public bool TryCloseOldest(Limit neededBy, Resource resource) => TryCloseOldest(neededBy, account => account.Holds(resource));

    /// <summary>Closes the oldest connection that is in the way. Returns false if there is none.</summary>
    public bool TryCloseOldest(Limit neededBy, Func<ConnectionAccount, bool> isInTheWay)
    {
        while (Count > 0 && FindOldest(isInTheWay) is { } oldest)
        {
            if (!oldest.IsStillSilent)
                Unmark(oldest);
            else if (Close(oldest, neededBy))
                return true;
        }

        return false;
    }

    /// <summary>Resets a marked connection, and frees its account at once. Returns false if it is no longer marked.</summary>
    public bool Close(ISilentConnection connection, Limit? neededBy)
    {
        if (!Unmark(connection))
            return false;

        connection.Account?.WriteOff();
        connection.Reset();
        _closing = connection.Ended.WaitAsync(ClosingTimeMax);
        Closed?.Invoke(connection, neededBy);
        return true;
    }

    /// <summary>Waits until the latest closed connection has also released what its account does not cover, such as its watchers.</summary>
    public async ValueTask WaitForReleaseAsync() => await _closing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Call this when the member stops, which would otherwise wait for the calls of these clients.</summary>
    public void ResetAll()
    {
        ISilentConnection[] connections;
        lock (_lock)
            connections = [.. _connections];
        foreach (var connection in connections)
            connection.Reset();
    }

    private ISilentConnection? FindOldest(Func<ConnectionAccount, bool> isInTheWay)
    {
        lock (_lock)
            return _connections.FirstOrDefault(connection => connection.Account is { } account && isInTheWay(account));
    }
}
