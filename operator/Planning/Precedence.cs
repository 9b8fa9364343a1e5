// SPDX-License-Identifier: Apache-2.0

namespace Raft.Operator.Planning;

/// <summary>The operations that can be ongoing in a cluster, several at a time.</summary>
[Flags]
internal enum Operation
{
    None = 0,

    /// <summary><c>spec.updates.hold</c> is true.</summary>
    Hold = 1 << 0,

    /// <summary>The spec names Secrets that are not in use yet.</summary>
    SecretSwitch = 1 << 1,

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
}

/// <summary>The changes that wait for some operations.</summary>
internal enum Change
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
}

/// <summary>Says which change yields to which operations. The order of the steps themselves is in <see cref="Planner.Stages"/>.</summary>
internal static class Precedence
{
    /// <summary>Other changes may depend on the Secrets in the spec, so these act like a hold.</summary>
    private const Operation Holds = Operation.Hold | Operation.SecretSwitch;

    /// <summary>Until a canary has passed, the other changes wait with the upgrade, because they may need its image.</summary>
    public const Operation Guards = Operation.UpgradeBackup | Operation.Verification | Operation.StoppedUpgrade;

    public static bool Allows(Change change, Operation ongoing) => (YieldsTo(change) & ongoing) == Operation.None;

    /// <summary>Returns why a change must wait, as a clause, or null if it need not.</summary>
    public static string? FindObstacle(Change change, Operation ongoing) => (YieldsTo(change) & ongoing) switch
    {
        Operation.None => null,
        var obstacles => Describe(Enum.GetValues<Operation>().First(one => (one & obstacles) != Operation.None)),
    };

    private static Operation YieldsTo(Change change) => change switch
    {
        Change.Template => Holds | Operation.Sleep | Guards,
        Change.Settings => Holds | Operation.Sleep,

        // No second pod may be about to start, or it would get the unverified image too.
        Change.Canary => Holds | Operation.Waking | Operation.Resizing | Operation.MoveInPlace,
        Change.Restart => Holds,

        // The update could not proceed anyway. A member whose PVC is marked for deletion cannot restart.
        Change.Preemption => Holds | Operation.UpgradeBackup | Operation.StoppedUpgrade | Operation.Evacuation,
        Change.MoveInPlace => Operation.Withdrawal,
        _ => throw new ArgumentOutOfRangeException(nameof(change)),
    };

    private static string Describe(Operation operation) => operation switch
    {
        Operation.Hold => "spec.updates.hold is true",
        Operation.SecretSwitch => "the Secrets in spec.tls are not in use yet",
        Operation.Sleep => "the cluster is parked",
        Operation.Waking => "the cluster is waking",
        Operation.UpgradeBackup => "the upgrade waits for its backup",
        Operation.Verification => "the canary of the upgrade has not passed yet",
        Operation.StoppedUpgrade => "the upgrade has stopped",
        Operation.Evacuation => "a member must first leave a PVC that is marked for deletion",
        Operation.Resizing => "members are being added or removed",
        Operation.Withdrawal => "additional pods have been withdrawn",
        Operation.MoveInPlace => "the members are moving in place",
        _ => throw new ArgumentOutOfRangeException(nameof(operation)),
    };
}
