// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.Protocol.V1;
using Raft.Server.Rpc;
using Raft.Serving;

namespace Raft.Server.Watching;

/// <summary>
/// Ends a watch stream when its RaftUser is deleted. The operator gives each such user a role of its own, which a later user of the
/// same name lacks. The streams of other users continue, as in etcd.
/// </summary>
internal sealed class DeclaredUser(ConcurrentStore store)
{
    private volatile Tuple<string, string>? _userAndRole;

    public void Set(UserRecord? user)
    {
        if (user?.Roles.FirstOrDefault(static role => role.StartsWith("raft.io:user:", StringComparison.Ordinal)) is { } own)
            _userAndRole ??= new(user.Name, own);
    }

    public void ThrowIfDeleted()
    {
        if (_userAndRole is var (user, role) && store.Auth is { IsEnabled: true } auth && auth.FindUser(user)?.Roles.Contains(role) != true)
            throw RpcErrors.Create(AuthError.PermissionDenied);
    }
}
