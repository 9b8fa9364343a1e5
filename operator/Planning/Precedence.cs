// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning;

/// <summary>The operations that can be ongoing in a cluster, several at a time.</summary>
[Flags]
internal enum Operations
{
    None = 0,

    /// <summary><c>spec.updates.hold</c> is true.</summary>
    Hold = 1 << 0,

    /// <summary>The spec names Secrets that are not in use yet.</summary>
    NewSecrets = 1 << 1,

    /// <summary>The cluster is parked, or not all its pods have returned.</summary>
    Sleep = 1 << 2,

    Waking = 1 << 3,
    UpgradeBackup = 1 << 4,

    /// <summary>An upgrade has a canary, or needs one.</summary>
    Verification = 1 << 5,

    /// <summary>A canary has failed.</summary>
    StoppedUpgrade = 1 << 6,

    /// <summary>A regular member must leave a PVC that is marked for deletion.</summary>
    Evacuation = 1 << 7,

    /// <summary>The cluster has, or should have, more or fewer pods than its regular ones.</summary>
    Resizing = 1 << 8,

    /// <summary>Additional pods are withheld, so that they block no member.</summary>
    Withdrawal = 1 << 9,

    MoveInPlace = 1 << 10,

    /// <summary>The cluster is being restored in place, onto the pods and volumes that have been tried.</summary>
    RestoreInPlace = 1 << 11,
}

/// <summary>The changes that wait for some operations.</summary>
internal enum DueChange
{
    /// <summary>The StatefulSet gets the template of the spec.</summary>
    Template,

    /// <summary>It gets the settings of the spec, but not the image, as a remedy for a pod that cannot start.</summary>
    Settings,

    /// <summary>One pod gets the image of an upgrade.</summary>
    Canary,

    /// <summary>A working pod restarts with the StatefulSet's template.</summary>
    Restart,

    /// <summary>An update withdraws additional pods that cannot start.</summary>
    Preemption,

    /// <summary>A member leaves before its successor has joined.</summary>
    MoveInPlace,

    /// <summary>New PVCs get the class and the size of the spec.</summary>
    ClaimTemplate,

    /// <summary>An approved restore in place pauses the writes.</summary>
    RestoreInPlace,
}

/// <summary>Says which change yields to which operations. The order of the steps themselves is in <see cref="Planner.Stages"/>.</summary>
internal static class Precedence
{
    /// <summary>Other changes may depend on the Secrets in the spec, so these act like a hold.</summary>
    private const Operations Holds = Operations.Hold | Operations.NewSecrets;

    /// <summary>Until a canary has passed, the other changes wait with the upgrade, because they may need its image.</summary>
    public const Operations Guards = Operations.UpgradeBackup | Operations.Verification | Operations.StoppedUpgrade;

    public static bool Allows(DueChange change, Operations ongoing) => (YieldsTo(change) & ongoing) == Operations.None;

    /// <summary>Returns why a change must wait, as a clause, or null if it need not.</summary>
    public static string? FindObstacle(DueChange change, Operations ongoing) => (YieldsTo(change) & ongoing) switch
    {
        Operations.None => null,
        var obstacles => Describe(Enum.GetValues<Operations>().First(one => (one & obstacles) != Operations.None)),
    };

    private static Operations YieldsTo(DueChange change) => change switch
    {
        DueChange.Template => Holds | Operations.Sleep | Guards | Operations.RestoreInPlace,
        DueChange.Settings => Holds | Operations.Sleep | Operations.RestoreInPlace,

        // No second pod may be about to start, or it would get the unverified image too.
        DueChange.Canary => Holds | Operations.Waking | Operations.Resizing | Operations.MoveInPlace | Operations.RestoreInPlace,
        DueChange.Restart => Holds,

        // The update could not proceed anyway. A member whose PVC is marked for deletion cannot restart.
        DueChange.Preemption => Holds | Operations.UpgradeBackup | Operations.StoppedUpgrade | Operations.Evacuation,
        DueChange.MoveInPlace => Operations.Withdrawal,
        DueChange.ClaimTemplate => Operations.RestoreInPlace,

        // All pods start at once, so none may be a canary. An upgrade that has stopped leaves the former template in place.
        DueChange.RestoreInPlace => Operations.Verification,
        _ => throw new ArgumentOutOfRangeException(nameof(change)),
    };

    private static string Describe(Operations operation) => operation switch
    {
        Operations.Hold => "spec.updates.hold is true",
        Operations.NewSecrets => "the Secrets in spec.tls are not in use yet",
        Operations.Sleep => "the cluster is parked",
        Operations.Waking => "the cluster is waking",
        Operations.UpgradeBackup => "the upgrade waits for its backup",
        Operations.Verification => "the canary of the upgrade has not passed yet",
        Operations.StoppedUpgrade => "the upgrade has stopped",
        Operations.Evacuation => "a member must first leave a PVC that is marked for deletion",
        Operations.Resizing => "members are being added or removed",
        Operations.Withdrawal => "additional pods have been withdrawn",
        Operations.MoveInPlace => "the members are moving in place",
        Operations.RestoreInPlace => "the cluster is being restored in place",
        _ => throw new ArgumentOutOfRangeException(nameof(operation)),
    };
}
