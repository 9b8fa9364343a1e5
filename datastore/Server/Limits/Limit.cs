// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Grpc.Core;

namespace Raft.Server.Limits;

internal enum LimitUnit
{
    Count,
    Bytes,
    Seconds,
    PercentOfCore,
}

/// <summary>How the callers divide the capacity of a limit.</summary>
internal enum Sharing
{
    /// <summary>Calls are served in the order of their arrival.</summary>
    None,

    /// <summary>Each call has the whole capacity.</summary>
    PerCall,

    /// <summary>The largest holders are refused first; see <see cref="Holder"/>.</summary>
    LargestHolders,

    /// <summary>Users take turns. Without authentication, connections do.</summary>
    UserTurns,

    /// <summary>Addresses take turns, because a login has no user yet. Those of one IPv6 network divide one turn among them.</summary>
    AddressTurns,

    /// <summary>One tenant can use everything, and gives up its newest calls when another needs their places.</summary>
    TenantPlaces,

    /// <summary>The same for addresses.</summary>
    AddressPlaces,

    /// <summary>Each user at each address can hold three quarters, and they take turns.</summary>
    ThreeQuarters,
}

/// <summary>A row of the <see cref="LimitTable"/>, with its counters. The enforcing component reports here. Thread-safe.</summary>
/// <param name="protects">This text, the outcome and the remedy appear in the manual.</param>
/// <param name="outcome">The result for a client beyond the capacity.</param>
internal sealed class Limit(string name, string protects, long size, LimitUnit unit, Sharing sharing, string outcome, string remedy)
{
    private long _used;
    private long _earlierNeed;
    private long _wanted;
    private long _waitedTicks;
    private long _refusals;

    /// <summary>Called for each refusal, with the caller's user and address.</summary>
    public event Action<Limit, string?, string>? Refused;

    public string Name => name;

    public string Protects => protects;

    public LimitUnit Unit => unit;

    public Sharing Sharing => sharing;

    public string Outcome => outcome;

    public string Remedy => remedy;

    /// <summary>The capacity while nothing is lent.</summary>
    public long Size { get; set; } = size;

    /// <summary>Returns the part of <see cref="Size"/> that is not lent to connections; see <see cref="MemoryLoan"/>.</summary>
    public Func<double>? GetKeptPart { get; set; }

    /// <summary>Set by a component that counts its use itself.</summary>
    public Func<long>? GetUsed { get; set; }

    public long Capacity => GetKeptPart is { } getKeptPart ? (long)(Size * getKeptPart()) : Size;

    /// <summary>The present use. For <see cref="Sharing.PerCall"/>, it is the most that a call has needed recently.</summary>
    public long Used => GetUsed?.Invoke() ?? Math.Max(Volatile.Read(ref _used), _earlierNeed);

    /// <summary>The amount for which calls are waiting, as far as they have stated it.</summary>
    public long Wanted => Volatile.Read(ref _wanted);

    /// <summary>The sum of all waits that have ended.</summary>
    public TimeSpan Waited => new(Volatile.Read(ref _waitedTicks));

    public long Refusals => Volatile.Read(ref _refusals);

    /// <summary>Changes the use, and returns the result.</summary>
    public long Add(long amount) => Interlocked.Add(ref _used, amount);

    /// <summary>Records the need of one call, and returns whether it is within the capacity.</summary>
    public bool Allows(long amount)
    {
        for (var most = Volatile.Read(ref _used); amount > most;)
        {
            most = Interlocked.CompareExchange(ref _used, amount, most);
        }

        return amount <= Capacity;
    }

    /// <summary>Forgets the needs that <see cref="Allows"/> recorded before the previous call of this method.</summary>
    public void ForgetOldNeeds()
    {
        if (sharing == Sharing.PerCall)
            _earlierNeed = Interlocked.Exchange(ref _used, 0);
    }

    /// <summary>Dispose of the result when the wait has ended.</summary>
    public Wait BeginWait(Caller? caller, long amount = 0)
    {
        Interlocked.Add(ref _wanted, amount);
        return new(this, caller, amount, Stopwatch.GetTimestamp());
    }

    public void AddWait(TimeSpan time, Caller? caller = null)
    {
        Interlocked.Add(ref _waitedTicks, time.Ticks);
        caller?.Limits.AddWait(this, time);
    }

    /// <summary>Reports the refusal of a connection.</summary>
    public void Refuse(string? user, string address)
    {
        Interlocked.Increment(ref _refusals);
        Refused?.Invoke(this, user, address);
    }

    /// <summary>Reports the refusal of a call. Its response then names this limit.</summary>
    public void Refuse(Caller caller)
    {
        caller.Limits.RefusedBy = this;
        Refuse(caller.User ?? caller.Holder?.User, caller.Host);
    }

    /// <summary>Reports the refusal of a call, and returns the exception to throw.</summary>
    public RpcException Refuse(Caller caller, Status status)
    {
        Refuse(caller);
        return new(status);
    }

    internal readonly struct Wait(Limit limit, Caller? caller, long amount, long started) : IDisposable
    {
        public void Dispose()
        {
            Interlocked.Add(ref limit._wanted, -amount);
            limit.AddWait(Stopwatch.GetElapsedTime(started), caller);
        }
    }
}
