// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Settings;
using Raft.Server.Upkeep.Migration;
using Raft.Storage;
using Raft.Transport;

namespace Raft.Server.Lifecycle.Starting;

/// <summary>
/// Detects an initial member that is restarting after losing its data. The check runs before the data directory is initialized. Initial
/// member IDs are derived from the settings, so such a member would reuse its old ID.
/// </summary>
/// <remarks>
/// The check reports the problem early, but is only best-effort, because peers may be slow or down. Safety does not depend on the check,
/// because peers also reject the member when it connects (see <see cref="PeerDirectories"/>).
/// </remarks>
internal static class BootstrapCheck
{
    /// <summary>
    /// The timeout for connecting to a peer. The response timeout is twice as long. The value is generous, because a member that starts
    /// without detecting its data loss leaves behind a data directory that the user must clear.
    /// </summary>
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Asks the other initial members whether this member has been started before. Members that do not respond are ignored: one member has
    /// to be the first to start, and a cluster can be created while a minority is down.
    /// </summary>
    /// <exception cref="CannotStartException">The member was started before, or the others run an older cluster version.</exception>
    public static async Task EnsureFirstStartAsync(
        MemberIdentity identity, ServerOptions options, PeerOptions peers, CancellationToken cancellation)
    {
        var others = options.InitialCluster.Where(member => member.Name != options.Name).ToList();
        var urls = others.ConvertAll(other => other.PeerUrl);
        peers = peers with { ConnectTimeout = ConnectTimeout };
        var olderPeer = OlderPeers.FindAsync(identity.ClusterId, urls, peers, cancellation);
        var responses = await MemberDiscovery.QueryAllAsync(urls, peers, cancellation);
        if (await olderPeer is { } older)
        {
            // The initial state of that member has an earlier version, so the same entries could give the two different data.
            throw new CannotStartException(
                $"This member cannot form the cluster, because {older}. Start it with the release of that member, and upgrade afterwards.");
        }

        foreach (var (url, response) in responses.Where(peer => peer.Members.ClusterId == identity.ClusterId))
        {
            if (FindProblem(identity.MemberId, response) is { } problem)
            {
                var source = others.First(other => other.PeerUrl == url).Name;
                throw LostData.CreateError(identity, options, problem, $"member {source} at {url}");
            }
        }
    }

    /// <summary>Checks the cluster that this member joins. A member that is joining too may not know the version yet.</summary>
    /// <exception cref="CannotStartException">The cluster runs below the oldest supported cluster version.</exception>
    public static async Task EnsureSupportedVersionAsync(ClusterMembers cluster, PeerOptions peers, CancellationToken cancellation)
    {
        var voters = cluster.Members.Where(member => !member.IsLearner && member.Name.Length > 0);
        var urls = voters.SelectMany(voter => voter.PeerURLs).ToList();
        if (await OlderPeers.FindAsync(cluster.ClusterId, urls, peers, cancellation) is { } older)
        {
            throw new CannotStartException(
                $"This member cannot join the cluster, because {older}. Start it with the release of that member, or {OlderPeers.Remedy}.");
        }
    }

    /// <summary>
    /// Checks a member that joins a running cluster, although the member list has its name. Either it has published that name, or it is an
    /// initial member that starts late.
    /// </summary>
    /// <exception cref="CannotStartException">The member was started before, or too few members respond to rule that out.</exception>
    public static async Task EnsureNeverStartedAsync(
        Member self, ClusterMembers cluster, ServerOptions options, PeerOptions peers, CancellationToken cancellation)
    {
        var others = cluster.Members.Where(member => member.ID != self.ID && !member.IsLearner).ToList();
        var responses = (await MemberDiscovery.QueryAllAsync([.. others.SelectMany(other => other.PeerURLs)], peers, cancellation))
            .Where(peer => peer.Members.ClusterId == cluster.ClusterId && peer.Members.Members.Count > 0).ToList();
        if (responses.Select(peer => peer.Members).Prepend(cluster).Select(response => FindProblem(self.ID, response))
            .OfType<string>().FirstOrDefault() is { } problem)
        {
            throw new CannotStartException(
                $"Member {self.ID:x} {problem}, but its data directory '{options.DataDirectory}' is empty. Without its data, "
                + "it could cause the loss of committed entries.")
            { IsWrongDirectory = true, MemberId = self.ID };
        }

        // Together with the silent members, this one could have formed a quorum of which no other has heard.
        var silent = others.FindAll(other => !responses.Exists(peer => other.PeerURLs.Contains(peer.Url)));
        if (silent.Count + 1 >= Quorum.Size(others.Count + 1))
        {
            throw new CannotStartException(
                $"Member {self.ID:x} has no data, and too few members respond to confirm that it has never run. "
                + $"Start these first: {string.Join(", ", silent.SelectMany(other => other.PeerURLs))}");
        }
    }

    /// <summary>Whether the other initial members have already formed the cluster, and have never met this one.</summary>
    public static async Task<bool> IsLateAsync(MemberIdentity identity, PeerOptions peers)
    {
        var others = identity.InitialMembers.Where(member => member.Id != identity.MemberId);
        var responses = await MemberDiscovery.QueryAllAsync([.. others.SelectMany(other => other.PeerUrls)], peers, CancellationToken.None);
        return responses.Select(peer => peer.Members).Any(cluster =>
            cluster.ClusterId == identity.ClusterId
            && cluster.Members.Any(member => member.ClientURLs.Count > 0)
            && FindProblem(identity.MemberId, cluster) is null);
    }

    /// <summary>
    /// Describes the evidence that this member has been started before, or returns null if there is none. A member has been started before
    /// if it has connected to the peer or published its client URLs. An initial member that is missing from the member list must have been
    /// removed.
    /// </summary>
    private static string? FindProblem(ulong memberId, ClusterMembers response) =>
        response.Members.FirstOrDefault(member => member.ID == memberId) switch
        {
            null when response.Members.Count > 0 => "was removed from the cluster",
            { ClientURLs.Count: > 0 } => "was started before",
            _ when response.Started.Contains(memberId) => "was started before",
            _ => null,
        };
}
