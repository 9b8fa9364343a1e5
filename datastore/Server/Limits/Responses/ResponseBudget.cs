// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Server.Calls;
using Raft.Server.Limits.Requests;

namespace Raft.Server.Limits.Responses;

/// <summary>
/// Limits the memory held by responses that clients have not received yet. Without this limit, clients that request a lot of data and never
/// read it could exhaust memory. Each kind of response has its own budget, so that one kind cannot keep another waiting.
/// </summary>
/// <param name="bytesMax">The memory for all responses to reads.</param>
/// <param name="getKeptPart">Returns the part of that memory that is not lent to connections.</param>
internal sealed class ResponseBudget(TimeProvider time, long bytesMax, Func<double>? getKeptPart = null)
{
    /// <summary>
    /// Minimum size of a response that needs a reservation, in bytes. <see cref="CallLimiter"/> limits the number of smaller responses.
    /// </summary>
    public const int LargeBytes = 16 * 1024;

    /// <summary>Maximum time that the response to a write waits for memory. It already exists, and takes memory while it waits.</summary>
    public static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A read without a deadline fails if its queue has not moved for this long.</summary>
    public static readonly TimeSpan StandstillMax = TimeSpan.FromMinutes(1);

    /// <summary>
    /// The time in which a client must take some of a response while other calls wait. It is long because a slow client's socket accepts
    /// data in bursts of megabytes.
    /// </summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The memory needed for a JSON gateway response that is converted as a whole, as a multiple of the protobuf message size. The factor
    /// accounts for the message on both sides of the in-process call, the JSON, and the output buffers.
    /// </summary>
    private const int JsonCopies = 7;

    /// <summary>Responses below this size never need a reservation, even if they are converted to JSON.</summary>
    public const int SmallBytes = LargeBytes / JsonCopies;

    /// <summary>A response that is sent as a whole shows no progress, so its client gets a further second for each of these.</summary>
    private const int SlowBytesPerSecond = 128 * 1024;

    /// <summary>Holds the largest responses, large events, the indexes of sorted lists, and the parts that lists read ahead.</summary>
    private readonly MemoryBudget _mainBudget = new(bytesMax / 2, getKeptPart);

    /// <summary>Holds responses of up to <see cref="ShortBytesMax"/>, such as a single value.</summary>
    private readonly MemoryBudget _shortBudget = new(bytesMax / 4, getKeptPart);

    /// <summary>Holds the one part that each long list is sending. Its holders never wait for memory, so its queue keeps moving.</summary>
    private readonly MemoryBudget _partBudget = new(bytesMax / 4, getKeptPart);

    /// <summary>Holds the responses to writes. The largest ones use the main budget instead.</summary>
    private readonly MemoryBudget _writeBudget = new(bytesMax / 2);

    private readonly long _waitingBytesMax = bytesMax;
    private long _waitingBytes;

    /// <summary>The size up to which a response to a read is short, in bytes.</summary>
    public long ShortBytesMax { get; } = Math.Min(2 << 20, bytesMax / 8);

    /// <summary>The total memory reserved for all responses, in bytes.</summary>
    public long ReservedBytes =>
        _mainBudget.ReservedBytes + _shortBudget.ReservedBytes + _partBudget.ReservedBytes + _writeBudget.ReservedBytes;

    /// <summary>Whether a large response has been written but not sent yet.</summary>
    public static bool HasLargeUnsentResponse(HttpContext context) =>
        context.Response.BodyWriter is { CanGetUnflushedBytes: true, UnflushedBytes: >= LargeBytes };

    /// <summary>Returns the memory that this call's response needs, as a multiple of the response size.</summary>
    public static int GetCopies(HttpContext context) => FindReservation(context)?.Copies ?? 1;

    /// <summary>Waits until a whole response has been sent. The call ends if it stalls while other calls wait for memory.</summary>
    public static Task AwaitResponseAsync(Task sending, HttpContext context, long bytes) =>
        FindReservation(context)?.AwaitSendAsync(sending, Patience + TimeSpan.FromSeconds(bytes / SlowBytesPerSecond))
        ?? sending;

    /// <summary>Releases the memory of a call's reads before the call ends, once their results have been sent.</summary>
    public static void ReleaseReads(HttpContext context)
    {
        var reservation = FindReservation(context);
        reservation?.Release(reservation.ReadBytes);
    }

    /// <summary>
    /// Declares that the response of this call will be converted to JSON. The call reserves memory for all copies in one step, because
    /// reserving it incrementally could deadlock with other calls.
    /// </summary>
    public void UseJson(HttpContext context) => Create(context, JsonCopies);

    /// <summary>Returns the call's reservation, which is released when the call completes.</summary>
    public ResponseReservation GetReservation(HttpContext context) =>
        FindReservation(context) ?? Create(context, copies: 1);

    /// <summary>Creates the reservations for the part that a list is sending, and for those that it reads ahead.</summary>
    public (Reservation Turn, Reservation Spare) CreateListReservations(HttpContext context, bool isShort) =>
        (Open(isShort ? _shortBudget : _partBudget, context), Open(_mainBudget, context));

    /// <summary>Reserves memory for a response until the call completes.</summary>
    /// <param name="bytes">The size of the response.</param>
    /// <param name="isWrite">Whether the call has changed the store. If so, the error must not suggest that the call was rejected.</param>
    /// <exception cref="RpcException">There is not enough memory: RESOURCE_EXHAUSTED, or ALREADY_EXISTS for a write.</exception>
    public ValueTask ReserveAsync(HttpContext context, long bytes, bool isWrite) =>
        IsSmall(context, bytes) ? default : ReserveLargeAsync(context, bytes, isWrite);

    /// <summary>Reserves memory for the response to a read if it is available now.</summary>
    public bool TryReserve(HttpContext context, long bytes) =>
        IsSmall(context, bytes) || GetReservation(context).TryReserve(bytes * GetCopies(context), IsShort(context, bytes));

    /// <summary>Whether a further response of this size leaves the call within <see cref="ShortBytesMax"/>.</summary>
    public bool IsShort(HttpContext context, long bytes) =>
        GetReservation(context) is var reservation && (reservation.ReadBytes / reservation.Copies) + bytes <= ShortBytesMax;

    /// <summary>Reserves memory for a response unless the call already did so when it read the store.</summary>
    /// <exception cref="RpcException">There is not enough memory: RESOURCE_EXHAUSTED, or ALREADY_EXISTS for a write.</exception>
    public ValueTask EnsureReservedAsync(HttpContext context, long bytes, bool isWrite) =>
        FindReservation(context) is { ReadBytes: > 0 } or { Write.Bytes: > 0 }
            ? default
            : ReserveAsync(context, bytes, isWrite);

    /// <summary>Waits for a read's turn: until its deadline, or without one, for as long as the queue moves.</summary>
    /// <exception cref="RpcException">DEADLINE_EXCEEDED, or RESOURCE_EXHAUSTED if the queue stands still.</exception>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public async Task AwaitTurnAsync(HttpContext context, Reservation memory, long bytes)
    {
        var deadline = Call.Of(context).Deadline;
        var timeout = deadline.Timeout is null ? StandstillMax : TimeSpan.MaxValue;
        if (!await deadline.WaitAsync(ended => memory.ReserveAsync(bytes, timeout, time, ended, isTimeoutPerMove: true)))
        {
            throw new RpcException(LimitErrors.NoMemoryForResponse);
        }
    }

    /// <summary>Reserves memory for a single stream message. The caller disposes the reservation when the message has been sent.</summary>
    /// <exception cref="RpcException">RESOURCE_EXHAUSTED: there is not enough memory.</exception>
    public async ValueTask<Reservation> ReserveMessageAsync(HttpContext context, long bytes, TimeSpan timeout)
    {
        var reservation = Open(_mainBudget, context);
        return await reservation.ReserveAsync(bytes * GetCopies(context), timeout, time, context.RequestAborted)
            ? reservation
            : throw new RpcException(LimitErrors.NoMemoryForResponse);
    }

    /// <summary>
    /// Waits until an event has been sent. The stream ends if that takes three seconds, and one per MiB, while other calls wait for memory.
    /// That is less than <see cref="Patience"/>, because its client can resume it without loss.
    /// </summary>
    public Task AwaitSendAsync(Task sending, HttpContext context, long bytes) => sending.IsCompleted || IsSmall(context, bytes)
        ? sending
        : _mainBudget.Sends.WaitAsync(sending, context, TimeSpan.FromSeconds(3 + (bytes >> 20)), time);

    private static ResponseReservation? FindReservation(HttpContext context) => Call.Of(context).Caller.MetLimits?.ResponseMemory;

    private static bool IsSmall(HttpContext context, long bytes) => bytes < SmallBytes || bytes * GetCopies(context) < LargeBytes;

    private static Reservation Open(MemoryBudget budget, HttpContext context) =>
        budget.CreateReservation(Call.Of(context).Caller, Call.Of(context).Caller.Holder);

    private async ValueTask ReserveLargeAsync(HttpContext context, long bytes, bool isWrite)
    {
        var reservation = GetReservation(context);
        var totalBytes = bytes * reservation.Copies;

        // A write transaction can include a large range. Its response must not occupy the whole budget for writes.
        var memory = !isWrite ? reservation.ForRead(IsShort(context, bytes))
            : totalBytes <= _writeBudget.ClientBytesMax ? reservation.Write
            : reservation.Main;
        try
        {
            // The response already exists, so the waiting ones must be limited too. The first may always wait.
            var mayWait = Interlocked.Add(ref _waitingBytes, bytes) - bytes < _waitingBytesMax;
            if (mayWait && !isWrite)
            {
                await AwaitTurnAsync(context, memory, totalBytes);
            }
            else if (!await memory.ReserveAsync(totalBytes, mayWait ? WriteTimeout : TimeSpan.Zero, time, context.RequestAborted))
            {
                throw new RpcException(isWrite ? LimitErrors.NoMemoryForWriteResponse(bytes) : LimitErrors.NoMemoryForResponse);
            }
        }
        finally
        {
            Interlocked.Add(ref _waitingBytes, -bytes);
        }
    }

    private ResponseReservation Create(HttpContext context, int copies)
    {
        var reservation = new ResponseReservation(
            Open(_shortBudget, context), Open(_mainBudget, context), Open(_writeBudget, context), copies, context, time);
        Call.Of(context).Caller.Limits.ResponseMemory = reservation;
        context.Response.RegisterForDispose(reservation);
        return reservation;
    }
}
