// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue.Auth;
using Raft.Protocol.V1;
using Raft.Server.Calls.Wire;

namespace Raft.Server.Calls;

/// <summary>
/// The caller of a stream or of a waiting lock. It stays logged in after its token has expired, but has only the access that its user
/// has now.
/// </summary>
/// <param name="User">Null if the call began without an identity, while authentication was off.</param>
/// <param name="PasswordStamp">Identifies the password of the login, or is 0 for a certificate.</param>
/// <param name="NeedsAuthentication">Whether <c>--require-auth</c> refuses this caller while authentication is off.</param>
internal sealed record LastingLogin(string? User, ulong PasswordStamp, bool NeedsAuthentication)
{
    /// <summary>Returns the identity for checks against the given state, or null if authentication is off.</summary>
    /// <exception cref="RpcException">The caller is no longer logged in.</exception>
    public AuthIdentity? Identify(AuthState auth)
    {
        if (!auth.IsEnabled)
            return NeedsAuthentication ? throw RpcErrors.Create(AuthError.Closed) : null;
        if (User is null)
            throw RpcErrors.LogInAgain();
        if (auth.FindPasswordStamp(User) is not { } stamp)
            throw RpcErrors.Create(AuthError.PermissionDenied);
        if (PasswordStamp != 0 && PasswordStamp != stamp)
            throw RpcErrors.LogInAgain();
        return new() { User = User, AuthRevision = auth.Revision, PasswordStamp = PasswordStamp };
    }

    /// <summary>Whether the caller's access can differ between two states. Changes to other users and their roles do not count.</summary>
    public bool IsAffected(AuthState before, AuthState after) =>
        before.IsEnabled != after.IsEnabled || (User is not null && !after.HasSameRecords(before, User));
}
