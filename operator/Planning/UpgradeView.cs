// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using System.Globalization;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning;

/// <summary>Relates the image in the spec to the recorded upgrade, and determines the image for new pods.</summary>
/// <remarks>The pods' own image names are unsuitable for this, because admission webhooks can rewrite them.</remarks>
internal sealed class UpgradeView
{
    public UpgradeView(RaftCluster cluster, ClusterObservation observation, ImmutableArray<MemberSlot> slots)
    {
        var (status, wanted) = (cluster.Status ?? new RaftClusterStatus(), ImageName.Of(cluster.Spec));
        var reports = slots.Select(slot => slot.Identity?.Status).OfType<MemberReport>().ToList();
        var container = observation.StatefulSet?.Spec?.Template?.Spec?.Containers?.FirstOrDefault(
            container => container.Name == ClusterNames.Container);
        CurrentImage = status.Bootstrapped == true ? status.CurrentImage ?? container?.Image ?? wanted
            : cluster.Spec.Updates.Hold ? container?.Image ?? wanted
            : wanted;
        ClusterVersion = reports.Max(report => (int?)report.ClusterVersion) ?? status.ClusterVersion;
        MaxClusterVersion = reports.Min(report => (int?)report.MaxClusterVersion) ?? ClusterVersion ?? MemberReport.OldestVersion;

        var recorded = status.Upgrade;
        IsClusterTooOld = !CanJoin(wanted, recorded);
        if (IsClusterTooOld)
            wanted = FindPresentImage(recorded);

        if (recorded?.State == UpgradeStates.BackingUp && cluster.Spec.Updates.BackupStoreRef is { } store
            && observation.Backups.Backups.Any(backup => backup.Name() == recorded.Backup && backup.Spec.StoreRef.Name != store.Name))
            recorded = null; // begin again with the corrected store
        IsRollbackRefused = recorded?.From == wanted && !CanRollBack(recorded);
        Record = recorded?.To == wanted || IsRollbackRefused ? recorded
            : wanted == CurrentImage || cluster.Spec.Updates.Hold ? null
            : Begin(cluster, wanted);
        Image = Record is { State: UpgradeStates.RolledBack or UpgradeStates.BackingUp } ? Record.From : Record?.To ?? wanted;
    }

    /// <summary>Whether only a canary may run <see cref="Image"/>.</summary>
    public bool IsUnverified => Record?.State is UpgradeStates.Verifying or UpgradeStates.Stopped;

    public Operations Operations => Record?.State switch
    {
        UpgradeStates.BackingUp => Operations.UpgradeBackup,
        UpgradeStates.Verifying => Operations.Verification,
        UpgradeStates.Stopped => Operations.StoppedUpgrade,
        _ => Operations.None,
    };

    /// <summary>The image that all members ran most recently.</summary>
    public string CurrentImage { get; }

    /// <summary>The image for the pod template.</summary>
    public string Image { get; }

    /// <summary>The upgrade as of the start of this reconciliation, or null if there is none.</summary>
    public UpgradeStatus? Record { get; }

    /// <summary>The cluster version, or null if no member has ever reported it.</summary>
    public int? ClusterVersion { get; }

    /// <summary>The highest cluster version that all responding members support.</summary>
    public int MaxClusterVersion { get; }

    /// <summary>Whether the image in the spec must wait for <see cref="MemberReport.OldestVersion"/>. Other changes proceed.</summary>
    public bool IsClusterTooOld { get; }

    /// <summary>Whether the spec names the previous image, which can no longer open the data.</summary>
    public bool IsRollbackRefused { get; }

    /// <summary>The next version of a cluster below <see cref="MemberReport.OldestVersion"/>, and the release that leads to it.</summary>
    public (int Version, string Release) Bridge => ClusterVersion < MemberReport.OldestManagedVersion
        ? (MemberReport.OldestManagedVersion, "0.8.0")
        : (MemberReport.OldestVersion, "0.9.0");

    public bool CanRollBack(UpgradeStatus upgrade) =>
        upgrade.FromMaxClusterVersion >= (ClusterVersion ?? 0) && CanJoin(upgrade.From, upgrade);

    /// <summary>Returns the image that a cluster keeps while its version is too low for a new one.</summary>
    /// <remarks>
    /// An upgrade that has passed its canary continues, unless the previous image can raise the version itself. A recovery from a member
    /// with that image has then lowered the version, and the new image may be unable to join.
    /// </remarks>
    private string FindPresentImage(UpgradeStatus? recorded) => recorded?.State switch
    {
        UpgradeStates.Completed => recorded.To,
        UpgradeStates.Rolling when recorded.FromMaxClusterVersion < MemberReport.OldestVersion => recorded.To,
        _ => CurrentImage,
    };

    /// <summary>Only its tag shows the release of an image that no healthy member runs.</summary>
    private bool CanJoin(string image, UpgradeStatus? recorded) =>
        ClusterVersion is null or >= MemberReport.OldestVersion || image == CurrentImage || image == FindPresentImage(recorded)
        || ImageName.VersionOf(image)?.Split('@')[0] == Bridge.Release;

    private UpgradeStatus Begin(RaftCluster cluster, string image)
    {
        var backsUp = cluster.Spec.Updates.BackupStoreRef is not null;

        // Backups outlive their cluster, so the generation alone would not be unique.
        var backup = string.Create(
            CultureInfo.InvariantCulture, $"{cluster.Name()}-upgrade-{cluster.Uid().Split('-')[0]}-{cluster.Generation()}");
        return new UpgradeStatus
        {
            From = CurrentImage,
            To = image,
            State = backsUp ? UpgradeStates.BackingUp : UpgradeStates.Verifying,
            Backup = backsUp ? backup : null,
            FromMaxClusterVersion = MaxClusterVersion,
        };
    }
}
