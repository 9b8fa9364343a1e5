// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue.Auth;
using Raft.Server.Authentication;
using Raft.Server.Rpc;
using Raft.Serving.Watching;

namespace Raft.Server.Watching;

/// <summary>
/// The user of a stream, if the operator manages that user. Its access is checked for as long as the stream is open. As in etcd, the access
/// of other users is checked only when a watch is created.
/// </summary>
/// <param name="OwnRole">Distinguishes the user from a later one with the same name.</param>
/// <param name="PasswordHash">The password with which the user logged in, or null if a certificate identifies the user.</param>
internal sealed record DeclaredUser(string Name, string OwnRole, ByteString? PasswordHash)
{
    /// <summary>Returns null if the caller is not a declared user.</summary>
    public static DeclaredUser? Find(AuthState auth, string? name, HttpContext context) =>
        auth.FindUser(name ?? "") is { } user
        && user.Roles.FirstOrDefault(static role => role.StartsWith(DeclaredRoles.OwnRolePrefix, StringComparison.Ordinal)) is { } own
            ? new(user.Name, own, CallerAuthenticator.FindCredentials(context) is null ? null : user.PasswordHash)
            : null;

    /// <exception cref="RpcException">The user has been deleted, or its password has changed.</exception>
    public void ThrowIfLoggedOut(AuthState auth)
    {
        if (!auth.IsEnabled)
            return;
        if (auth.FindUser(Name) is not { } user || !user.Roles.Contains(OwnRole))
            throw RpcErrors.Create(AuthError.PermissionDenied);
        if (PasswordHash is not null && PasswordHash != user.PasswordHash)
            throw RpcErrors.Create(AuthError.InvalidToken);
    }

    public bool CanRead(AuthState auth, WatchedRange range) =>
        auth.CheckRead(new() { User = Name, AuthRevision = auth.Revision }, range.First, range.RangeEnd) is null;
}
