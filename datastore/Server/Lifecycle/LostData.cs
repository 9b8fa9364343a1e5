// SPDX-License-Identifier: Apache-2.0

using Raft.Server.Options;
using Raft.Storage;

namespace Raft.Server.Lifecycle;

/// <summary>
/// Creates the startup error for a member that has lost its data. The message explains why the member cannot rejoin under its old ID and
/// how to replace it.
/// </summary>
internal static class LostData
{
    /// <param name="identity">The member's current identity.</param>
    /// <param name="problem">The phrase that follows the member's name in the message, for example "was started before".</param>
    /// <param name="source">The peer that reported the problem.</param>
    public static CannotStartException CreateError(MemberIdentity identity, ServerOptions options, string problem, string source)
    {
        var peerUrls = string.Join(',', options.AdvertisePeerUrls.Select(SettingValues.Canonical));
        return new CannotStartException(
            $"Member {identity.Name} ({identity.MemberId:x}) {problem}, according to {source}, but its data directory "
            + $"'{options.DataDirectory}' does not contain its earlier data. Without this data, it could cause the loss of "
            + "committed entries. Restore the data directory, or add the member again: "
            + $"run 'etcdctl member remove {identity.MemberId:x}' if it is still listed, "
            + $"then 'etcdctl member add {identity.Name} --peer-urls={peerUrls}', empty the data directory, and start the member with "
            + "--initial-cluster-state=existing.");
    }
}
