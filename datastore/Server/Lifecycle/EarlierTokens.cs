// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.Node;
using Raft.Protocol;

namespace Raft.Server.Lifecycle;

/// <summary>
/// Decides whether the tokens of members before <see cref="ClusterVersion.CheckedRenewals"/> still renew leases. A restarted member cannot
/// verify such a token, but some clients never log in again, and the upgrade must not cost them their leases.
/// </summary>
/// <remarks>Once the version has risen, they renew until an earlier user or its roles change, or this member restarts.</remarks>
internal sealed class EarlierTokens(Node.Node node)
{
    private const int Letters = 32;

    /// <summary>The state before the upgrade, or null if this member has started after it.</summary>
    private readonly AuthState? _before = IsUpgrading(node) ? node.Store.Auth : null;

    /// <summary>The auth revision at which all earlier users were last found unchanged.</summary>
    private ulong _confirmedRevision = node.Store.Auth.Revision;

    public bool MayRenew(string token) =>
        token.Length == Letters && token.All(char.IsAsciiLetter)
        && (node.ClusterVersion < ClusterVersion.CheckedRenewals || HasUnchangedUsers(node.Store.Auth));

    /// <summary>A cluster that has just been restored also starts at an earlier version, but has issued no tokens.</summary>
    private static bool IsUpgrading(Node.Node node) =>
        node is { ClusterVersion: < ClusterVersion.CheckedRenewals, Store.Auth.IsEnabled: true }
        && node.Status.Consensus.Last != InitialState.Origin;

    private bool HasUnchangedUsers(AuthState auth)
    {
        if (_before is null)
            return false;
        if (auth.Revision != Volatile.Read(ref _confirmedRevision) && !_before.Users.All(user => auth.HasSameRecords(_before, user)))
            return false;
        Volatile.Write(ref _confirmedRevision, auth.Revision);
        return true;
    }
}
