// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.Server.Calls.Authentication;

/// <summary>Issues and reads the kind of token that <c>--auth-token</c> selects (etcd: <c>TokenProvider</c>). Thread-safe.</summary>
/// <remarks>A token only identifies its user. The store checks that user's password stamp and permissions.</remarks>
internal interface ITokens
{
    /// <summary>Returns a token for a user whose password has been verified against the given state.</summary>
    /// <exception cref="Grpc.Core.RpcException">This member cannot issue tokens.</exception>
    IssuedToken Issue(AuthState auth, string user);

    /// <summary>Returns the caller of a request, or null if the token is invalid or has expired.</summary>
    ValueTask<AuthIdentity?> IdentifyAsync(Node.Node node, string token);

    /// <summary>Returns the caller of a stream of renewals, or null. A token of this cluster counts even after it has expired.</summary>
    ValueTask<AuthIdentity?> IdentifyRenewerAsync(ConcurrentStore store, string token);

    /// <summary>Returns the name of a token's user, or null. It never waits, so it can miss a new token.</summary>
    string? FindUser(ConcurrentStore store, string token);

    /// <summary>Records a use of the token, which postpones its expiry if that depends on idle time.</summary>
    void MarkUsed(ConcurrentStore store, string token);
}

/// <param name="Grant">Must be applied before the members accept the token. Null if they can verify the token without it.</param>
internal readonly record struct IssuedToken(string Text, TokenGrant? Grant);
