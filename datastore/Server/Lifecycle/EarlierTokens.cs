// SPDX-License-Identifier: Apache-2.0

using Raft.Node;
using Raft.Protocol;

namespace Raft.Server.Lifecycle;

/// <summary>
/// Decides whether the tokens of members before <see cref="ClusterVersion.CheckedRenewals"/> still renew leases. A restarted member cannot
/// verify such a token, but some clients never log in again, and the upgrade must not cost them their leases.
/// </summary>
/// <remarks>Once the version has risen, they renew until users or roles change, or until this member restarts.</remarks>
internal sealed class EarlierTokens(Node.Node node)
{
    private const int Letters = 32;

    private readonly ulong? _authRevisionAtUpgrade = IsUpgrading(node) ? node.Store.Auth.Revision : null;

    public bool MayRenew(string token) =>
        token.Length == Letters && token.All(char.IsAsciiLetter)
        && (node.ClusterVersion < ClusterVersion.CheckedRenewals || node.Store.Auth.Revision == _authRevisionAtUpgrade);

    /// <summary>A cluster that has just been restored also starts at an earlier version, but has issued no tokens.</summary>
    private static bool IsUpgrading(Node.Node node) =>
        node is { ClusterVersion: < ClusterVersion.CheckedRenewals, Store.Auth.IsEnabled: true }
        && node.Status.Consensus.Last != InitialState.Origin;
}
