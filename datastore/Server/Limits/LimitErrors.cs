// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue;
using Raft.Node;

namespace Raft.Server.Limits;

/// <summary>
/// The gRPC statuses for calls that exceed a limit. The messages must be plain ASCII (see <see cref="Calls.Wire.EarlyRejection"/>).
/// </summary>
internal static class LimitErrors
{
    /// <summary>
    /// The status for a call that exceeds a concurrency limit. The message matches etcd's, so that etcd clients recognize the error.
    /// </summary>
    public static readonly Status TooManyCalls = new(StatusCode.ResourceExhausted, NodeError.TooManyRequests.Message);

    /// <summary>After any other code, etcd's client ends its watches, and the application lists all their keys again.</summary>
    public static readonly Status TooManyWatchStreams = new(StatusCode.Unavailable, NodeError.TooManyRequests.Message);

    public static readonly Status NoMemoryForRequest = new(
        StatusCode.ResourceExhausted,
        "raftserver: not enough memory for this request, because other large requests are in flight; retry later");

    public static readonly Status NoMemoryForResponse = new(
        StatusCode.ResourceExhausted,
        "raftserver: not enough memory for the response, because other large responses are in flight; request fewer keys or retry later");

    public static readonly Status MessageTooLarge = new(
        StatusCode.ResourceExhausted, "raftserver: the response would exceed the 2 GiB of a gRPC message; use a limit or RangeStream");

    /// <summary>etcd's client logs in for each stream. After any other code, or one of etcd's messages, it ends its watches.</summary>
    public static readonly Status TooManyLogins = new(
        StatusCode.Unavailable, "raftserver: too many logins or other calls are pending; retry later");

    /// <summary>Explains why a write that has fitted before no longer does; see <see cref="MemoryLoan"/>.</summary>
    public static Status WriteTooLarge(StoreError error, long lentBytes) => new(
        StatusCode.ResourceExhausted,
        lentBytes >> 20 > 0 ? $"{error.Message} (client connections hold a further {lentBytes >> 20} MiB of this limit)" : error.Message);

    public static Status RequestTooSlow(int bytesMin, long seconds) => new(
        StatusCode.DeadlineExceeded, $"raftserver: the request is arriving too slowly: fewer than {bytesMin} bytes in {seconds} seconds");

    public static Status ResponseTooLarge(long bytesMax) => new(
        StatusCode.ResourceExhausted, $"raftserver: the response would need more than {bytesMax >> 20} MiB of memory; request fewer keys");

    public static Status TooManyPairs(long pairsMax) => new(
        StatusCode.ResourceExhausted, $"raftserver: the response would need more than {pairsMax} key-value pairs; request fewer keys");

    public static Status ReadTooSlow(long secondsMax) => new(
        StatusCode.ResourceExhausted, $"raftserver: the read took more than {secondsMax} seconds; request fewer keys");

    /// <summary>
    /// The status for a write that was applied but whose response exceeds the budget. No client library retries after this code, whereas
    /// some do after UNAVAILABLE and RESOURCE_EXHAUSTED.
    /// </summary>
    public static Status NoMemoryForWriteResponse(long bytes) => new(
        StatusCode.AlreadyExists, $"raftserver: not enough memory for a response of {bytes} bytes; the write has been applied");
}
