// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Protocol;
using Raft.Server.Limits;

namespace Raft.Server.Calls.Authentication;

/// <summary>
/// Logs the renewals that were refused for lack of access, because many clients and proxies hide the error until the lease has expired.
/// Each cause is logged at most once a minute, so that a frequent one does not hide the others. Thread-safe.
/// </summary>
internal sealed class RenewalLog(TimeProvider time, ILogger<RenewalLog> logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private static readonly Dictionary<StoreError, string> Causes = new()
    {
        [AuthError.UserEmpty] = "the stream has neither a token nor a user's certificate; etcd's grpc-proxy drops the tokens of renewals",
        [AuthError.InvalidToken] = "the token is invalid, or belongs to a former password; the client must log in again",
        [AuthError.OldRevision] = "the password has changed; the client must log in again",
        [AuthError.PermissionDenied] = "the user does not exist, or may not write all keys of the lease",
    };

    private readonly ConcurrentDictionary<StoreError, LogThrottle> _throttles = new();

    /// <param name="user">Null if the caller is unknown.</param>
    public void Add(long lease, string? user, string address, StoreError error)
    {
        var throttle = _throttles.GetOrAdd(error, _ => new(Interval, time));
        if (throttle.TryPass() is not { } omitted)
            return;
        var client = user is null ? address : $"user {KeyText.Of(user)} at {address}";
        var cause = Causes.GetValueOrDefault(error, error.Message);
        logger.RenewalRefused(lease, client, cause, omitted);
    }
}
