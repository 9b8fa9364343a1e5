// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Node.Inputs;

namespace Raft.Node.Requests;

/// <summary>
/// A request whose caller is waiting for the response. It counts towards the limits of <see cref="PendingRequestLimiter"/> until it is
/// completed, which happens no later than its deadline.
/// </summary>
/// <param name="limiter">Null if the request is the member's own, and bypasses the <see cref="RequestIntake"/>.</param>
/// <param name="bytes">The request size in bytes.</param>
/// <param name="deadline">The tick at which the request expires.</param>
internal abstract class PendingResponse(PendingRequestLimiter? limiter, int bytes, long deadline) : Input
{
    private bool _isAdmitted = true;

    public long Deadline => deadline;

    public override int Bytes => bytes;

    public bool IsCompleted { get; private set; }

    /// <summary>
    /// The list that contains this request, or null. The list maintains this property, <see cref="Previous"/> and <see cref="Next"/>.
    /// </summary>
    public Deadlines? List { get; set; }

    public PendingResponse? Previous { get; set; }

    public PendingResponse? Next { get; set; }

    /// <summary>Rejects the request because its deadline has passed.</summary>
    public abstract void Expire(Term term);

    /// <summary>
    /// Runs on the caller's thread after the request has been admitted. Allocate memory here, so that rejected requests remain cheap.
    /// </summary>
    public virtual void OnAdmitted()
    {
    }

    /// <summary>Rejects a request that was not admitted and therefore does not count towards the limits.</summary>
    public void RejectUnadmitted(NodeError error)
    {
        _isAdmitted = false;
        Reject(error);
    }

    /// <summary>Marks the request as completed and releases its admission budget. Returns false if it was already completed.</summary>
    protected bool TryComplete()
    {
        if (IsCompleted)
            return false;
        IsCompleted = true;
        List?.Remove(this);
        if (_isAdmitted)
            limiter?.Release(bytes);
        return true;
    }
}

/// <param name="completionOptions">Determines where the caller's continuations run.</param>
/// <param name="bytes">The request size in bytes.</param>
/// <param name="deadline">The tick at which the request expires.</param>
internal abstract class PendingResponse<T>(TaskCreationOptions completionOptions, PendingRequestLimiter? limiter, int bytes, long deadline)
    : PendingResponse(limiter, bytes, deadline)
{
    private readonly TaskCompletionSource<T> _response = new(completionOptions);

    public Task<T> Response => _response.Task;

    public void Complete(T response)
    {
        if (TryComplete())
            _response.SetResult(response);
    }

    public void Reject(NodeError error, bool isDefiniteError) => Fail(new RequestRejectedException(error, isDefiniteError));

    public void Fail(Exception error)
    {
        if (TryComplete())
            _response.SetException(error);
    }
}
