// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;

namespace Raft.KeyValue.Auth;

/// <summary>
/// A change to the set of valid auth tokens. Tokens are not part of the stored data: each member keeps them in memory, and updates them
/// after it has committed the transaction.
/// </summary>
public abstract record TokenChange
{
    private TokenChange()
    {
    }

    /// <summary>A user has authenticated.</summary>
    /// <param name="Token">The user and the token hash.</param>
    /// <param name="TimeUnixMs">The time at which the command was proposed, in Unix milliseconds.</param>
    public sealed record Granted(TokenGrant Token, long TimeUnixMs) : TokenChange;

    /// <summary>All tokens of a user have become invalid.</summary>
    /// <param name="User">The name of the user.</param>
    public sealed record UserRevoked(string User) : TokenChange;

    /// <summary>All tokens have become invalid.</summary>
    public sealed record AllRevoked : TokenChange;
}
