// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node.Requests;

/// <summary>
/// Limits the number and the total size of the pending requests, so that overload causes rejections instead of memory exhaustion.
/// Thread-safe.
/// </summary>
internal sealed class PendingRequestLimiter(int requestsMax, long bytesMax)
{
    private long _requests;
    private long _bytes;

    public long PendingRequests => Volatile.Read(ref _requests);

    public long PendingBytes => Volatile.Read(ref _bytes);

    /// <summary>
    /// Admits a request, or returns the error for the exceeded limit. The size limit does not apply if no other request is pending.
    /// </summary>
    public NodeError? Admit(int bytes)
    {
        var requests = Interlocked.Increment(ref _requests);
        var total = Interlocked.Add(ref _bytes, bytes);
        if (requests <= requestsMax && (total <= bytesMax || requests == 1))
            return null;
        Release(bytes);
        return requests > requestsMax ? NodeError.TooManyPendingRequests : NodeError.TooManyPendingBytes;
    }

    public void Release(int bytes)
    {
        Interlocked.Decrement(ref _requests);
        Interlocked.Add(ref _bytes, -bytes);
    }
}
