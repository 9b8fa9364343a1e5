// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Commands;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.Server.Options;

namespace Raft.Server.Limits;

/// <summary>
/// Counts each caller's resources, and decides whether it may take more (see <see cref="Holder"/>). Nothing that is open is taken
/// away. Thread-safe.
/// </summary>
/// <param name="waitingWrites">Writes that wait have their own limit, so that they cannot keep other calls out.</param>
internal sealed class CallerAccounts(
    ServerOptions options, long connectionsMax, Func<int> waitingWrites, TimeProvider time, ILogger<CallerAccounts> logger)
{
    /// <summary>Streams and connections leave one part in this many to short calls.</summary>
    private const int ReserveParts = 16;

    private const int ListedMax = 100;
    private const int StreamBufferBytesMin = 4 * 1024, StreamBufferBytesMax = 64 * 1024;

    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly Lock _lock = new();
    private readonly Holder _total = new(parent: null, multiple: 0);
    private readonly Dictionary<(string? User, string? Address), Holder> _holders = [];
    private readonly long _callsMax = options.OpenCallsMax;
    private readonly long _bytesMax = options.Memory.GetCallerBytes(options.OpenCallsMax);
    private readonly long _watchesMax = options.WatchersMax;
    private readonly long _streamBufferBytes = options.Memory.UnsentEventBytes / 2;
    private long? _loggedAt;

    /// <summary>The bytes that a stream may write ahead of its client. A client that stops reading holds them.</summary>
    public int StreamBufferBytes =>
        (int)Math.Clamp(_streamBufferBytes / Math.Max(1, CountStreams(_total)), StreamBufferBytesMin, StreamBufferBytesMax);

    /// <summary>
    /// The part of their memory that the responses to reads keep. They lend most of it to a fleet, because a response also fills the
    /// buffers of its connection. If thousands of clients list at once, those hold several times as much.
    /// </summary>
    public double KeptResponsePart => Math.Max(1 / 8.0, KeptPart);

    /// <summary>The part of its memory that the largest write keeps.</summary>
    public double KeptWritePart => Math.Max(1 / 3.0, KeptPart);

    /// <summary>Whether connections set memory aside for calls. A lowered limit on calls applies to all of them.</summary>
    public bool ConnectionsPrepay { get; } = options.OpenCallsMax >= options.Memory.OpenCalls;

    /// <summary>Connections and streams own a third of their memory, and borrow the rest from other budgets.</summary>
    private double KeptPart => Math.Min(1, 1.5 * (_bytesMax - _total[Resource.Bytes]) / _bytesMax);

    private long ShortCalls => Math.Max(0, _total[Resource.ShortCalls] - waitingWrites());

    private long FreeCalls => _callsMax - _total[Resource.Streams] - ShortCalls;

    private long FreeBytes => _bytesMax - _total[Resource.Bytes] - (ShortCalls * MemoryLimits.CallBytes);

    private long UnreservedBytes => FreeBytes - (_bytesMax / ReserveParts);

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

    /// <summary>
    /// Connections stop at half the usual multiple, so that the other clients at the same address can still open streams. That leaves a
    /// reserve of descriptors too.
    /// </summary>
    public bool MayConnect(Holder holder) =>
        (holder.MayTake(Resource.Bytes, UnreservedBytes / 2)
            && holder.MayTake(Resource.Connections, connectionsMax - _total[Resource.Connections]))
        || Refuse(holder, "connections");

    public bool MayStartStream(Holder holder) =>
        (holder.MayTake(Resource.Streams, FreeCalls - (_callsMax / ReserveParts)) && holder.MayTake(Resource.Bytes, UnreservedBytes))
        || Refuse(holder, "streams");

    /// <summary>Only other short calls count against a caller, so that one with many streams can still read, write and renew.</summary>
    public bool MayStartShortCall(Holder holder) =>
        (Math.Min(FreeCalls, FreeBytes / MemoryLimits.CallBytes) is > 0 and var free && holder.MayTake(Resource.ShortCalls, free))
        || Refuse(holder, "calls");

    public bool MayWatch(Holder holder) =>
        holder.MayTake(Resource.Watches, _watchesMax - _total[Resource.Watches]) || Refuse(holder, "watches");

    /// <summary>Returns the addresses of each user that hold the most memory.</summary>
    public IReadOnlyList<Holding> Read()
    {
        lock (_lock)
        {
            return [.. _holders.Values.Where(static holder => holder.Address is not null).Select(Describe)
                .Where(static holding => holding.Bytes > 0).OrderByDescending(static holding => holding.Bytes).Take(ListedMax)];
        }
    }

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

    private Holder Refer(Holder parent, int multiple, string? user, string? address)
    {
        var holder = _holders.GetValueOrDefault((user, address)) ?? (_holders[(user, address)] = new(parent, multiple, user, address));
        holder.References++;
        return holder;
    }

    private bool Refuse(Holder holder, string things)
    {
        lock (_lock)
        {
            if (_loggedAt is { } last && time.GetElapsedTime(last) < LogInterval)
            {
                return false;
            }

            _loggedAt = time.GetTimestamp();
        }

        logger.RefusingCaller(things, Format(Describe(holder.Parent!)), string.Join("; ", Read().Take(3).Select(Format)));
        return false;

        static string Format(Holding one) =>
            $"{(one.User.Length > 0 ? $"user {KeyText.Of(one.User)} at " : "")}{one.Address} with {one.Connections} connections, "
            + $"{one.Streams} streams, {one.Calls} other calls and {one.Watches} watches ({TenantTables.Bytes(one.Bytes)})";
    }
}
