// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol;
using Raft.Storage.Disk;

namespace Raft.Storage;

/// <summary>The identity of a member. It changes only if the member is forced to form a new cluster.</summary>
public sealed record MemberIdentity
{
    /// <summary>The cluster ID. Never 0.</summary>
    public required ulong ClusterId { get; init; }

    /// <summary>The member ID. Never 0, and never reused after the member has been removed.</summary>
    public required ulong MemberId { get; init; }

    /// <summary>
    /// Random ID of the data directory, which <see cref="DataDirectory.Initialize"/> sets. Peers use it to detect that this member has lost
    /// its data.
    /// </summary>
    public ulong DirectoryId { get; init; }

    /// <summary>The name with which the member was first started.</summary>
    public required string Name { get; init; }

    /// <summary>Whether this member bootstrapped a new cluster rather than joining an existing one.</summary>
    public required bool FormedCluster { get; init; }

    /// <summary>
    /// The cluster members at initialization time. This member uses them to reach its peers until it has received the replicated
    /// membership.
    /// </summary>
    public required IReadOnlyList<InitialMember> InitialMembers { get; init; }
}

/// <summary>A cluster member as recorded at initialization time.</summary>
/// <param name="Name">Name of the member; empty if the member had not started yet.</param>
/// <param name="PeerUrls">The member's peer URLs.</param>
/// <param name="IsLearner">Whether the member was a learner.</param>
public sealed record InitialMember(ulong Id, string Name, IReadOnlyList<string> PeerUrls, bool IsLearner);

/// <summary>Reads and writes the identity file.</summary>
internal static class IdentityFile
{
    public const string Name = "identity";

    /// <summary>Format 1 lacks the cluster version.</summary>
    private const int Version = 2;

    public static void Write(IDisk disk, MemberIdentity identity, uint clusterVersion = ClusterVersion.Oldest) =>
        ChecksummedFile.Write(disk, Name, new(Version, identity, clusterVersion), StateJson.Default.IdentityDocument);

    /// <exception cref="DataDirectoryException">The file is damaged.</exception>
    /// <exception cref="NewerDataException">The directory needs a newer version of this software.</exception>
    public static Document Read(IDisk disk)
    {
        var document = ChecksummedFile.Read(
            disk, Name, Version, StateJson.Default.IdentityDocument, static document => IsComplete(document.Identity));
        NewerDataException.ThrowIfAbove(
            ClusterVersion.Latest, document.ClusterVersion ?? 0, $"'{disk.Describe(Name)}' has cluster version");
        return document;
    }

    /// <summary>Whether all required values are present. The deserializer does not enforce nullability annotations.</summary>
    private static bool IsComplete(MemberIdentity? identity) =>
        identity is { Name: not null, InitialMembers: { } members }
        && members.All(static member => member is { Name: not null, PeerUrls: { } urls } && urls.All(static url => url is not null));

    internal sealed record Document(int Version, MemberIdentity Identity, uint? ClusterVersion = null);
}
