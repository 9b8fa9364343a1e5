// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.V1;
using Raft.Server.Rpc;
using Raft.Serving;

namespace Raft.Server.Watching;

/// <summary>
/// Ends a watch stream when its RaftUser is deleted. The operator marks these users with a role. The streams of other users continue, as
/// in etcd.
/// </summary>
internal sealed class DeclaredUser(ConcurrentStore store)
{
    private volatile AuthIdentity? _identity;

    public void Set(UserRecord? user)
    {
        if (user?.Roles.Any(static role => role.StartsWith("raft.io:", StringComparison.Ordinal)) == true)
            _identity = new() { User = user.Name };
    }

    public void ThrowIfDeleted() => RpcErrors.ThrowIfError(_identity is { } identity ? store.Auth.CheckUser(identity) : null);
}
