// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Server.Accounting;
using Raft.Server.Rpc;

namespace Raft.Server.Admission;

/// <summary>
/// Limits the memory held by large responses that clients have not received yet. Without this limit, clients that request a lot of data and
/// never read it could exhaust memory. A call waits a few seconds for memory before it is rejected.
/// </summary>
internal sealed class ResponseBudget(TimeProvider time, long bytesMax, long singleBytesMax = int.MaxValue)
{
    /// <summary>
    /// Minimum size of a response that needs a reservation, in bytes. <see cref="CallLimiter"/> limits the number of smaller responses.
    /// </summary>
    public const int LargeBytes = 16 * 1024;

    /// <summary>
    /// Maximum time that a call waits for memory. This is long enough for most in-flight responses to be sent and release their memory.
    /// </summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The memory needed for a JSON gateway response, as a multiple of the protobuf message size. The factor accounts for the message
    /// on both sides of the in-process call, the JSON, and the output buffers.
    /// </summary>
    private const int JsonCopies = 7;

    /// <summary>Responses below this size never need a reservation, even if they are converted to JSON.</summary>
    public const int SmallBytes = LargeBytes / JsonCopies;

    private readonly MemoryBudget _budget = new(bytesMax);

    /// <summary>
    /// A separate budget for write responses, so that a client that never reads its responses cannot delay them. The largest write
    /// responses use the main budget instead.
    /// </summary>
    private readonly MemoryBudget _writeBudget = new(bytesMax / 2);

    private readonly long _waitingBytesMax = bytesMax;
    private long _waitingBytes;

    /// <summary>The maximum size of one response to a read, in bytes.</summary>
    public long SingleBytesMax => singleBytesMax;

    /// <summary>The total memory reserved for all responses, in bytes.</summary>
    public long ReservedBytes => _budget.ReservedBytes + _writeBudget.ReservedBytes;

    /// <summary>Whether a large response has been written but not sent yet.</summary>
    public static bool HasLargeUnsentResponse(HttpContext context) =>
        context.Features.Get<UnsentRange>() is { } range
            ? range.Bytes >= LargeBytes || !range.Writing.IsCompletedSuccessfully
            : context.Response.BodyWriter is { CanGetUnflushedBytes: true, UnflushedBytes: >= LargeBytes };

    /// <summary>Returns the memory that this call's response needs, as a multiple of the response size.</summary>
    public static int GetCopies(HttpContext context) => context.Features.Get<ResponseReservation>()?.Copies ?? 1;

    /// <summary>
    /// Declares that the response of this call will be converted to JSON. The call reserves memory for all copies in one step, because
    /// reserving it incrementally could deadlock with other calls.
    /// </summary>
    public void UseJson(HttpContext context) => Create(context, JsonCopies);

    /// <summary>Returns the call's reservation, which is released when the call completes.</summary>
    public ResponseReservation GetReservation(HttpContext context) =>
        context.Features.Get<ResponseReservation>() ?? Create(context, copies: 1);

    /// <summary>Reserves memory for a response until the call completes.</summary>
    /// <param name="bytes">The size of the response.</param>
    /// <param name="isWrite">Whether the call has changed the store. If so, the error must not suggest that the call was rejected.</param>
    /// <exception cref="RpcException">There is not enough memory: RESOURCE_EXHAUSTED, or ALREADY_EXISTS for a write.</exception>
    public ValueTask ReserveAsync(HttpContext context, long bytes, bool isWrite) =>
        IsSmall(context, bytes) ? default : ReserveLargeAsync(context, bytes, isWrite);

    /// <summary>Reserves memory for the response to a read if it is available now.</summary>
    public bool TryReserve(HttpContext context, long bytes) =>
        IsSmall(context, bytes) || GetReservation(context).Memory.TryReserve(bytes * GetCopies(context));

    /// <summary>Reserves memory for a response unless the call already did so when it read the store.</summary>
    /// <exception cref="RpcException">There is not enough memory: RESOURCE_EXHAUSTED, or ALREADY_EXISTS for a write.</exception>
    public ValueTask EnsureReservedAsync(HttpContext context, long bytes, bool isWrite) =>
        context.Features.Get<ResponseReservation>() is { Memory.Bytes: > 0 } or { WriteMemory.Bytes: > 0 }
            ? default
            : ReserveAsync(context, bytes, isWrite);

    /// <summary>Reserves memory for a single stream message. The caller disposes the reservation when the message has been sent.</summary>
    /// <param name="timeout">How long to wait for memory. The default is <see cref="Timeout"/>.</param>
    /// <exception cref="RpcException">RESOURCE_EXHAUSTED: there is not enough memory.</exception>
    public async ValueTask<Reservation> ReserveMessageAsync(HttpContext context, long bytes, TimeSpan? timeout = null)
    {
        var reservation = _budget.CreateReservation(context.Connection.RemoteIpAddress, ConnectionAccount.FindHolder(context));
        return await reservation.ReserveAsync(bytes * GetCopies(context), timeout ?? Timeout, time, context.RequestAborted)
            ? reservation
            : throw new RpcException(AdmissionErrors.NoMemoryForResponse);
    }

    /// <summary>Waits until a stream message has been sent. The stream ends if it stalls while other calls wait for memory.</summary>
    public Task AwaitSendAsync(Task sending, HttpContext context, long bytes) =>
        sending.IsCompleted || IsSmall(context, bytes) ? sending : _budget.Sends.WaitAsync(sending, context, bytes, time);

    private static bool IsSmall(HttpContext context, long bytes) => bytes < SmallBytes || bytes * GetCopies(context) < LargeBytes;

    private async ValueTask ReserveLargeAsync(HttpContext context, long bytes, bool isWrite)
    {
        var reservation = GetReservation(context);
        var totalBytes = bytes * reservation.Copies;

        // A write transaction can include a large range. Its response must not occupy the whole budget for writes.
        var memory = isWrite && totalBytes <= _writeBudget.ClientBytesMax ? reservation.WriteMemory : reservation.Memory;
        try
        {
            // The response already exists, so the waiting ones must be limited too. The first may always wait.
            var mayWait = Interlocked.Add(ref _waitingBytes, bytes) - bytes < _waitingBytesMax;
            if (!(mayWait ? await memory.ReserveAsync(totalBytes, Timeout, time, context.RequestAborted) : memory.TryReserve(totalBytes)))
            {
                throw new RpcException(isWrite ? AdmissionErrors.NoMemoryForWriteResponse(bytes) : AdmissionErrors.NoMemoryForResponse);
            }
        }
        finally
        {
            Interlocked.Add(ref _waitingBytes, -bytes);
        }
    }

    private ResponseReservation Create(HttpContext context, int copies)
    {
        var (client, holder) = (context.Connection.RemoteIpAddress, ConnectionAccount.FindHolder(context));
        var reservation = new ResponseReservation(
            _budget.CreateReservation(client, holder), _writeBudget.CreateReservation(client, holder), copies);
        context.Features.Set(reservation);
        context.Response.RegisterForDispose(reservation.Memory);
        context.Response.RegisterForDispose(reservation.WriteMemory);
        return reservation;
    }
}

/// <summary>
/// The memory reserved for a call's response, stored as an <see cref="HttpContext"/> feature. It is created on demand, so gRPC calls with
/// small responses do not have this feature.
/// </summary>
/// <param name="Memory">The memory reserved for the results of reads.</param>
/// <param name="WriteMemory">The memory reserved for the results of writes.</param>
/// <param name="Copies">The memory that the response needs, as a multiple of its size.</param>
internal sealed record ResponseReservation(Reservation Memory, Reservation WriteMemory, int Copies);
