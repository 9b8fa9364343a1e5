// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>The progress of a change from one image to another.</summary>
public sealed record UpgradeStatus
{
    [Description("Image before the upgrade.")]
    public string From { get; set; } = string.Empty;

    [Description("Image after the upgrade.")]
    public string To { get; set; } = string.Empty;

    [Description("BackingUp, Verifying, Rolling, Completed, Stopped or RolledBack.")]
    public string State { get; set; } = string.Empty;

    [Description("Why the upgrade was stopped or rolled back.")]
    public string? Failure { get; set; }

    [Description("Name of the RaftBackup that precedes the upgrade.")]
    public string? Backup { get; set; }

    [Description("Highest cluster version that the previous image supports.")]
    public int FromMaxClusterVersion { get; set; }

    [Description("Whether the members can return to the previous image.")]
    public bool RollbackPossible { get; set; }
}

/// <summary>The values of <see cref="UpgradeStatus.State"/>.</summary>
public static class UpgradeStates
{
    /// <summary>No pod changes until the backup is complete.</summary>
    public const string BackingUp = "BackingUp";

    /// <summary>The canary must catch up and have the same data as the other members.</summary>
    public const string Verifying = "Verifying";

    public const string Rolling = "Rolling";
    public const string Completed = "Completed";

    /// <summary>The canary had different data. Only another image in the spec ends this state.</summary>
    public const string Stopped = "Stopped";

    /// <summary>The operator uses the previous image for as long as the spec names the failed one.</summary>
    public const string RolledBack = "RolledBack";
}
