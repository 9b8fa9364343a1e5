// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Globalization;

namespace Raft.Operator.Planning.Observation;

/// <summary>The result of querying a pod for its identity.</summary>
internal abstract record MemberProbe
{
    private MemberProbe() { }

    /// <summary>The pod did not respond, so the state of its data is unknown.</summary>
    public sealed record Unreachable(string Reason) : MemberProbe;

    /// <summary>The data directory is empty, and the member is waiting for an identity.</summary>
    public sealed record Uninitialized(string SoftwareVersion = "") : MemberProbe;

    /// <summary>The data directory contains an identity. The status is null if the member did not report it.</summary>
    public sealed record Initialized(ClusterId ClusterId, MemberId MemberId, string SoftwareVersion = "", MemberReport? Status = null)
        : MemberProbe;
}

/// <summary>The fault of a member that is running, for example a stalled disk.</summary>
internal sealed record AilmentReport(string Name, string Description)
{
    /// <summary>Whether the member cannot catch up. Only the leader knows this.</summary>
    public bool IsTooSlow => Name == "TooSlow";

    /// <summary>Whether the ailment ends without a repair.</summary>
    public bool IsPassing => Name == nameof(Consensus.Ailment.CatchingUp);

    /// <summary>Whether the member must be replaced. It keeps voting until intact members form a quorum without it.</summary>
    public bool IsDamage => Name == nameof(Consensus.Ailment.DamagedStore);

    /// <summary>Whether the member acknowledges no entries, although it answers heartbeats.</summary>
    public bool StopsLog => Name is nameof(Consensus.Ailment.StalledDisk) or nameof(Consensus.Ailment.MissingEntries);
}

/// <summary>The status that a member reports (etcd's <c>Maintenance.Status</c>).</summary>
/// <param name="Leader">The leader that the member follows, or null if no leader is known.</param>
/// <param name="Errors">Problems that the member reports, for example the alarms of all members.</param>
/// <param name="StoreBytes">Store size, in bytes.</param>
/// <param name="QuotaBytes">Store size in bytes at which the NOSPACE alarm is raised, or 0 if unknown.</param>
/// <param name="LastLogTerm">
/// Term of the last log entry. Together with <paramref name="LastLogIndex"/>, it determines which log is the most up to date (Raft paper,
/// §5.4.1).
/// </param>
/// <param name="LastLogIndex">Index of the last log entry.</param>
internal sealed record MemberReport(
    MemberId? Leader, ulong Term, ulong CommitIndex, ulong AppliedIndex, bool IsLearner = false, ImmutableArray<string> Errors = default,
    long StoreBytes = 0, long QuotaBytes = 0, ulong LastLogTerm = 0, ulong LastLogIndex = 0)
{
    /// <summary>The lowest cluster version that a member of this release can join. It repeats <c>ClusterVersion.Oldest</c>.</summary>
    public const int OldestVersion = 10;

    /// <summary>The version at which the previous release starts its clusters. It repeats <c>ClusterVersion.OldestManaged</c>.</summary>
    public const int OldestManagedVersion = 9;

    private const string AlarmedMember = "memberID:";

    public int ClusterVersion { get; init; } = OldestVersion;

    /// <summary>The highest cluster version that the member supports.</summary>
    public int MaxClusterVersion { get; init; } = OldestVersion;

    /// <summary>Whether the member is older than the previous release, so that the operator cannot rely on its features.</summary>
    public bool IsTooOld => MaxClusterVersion < OldestVersion;

    /// <summary>Whether the member could serve clients.</summary>
    public bool IsReady { get; init; }

    /// <summary>For how long the member has been leaving the client Service, or null if it is not.</summary>
    public TimeSpan? DrainingFor { get; init; }

    /// <summary>The size and the free space of the member's file system in bytes, or zeros if they are unknown.</summary>
    public (long Total, long Free) VolumeBytes { get; init; }

    /// <summary>The store's size, or that of its keys if the member compacts for its quota. Null before release 0.9.0.</summary>
    public long? QuotaUsedBytes { get; init; }

    /// <summary>The time of the member's last quota compaction since its start.</summary>
    public DateTime? QuotaCompactedAt { get; init; }

    /// <summary>Whether the cluster rejects puts, because the volumes of a majority are full.</summary>
    public bool AreVolumesFull { get; init; }

    /// <summary>The member's own ailment and, from a leader, those of its followers.</summary>
    public ImmutableDictionary<MemberId, AilmentReport> Ailments { get; init; } = ImmutableDictionary<MemberId, AilmentReport>.Empty;

    /// <summary>From a leader, the bytes that remain of each snapshot transfer, by receiver.</summary>
    public ImmutableDictionary<MemberId, long> UnsentSnapshotBytes { get; init; } = ImmutableDictionary<MemberId, long>.Empty;

    /// <summary>The number of the pause for a restore in place, or null if there is none. A pause does not count as a freeze.</summary>
    public uint? Pause { get; init; }

    /// <summary>Null unless the cluster is or was a standby, or is frozen.</summary>
    public StandbyView? Standby { get; init; }

    /// <summary>Whether any member has an active NOSPACE alarm. All members then reject writes that add data.</summary>
    public bool HasNoSpaceAlarm => FindAlarms("NOSPACE").Any();

    /// <summary>
    /// The members that have a CORRUPT alarm. Each member reports the alarms of all members. A null element means that the corruption check
    /// could not identify the corrupt member. While any CORRUPT alarm is active, all members reject writes.
    /// </summary>
    public IEnumerable<MemberId?> CorruptMembers => FindAlarms("CORRUPT");

    private IEnumerable<MemberId?> FindAlarms(string type) =>
        from error in Errors.IsDefault ? [] : Errors
        where error.Contains($"alarm:{type} ", StringComparison.Ordinal)
        select error.StartsWith(AlarmedMember, StringComparison.Ordinal)
            && ulong.TryParse(error.AsSpan(AlarmedMember.Length, error.IndexOf(' ', StringComparison.Ordinal) - AlarmedMember.Length),
                NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            ? new MemberId(id)
            : (MemberId?)null;
}

/// <summary>The member list of the cluster.</summary>
internal abstract record MemberList
{
    private MemberList() { }

    /// <summary>No member responded to a linearizable read.</summary>
    public sealed record Unknown(string Reason) : MemberList;

    /// <summary>The member list as returned by a linearizable read.</summary>
    public sealed record Known(ImmutableArray<ListedMember> Members) : MemberList;
}

/// <summary>An entry in the member list (etcd's <c>Member</c>).</summary>
/// <param name="Name">The member name, which is also the pod name. It is empty until the member starts for the first time.</param>
internal sealed record ListedMember(MemberId Id, string Name, ImmutableArray<string> PeerUrls, bool IsLearner)
{
    public bool Started => Name.Length > 0;
}
