// SPDX-License-Identifier: Apache-2.0

using KubeOps.Abstractions.Entities.Attributes;

namespace Raft.Operator.Api;

/// <summary>Something that a person can do about a problem. The operator lists only actions that it would accept now.</summary>
public sealed record ClusterAction
{
    [Description("Kind of the action, such as RepairMember, ReplaceMember, ApproveRecovery or ApproveStart.")]
    [Required]
    public string Kind { get; set; } = string.Empty;

    [Description("Reason of the condition that describes the problem.")]
    public string? Reason { get; set; }

    [Description("Name of the member that the action concerns. Unset if it concerns the whole cluster.")]
    public string? Member { get; set; }

    [Description("Whether the action can lose acknowledged writes. The description then says which ones.")]
    public bool CanLoseWrites { get; set; }

    [Description("Conditions and consequences of the action.")]
    public string Description { get; set; } = string.Empty;

    [Description("Command that takes the action, or its first step. Unset if a guide has the steps.")]
    public string? Command { get; set; }
}

/// <summary>Values of <see cref="ClusterAction.Kind"/>.</summary>
public static class ActionKinds
{
    public const string RepairMember = "RepairMember";
    public const string ReplaceMember = "ReplaceMember";
    public const string ApproveRecovery = "ApproveRecovery";
    public const string ApproveRestore = "ApproveRestore";
    public const string CancelRestore = "CancelRestore";
    public const string ChooseData = "ChooseData";
    public const string Salvage = "Salvage";
    public const string RestoreBackup = "RestoreBackup";
    public const string ApproveStart = "ApproveStart";
    public const string StartEmpty = "StartEmpty";
    public const string StartFromVolumes = "StartFromVolumes";
    public const string DiscardVolumes = "DiscardVolumes";
    public const string FailBack = "FailBack";
    public const string ForcePromotion = "ForcePromotion";
    public const string ConfirmPromotion = "ConfirmPromotion";
    public const string ReleaseSource = "ReleaseSource";
    public const string CompactHistory = "CompactHistory";

    /// <summary>Returns the listed action of a kind, or null. If a member is given, the action must concern it.</summary>
    public static ClusterAction? FindAction(this RaftClusterStatus? status, string kind, string? member = null) =>
        status?.Actions?.FirstOrDefault(action => action.Kind == kind && (member is null || action.Member == member));
}
