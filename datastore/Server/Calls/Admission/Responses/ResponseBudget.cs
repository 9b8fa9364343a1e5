// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Server.Limits;
using Raft.Server.Logs.Audit;

namespace Raft.Server.Calls.Admission.Responses;

/// <summary>
/// Limits the memory held by responses that clients have not received yet. Without this limit, clients that request a lot of data and never
/// read it could exhaust memory. Each kind of response has its own limit, so that one kind cannot keep another waiting.
/// </summary>
internal sealed class ResponseBudget(LimitTable limits, TimeProvider time)
{
    /// <summary>Minimum size of a response that needs a permit, in bytes. The limit on open calls bounds the smaller ones.</summary>
    public const int LargeBytes = 16 * 1024;

    /// <summary>Responses below this size never need a permit, even if they are converted to JSON.</summary>
    public const int SmallBytes = LargeBytes / JsonCopies;

    /// <summary>Maximum time that the response to a write waits for memory. It already exists, and takes memory while it waits.</summary>
    public static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The memory for a message of a JSON stream, as a multiple of its size in Protobuf. It is converted as a whole, so the factor
    /// accounts for the message on both sides of the in-process call, the JSON, and the output buffers.
    /// </summary>
    private const int JsonCopies = 7;

    /// <summary>A response that is sent as a whole shows no progress, so its client gets a further second for each of these.</summary>
    private const int SlowBytesPerSecond = 128 * 1024;

    /// <summary>
    /// The time in which a client must take some of a response while other calls wait. It is long because a slow client's socket accepts
    /// data in bursts of megabytes.
    /// </summary>
    private static readonly TimeSpan StallTime = TimeSpan.FromSeconds(30);

    private readonly FairLimiter _large = new(limits.LargeResponses, Resource.ResponseBytes);
    private readonly FairLimiter _short = new(limits.ShortResponses, Resource.ResponseBytes);

    /// <summary>Its holders never wait for memory, so its queue keeps moving.</summary>
    private readonly FairLimiter _listParts = new(limits.ListParts, Resource.ResponseBytes);

    private readonly FairLimiter _writes = new(limits.WriteResponses, Resource.ResponseBytes);

    /// <summary>A read without a deadline fails if its queue has not moved for this long.</summary>
    public TimeSpan StandstillMax { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>The size up to which a response to a read is short, in bytes.</summary>
    public long ShortBytesMax => Math.Min(2 << 20, limits.ShortResponses.Size / 2);

    /// <summary>The total memory of all responses, in bytes.</summary>
    public long ReservedBytes => _large.Limit.Used + _short.Limit.Used + _listParts.Limit.Used + _writes.Limit.Used;

    /// <summary>Whether a large response has been written but not sent yet.</summary>
    public static bool HasLargeUnsentResponse(HttpContext context) =>
        context.Response.BodyWriter is { CanGetUnflushedBytes: true, UnflushedBytes: >= LargeBytes };

    /// <summary>Returns the memory that this call's response needs, as a multiple of the response size.</summary>
    public static int GetCopies(HttpContext context) => FindPermits(context)?.Copies ?? 1;

    /// <summary>Releases the memory of a call's reads before the call ends, once their results have been sent.</summary>
    public static void ReleaseReads(HttpContext context)
    {
        var permits = FindPermits(context);
        permits?.Release(permits.ReadBytes);
    }

    /// <summary>
    /// Declares that this call is a JSON stream. It reserves memory for all copies of a message in one step, because reserving it
    /// incrementally could deadlock with other calls.
    /// </summary>
    public void UseJsonStream(HttpContext context) => CreatePermits(context, JsonCopies);

    /// <summary>Returns the call's permits, which are released when the call completes.</summary>
    public ResponsePermits GetPermits(HttpContext context) => FindPermits(context) ?? CreatePermits(context, copies: 1);

    /// <summary>Creates the permits for the part that a list is sending, and for those that it reads ahead.</summary>
    public (Permit Current, Permit Spare) CreateListPermits(HttpContext context, bool isShort) =>
        ((isShort ? _short : _listParts).CreatePermit(Call.Of(context).Caller), _large.CreatePermit(Call.Of(context).Caller));

    /// <summary>Reserves memory for the response to a read if it is available now.</summary>
    public bool TryReserve(HttpContext context, long bytes) =>
        IsSmall(context, bytes) || GetPermits(context).TryGrow(bytes * GetCopies(context), IsShort(context, bytes));

    /// <summary>Reserves memory for the complete response to a read, until the call ends.</summary>
    /// <inheritdoc cref="AwaitTurnAsync" path="/exception"/>
    public async ValueTask ReserveForReadAsync(HttpContext context, long bytes)
    {
        if (!IsSmall(context, bytes) && GetPermits(context) is var permits)
        {
            var permit = IsShort(context, bytes) ? permits.Short : permits.Large;
            await ReserveCompleteAsync(permit, bytes, LimitErrors.NoMemoryForResponse, () => TryAwaitTurnAsync(context, permit, bytes));
        }
    }

    /// <summary>Reserves memory for the response to a write, until the call ends.</summary>
    /// <exception cref="RpcException">ALREADY_EXISTS, or RESOURCE_EXHAUSTED for a transaction that has changed nothing.</exception>
    public ValueTask ReserveForWriteAsync(HttpContext context, IMessage response) =>
        ResponseSize.Of(response) is var bytes && IsSmall(context, bytes) ? default : ReserveForLargeWriteAsync(context, response, bytes);

    /// <summary>Reserves memory for a response unless the call has already done so.</summary>
    public ValueTask EnsureReservedAsync(HttpContext context, IMessage response) =>
        FindPermits(context) is { ReadBytes: > 0 } or { Write.Amount: > 0 } ? default
        : Call.Of(context).Effect == CallEffect.None ? ReserveForReadAsync(context, response.CalculateSize())
        : ReserveForWriteAsync(context, response);

    /// <summary>Waits for a read's turn: until its deadline, or without one, for as long as the queue moves.</summary>
    /// <exception cref="RpcException">DEADLINE_EXCEEDED, or RESOURCE_EXHAUSTED if the queue stands still.</exception>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public async Task AwaitTurnAsync(HttpContext context, Permit permit, long bytes)
    {
        if (!await TryAwaitTurnAsync(context, permit, bytes))
            throw permit.Limit.Refuse(permit.Caller!, LimitErrors.NoMemoryForResponse);
    }

    /// <summary>Reserves memory for a single stream message. The caller disposes the permit when the message has been sent.</summary>
    /// <inheritdoc cref="Permit.GrowAsync" path="/param[@name='waited']"/>
    /// <exception cref="RpcException">RESOURCE_EXHAUSTED: there is not enough memory.</exception>
    public async ValueTask<Permit> ReserveMessageAsync(HttpContext context, long bytes, TimeSpan timeout, TimeSpan waited = default)
    {
        var permit = _large.CreatePermit(Call.Of(context).Caller);
        return await permit.GrowAsync(bytes * GetCopies(context), timeout, time, context.RequestAborted, waited: waited)
            ? permit
            : throw permit.Limit.Refuse(permit.Caller!, LimitErrors.NoMemoryForResponse);
    }

    /// <summary>Waits until a response, or a part of one, has been sent. The call ends if it stalls while others need its memory.</summary>
    public Task AwaitSendAsync(Task sending, HttpContext context, long bytes) =>
        AwaitSendAsync(sending, context, StallTime + TimeSpan.FromSeconds(bytes / SlowBytesPerSecond));

    /// <summary>The same for an event. Its client gets less time, because it can resume the stream without loss.</summary>
    public Task AwaitEventAsync(Task sending, HttpContext context, long bytes) =>
        AwaitSendAsync(sending, context, TimeSpan.FromSeconds(3 + (bytes >> 20)));

    private static ResponsePermits? FindPermits(HttpContext context) => Call.Of(context).Caller.MetLimits?.ResponseMemory;

    private static bool IsSmall(HttpContext context, long bytes) => bytes < SmallBytes || bytes * GetCopies(context) < LargeBytes;

    private bool IsShort(HttpContext context, long bytes) =>
        GetPermits(context) is var permits && (permits.ReadBytes / permits.Copies) + bytes <= ShortBytesMax;

    private async Task AwaitSendAsync(Task sending, HttpContext context, TimeSpan stallTime)
    {
        if (sending.IsCompletedSuccessfully)
            return;

        var caller = Call.Of(context).Caller;
        using var wait = caller.Work?.WaitForClient();
        await caller.Limits.AwaitSendAsync(sending, context, stallTime, time);
    }

    private ValueTask<bool> TryAwaitTurnAsync(HttpContext context, Permit permit, long bytes)
    {
        var deadline = Call.Of(context).Deadline;
        var timeout = deadline.Timeout is null ? StandstillMax : TimeSpan.MaxValue;
        return deadline.WaitAsync(ended => permit.GrowAsync(bytes, timeout, time, ended, isTimeoutPerMove: true));
    }

    private ValueTask ReserveForLargeWriteAsync(HttpContext context, IMessage response, long bytes)
    {
        // A write transaction can include a large range. Its response must not occupy all memory for writes.
        var permits = GetPermits(context);
        var permit = bytes <= _writes.ShareMax ? permits.Write : permits.Large;
        var refusal = response is TxnResponse && !ResponseFacts.HasChanges(response)
            ? LimitErrors.NoMemoryForResponse
            : LimitErrors.NoMemoryForWriteResponse(bytes);
        return ReserveCompleteAsync(permit, bytes, refusal, () => permit.GrowAsync(bytes, WriteTimeout, time, context.RequestAborted));
    }

    /// <summary>A complete response takes memory while it waits, so the waiting ones are limited too. The first may always wait.</summary>
    private async ValueTask ReserveCompleteAsync(Permit permit, long bytes, Status refusal, Func<ValueTask<bool>> wait)
    {
        var (waiting, caller) = (limits.WaitingResponses, permit.Caller!);
        try
        {
            var mayWait = waiting.Add(bytes) - bytes < waiting.Capacity;
            if (mayWait ? !await wait() : !permit.TryGrow(bytes))
                throw (mayWait ? permit.Limit : waiting).Refuse(caller, refusal);
        }
        finally
        {
            waiting.Add(-bytes);
        }
    }

    private ResponsePermits CreatePermits(HttpContext context, int copies)
    {
        var caller = Call.Of(context).Caller;
        var permits = new ResponsePermits(_short.CreatePermit(caller), _large.CreatePermit(caller), _writes.CreatePermit(caller), copies);
        context.Response.RegisterForDispose(permits);
        return caller.Limits.ResponseMemory = permits;
    }
}
