// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.Protocol.Etcd;

namespace Raft.Server.Calls.Authentication;

/// <summary>Verifies login credentials. A failed login takes the same amount of time whether or not the user exists.</summary>
internal static class PasswordCheck
{
    /// <summary>Returns the reason for rejecting the login, or null if the password is correct.</summary>
    /// <exception cref="Grpc.Core.RpcException">Too many logins are pending.</exception>
    public static async Task<StoreError?> RunAsync(
        AuthState auth, PasswordHashing passwords, KnownPasswords known, AuthenticateRequest request, Call call,
        CancellationToken cancellation)
    {
        if (!auth.IsEnabled)
        {
            return AuthError.NotEnabled;
        }

        var user = auth.FindUser(request.Name);
        var isCorrect = await passwords.MatchesAsync(request.Password, user, known, call.Caller, call.Deadline, cancellation);
        return isCorrect ? null
            : user is { NoPassword: true } ? AuthError.NoPasswordUser
            : AuthError.Failed;
    }
}
