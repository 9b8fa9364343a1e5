// SPDX-License-Identifier: Apache-2.0

using Raft.Serving;

namespace Raft.Server.BackgroundTasks;

/// <summary>Removes simple tokens that have been unused for longer than their TTL. Each member cleans up its own token table.</summary>
internal sealed class TokenCleanup(TokenTable tokens, TimeSpan ttl, TimeProvider time)
{
    public void RemoveExpired() => tokens.RemoveUnusedSince((time.GetUtcNow() - ttl).ToUnixTimeMilliseconds());
}
