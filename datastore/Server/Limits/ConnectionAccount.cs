// SPDX-License-Identifier: Apache-2.0

using System.Net;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Raft.Server.Settings;

namespace Raft.Server.Limits;

/// <summary>Each connection can hold one of each of these, regardless of the limits.</summary>
[Flags]
internal enum PrepaidCall
{
    None = 0,
    WatchStream = 1,
    RenewalStream = 2,

    /// <summary>A refused watch stream, during the pause before its error.</summary>
    Refusal = 4,
}

/// <summary>
/// A connection's entry in the <see cref="CallerAccounts"/>, stored as a connection feature. The connection counts for its address until
/// its first user is known. A proxy can carry the streams of several users, so each of them gets a holder. Thread-safe.
/// </summary>
internal sealed class ConnectionAccount : IDisposable
{
    private readonly Lock _lock = new();
    private readonly CallerAccounts _accounts;
    private readonly Holder _anonymous;
    private readonly int _bytes;

    /// <summary>The anonymous holder, and one for each user. The array is replaced under the lock, and can be read without it.</summary>
    private volatile Holder[] _holders;

    private volatile Holder _owner;
    private bool _isClosed;
    private int _prepaidCalls;

    private ConnectionAccount(CallerAccounts accounts, Holder anonymous, int bytes)
    {
        (_accounts, _anonymous, _owner, _bytes) = (accounts, anonymous, anonymous, bytes);
        _holders = [anonymous];
        Charge(1);
    }

    /// <summary>The holder of the connection itself, and of its short calls.</summary>
    public Holder Owner => _owner;

    public ConnectionWork Work { get; } = new();

    /// <summary>Returns null if the connection is refused.</summary>
    /// <param name="bytes">The memory that the connection needs without any call.</param>
    public static ConnectionAccount? TryOpen(CallerAccounts accounts, EndPoint? remote, int bytes)
    {
        var holder = accounts.Open(user: null, Caller.NameOf((remote as IPEndPoint)?.Address));
        if (accounts.CheckConnection(holder) is not { } limit)
        {
            return new(accounts, holder, bytes + (accounts.ConnectionsPrepay ? MemoryLimits.PrepaidBytes : 0));
        }

        limit.Refuse(user: null, holder.Address!);
        accounts.Close(holder);
        return null;
    }

    /// <summary>Returns the holder for the user of a call. If that is refused, it closes the connection and returns null.</summary>
    public static Holder? Identify(HttpContext context, Caller caller, string user)
    {
        var holder = context.Features.GetRequiredFeature<ConnectionAccount>().Identify(caller, user);
        if (holder is null)
        {
            context.Features.Get<IConnectionLifetimeNotificationFeature>()?.RequestClose();
        }

        return holder;
    }

    /// <summary>Returns the holder for a user's calls, or null if this is the first user, and must not have another connection.</summary>
    public Holder? Identify(Caller caller, string user)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return null;
            }

            var holder = GetHolder(user);
            if (_owner == _anonymous)
            {
                if (_accounts.CheckConnection(holder) is { } limit)
                {
                    caller.Limits.RefusedBy = limit;
                    limit.Refuse(user, holder.Address!);
                    return null;
                }

                Charge(-1);
                _owner = holder;
                Charge(1);
            }

            return holder;
        }
    }

    /// <summary>Returns whether the connection had no such call. If so, pass it to <see cref="Vacate"/> in the end.</summary>
    public bool TryOccupy(PrepaidCall kind) => (Interlocked.Or(ref _prepaidCalls, (int)kind) & (int)kind) == 0;

    public void Vacate(PrepaidCall kind) => Interlocked.And(ref _prepaidCalls, ~(int)kind);

    public bool Holds(Resource resource) => Array.Exists(_holders, holder => holder[resource] > 0);

    /// <inheritdoc cref="Holder.WriteOff"/>
    public void WriteOff() => Array.ForEach(_holders, static holder => holder.WriteOff());

    public void Dispose()
    {
        lock (_lock)
        {
            _isClosed = true;
            Charge(-1);
            foreach (var holder in _holders)
            {
                _accounts.Close(holder);
            }
        }
    }

    private Holder GetHolder(string user)
    {
        if (Array.Find(_holders, holder => holder.User == user) is { } known)
        {
            return known;
        }

        var added = _accounts.Open(user, _anonymous.Address!);
        _holders = [.. _holders, added];
        return added;
    }

    private void Charge(int sign)
    {
        _owner.Add(Resource.Connections, sign);
        _owner.Add(Resource.Bytes, sign * _bytes);
    }
}
