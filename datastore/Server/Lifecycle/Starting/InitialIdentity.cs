// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Settings;
using Raft.Storage;
using Raft.Transport;

namespace Raft.Server.Lifecycle.Starting;

/// <summary>Determines a member's identity from its settings when the data directory is empty.</summary>
internal static class InitialIdentity
{
    /// <summary>
    /// Creates the identity of an initial member. All initial members compute the same IDs from the same settings, as in etcd, so no
    /// coordination is needed.
    /// </summary>
    public static MemberIdentity ForNewCluster(ServerOptions options)
    {
        var members = options.InitialCluster
            .GroupBy(member => member.Name, member => member.PeerUrl)
            .Select(member => new InitialMember(
                Hash($"member {options.InitialClusterToken} {string.Join(' ', member.Order())}"), member.Key, [.. member.Order()], false))
            .OrderBy(member => member.Id)
            .ToList();
        return new MemberIdentity
        {
            ClusterId = Hash($"cluster {options.InitialClusterToken} {string.Join(' ', members.Select(member => member.Id))}"),
            MemberId = members.Single(member => member.Name == options.Name).Id,
            Name = options.Name,
            FormedCluster = true,
            InitialMembers = members,
        };
    }

    /// <summary>Creates the identity of a member that forms a cluster on its own, with IDs that the operator has chosen.</summary>
    public static MemberIdentity ForOnlyVoter(ServerOptions options, ulong clusterId, ulong memberId) => new()
    {
        ClusterId = clusterId,
        MemberId = memberId,
        Name = options.Name,
        FormedCluster = true,
        InitialMembers = [new(memberId, options.Name, [.. options.AdvertisePeerUrls.Select(SettingValues.Canonical)], IsLearner: false)],
    };

    /// <summary>
    /// Obtains the identity of a member that was added to a running cluster. Fetches the member list from a peer and finds this member by
    /// its peer URLs.
    /// </summary>
    /// <exception cref="CannotStartException">
    /// No peer responded, or the member has not been added to the cluster or has been started before.
    /// </exception>
    public static async Task<MemberIdentity> ForRunningClusterAsync(
        ServerOptions options, PeerOptions peers, CancellationToken cancellation)
    {
        var ownUrls = options.AdvertisePeerUrls.Select(SettingValues.Canonical).ToHashSet();
        var otherUrls = options.InitialCluster.Select(member => member.PeerUrl).Where(url => !ownUrls.Contains(url)).ToList();
        try
        {
            var response = await MemberDiscovery.QueryFirstAsync(otherUrls, peers, cancellation);
            var self = Find(response.Members, ownUrls)
                ?? throw new CannotStartException(
                    $"The cluster has no member with the peer URL {string.Join(',', ownUrls)}. Add it first: etcdctl member add "
                    + $"{options.Name} --peer-urls={string.Join(',', ownUrls)}");
            await BootstrapCheck.EnsureSupportedVersionAsync(response, peers, cancellation);
            if (self.Name.Length > 0)
            {
                await BootstrapCheck.EnsureNeverStartedAsync(self, response, options, peers, cancellation);
            }

            return new MemberIdentity
            {
                ClusterId = response.ClusterId,
                MemberId = self.ID,
                Name = options.Name,
                FormedCluster = false,
                InitialMembers = [.. response.Members.Select(ToInitialMember)],
            };
        }
        catch (IOException error)
        {
            throw new CannotStartException($"Cannot read the member list from any member of --initial-cluster: {error.Message}");
        }
    }

    /// <summary>Returns a random ID, which is never 0.</summary>
    public static ulong CreateId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    /// <summary>Begins the history of a cluster that one member forms on its own.</summary>
    public static NextHistory BeginHistory(MemberIdentity identity) =>
        new(identity.ClusterId) { Start = (CreateId(), DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()) };

    /// <summary>Returns the initial members as member list entries.</summary>
    public static IReadOnlyList<Member> GetMembers(MemberIdentity identity) =>
    [
        .. identity.InitialMembers.Select(initial => new Member
        {
            ID = initial.Id,
            Name = initial.Name,
            IsLearner = initial.IsLearner,
            PeerURLs = { initial.PeerUrls },
        }),
    ];

    public static InitialMember ToInitialMember(Member member) => new(member.ID, member.Name, [.. member.PeerURLs], member.IsLearner);

    /// <summary>Finds the member with one of the URLs or, failing that, the only one whose URL resolves to the same address.</summary>
    private static Member? Find(IList<Member> members, HashSet<string> urls) =>
        members.FirstOrDefault(member => member.PeerURLs.Any(urls.Contains))
        ?? (members.Where(member => member.PeerURLs.Any(listed => urls.Any(url => OptionsCheck.IsSame(url, listed)))).ToList() is [var only]
            ? only
            : null);

    /// <summary>Derives a non-zero ID from the text.</summary>
    private static ulong Hash(string text) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(text))) | 1;
}
