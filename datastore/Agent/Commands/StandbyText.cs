// SPDX-License-Identifier: Apache-2.0

using Raft.Client.Commands;
using Raft.Protocol.V1;
using static Raft.Protocol.V1.StandbyState.Types;

namespace Raft.Agent.Commands;

/// <summary>Describes a standby and its source to a user, with the next command.</summary>
internal static class StandbyText
{
    public const string ReleaseByHand =
        "To release the source by hand, run 'etcdctl alarm disarm' on etcd, or 'raft-agent promote --force' on a source with this server.";

    private const string GiveUp = "To give up, start any stopped members, and use --cancel.";

    public static object ToJson(StandbyStatus status) => new
    {
        Phase = status.State.Stall is not null ? "Stalled" : status.State.IsFrozen ? "Frozen" : $"{status.State.Phase}",
        status.Header.Revision,
        status.State.Report?.SourceRevision,
        LagSeconds = status.State.IsStandby ? status.LagMs / 1000.0 : (double?)null,
        Compared = status.State.Report?.IsCompared,
        FindComparison(status)?.ComparedKeys,
        FindComparison(status)?.RemainingKeys,
        OldPasswords = status.State.Report?.HasOldPasswords,
        ReleasePending = status.State.IsStandby ? status.State.IsReleasePending : (bool?)null,
        Problem = FindProblem(status),
    };

    public static string? FindProblem(StandbyStatus status) =>
        status.State.Stall ?? (status.State is { IsStandby: true, Report.Problem: [_, ..] problem } ? problem : null);

    public static string Describe(StandbyStatus status) => status.State switch
    {
        { IsFrozen: true } => "The cluster is frozen for the promotion of its standby.",
        { Phase: Phase.None } => "The cluster is not a standby.",
        { Phase: Phase.Promoted, WasForced: true } => "The cluster has been promoted by force. Its source must stay off.",
        { Phase: Phase.Promoted } state => $"The cluster has been promoted at revision {state.PromotedRevision}. Its source stays frozen.",
        { Phase: >= Phase.Drained } => DescribePause(status),
        _ => DescribeFollowing(status),
    };

    public static string DescribeAbandonment(StandbyStatus status) =>
        $"The promotion was abandoned: {status.State.AbandonedBecause}. The standby does not serve. {DescribeSource(status)}";

    /// <summary>For a standby that is not being promoted.</summary>
    public static string DescribeSource(StandbyStatus status) => status.State.MaySourceBeFrozen
        ? "The source may still be frozen: its release is pending. The agent repeats it until it succeeds, which needs a majority of the "
            + "source's members. Start any that you have stopped."
        : "The source is not frozen by this standby.";

    public static string DescribeRefusedForce(StandbyStatus status) =>
        "The source has responded within the last 10 s, so both clusters could accept writes. Nothing was changed. "
        + (status.State.Stall is { } stall ? $"The standby is stalled: {stall}. "
            : status.State.IsPromoting ? $"{Describe(status)} "
            : FindProblem(status) is { } problem ? $"The agent reports: {problem}. Then promote without --force. "
            : "Promote without --force. ")
        + "To force it all the same, stop the source, and wait 10 s. If the cluster that responds is the wrong one, stop 'raft-agent "
        + "follow' instead. If another standby has frozen the source, and is lost for good, release the source, and promote without "
        + $"--force. {ReleaseByHand}";

    public static string DescribeForce(StandbyStatus status) => (status.State.IsFrozen
        ? "This releases a frozen source. If its standby has been promoted, that cluster's writes are lost, and it must stay off."
        : $"The standby has revision {status.Header.Revision}; the source was last seen at {status.State.Report.SourceRevision}. "
            + $"Its writes since {TimeArguments.Format(status.State.CurrentUnixMs)} may be lost. The source must stay off for good."
            + (status.State.Stall is { } stall ? $" The standby is stalled: {stall}." : "")
            + (status.HasAgent
                ? " The agent has checked only the members that it knows and can reach."
                : " 'raft-agent follow' is not running, so nothing has checked that it is off."))
        + " The revision is raised, so that clients reload. Restart those that hold locks.";

    private static ComparisonProgress? FindComparison(StandbyStatus status) =>
        status.State.Report is { IsCompared: false, Comparison: { ComparedKeys: > 0 } progress } ? progress : null;

    private static string DescribeAgent(StandbyStatus status) =>
        status.State.Stall is { } stall ? $" It is stalled: {stall}."
        : !status.HasAgent ? " 'raft-agent follow' is not running."
        : status.State.Report.Problem is [_, ..] problem ? $" The agent reports: {problem}."
        : "";

    private static string DescribePause(StandbyStatus status) => status.State switch
    {
        { Report.IsEtcd: false } =>
            $"The source is frozen, and the standby has all its writes, but does not serve yet.{DescribeAgent(status)} The promotion "
            + "completes once the agent has checked the source. If that is lost, use --force. To give up, use --cancel.",
        { IsUnwatched: true } =>
            $"etcd has been frozen, and the standby does not serve: {StandbyState.Unwatched}. Start etcd again, which stays frozen, and "
            + "wait until 'raft-agent promote --dry-run' no longer shows this. Then stop all members at once, and run "
            + "'raft-agent promote --source-stopped'. To accept the risk instead, use --force.",
        { Phase: Phase.Confirmed } =>
            $"etcd is frozen, and the standby has all its writes, but does not serve yet.{DescribeAgent(status)} The promotion completes "
            + $"once all members of etcd have stopped; 'raft-agent promote --source-stopped' waits for that. {GiveUp}",
        var state =>
            $"etcd is frozen{(state.IsStopping ? ", and may have stopped in part" : "")}. The standby has all its writes, but does not "
            + $"serve yet.{(status.HasAgent ? "" : DescribeAgent(status))} Stop all members of etcd, and then run 'raft-agent promote "
            + $"--source-stopped'. {GiveUp}",
    };

    private static string DescribeFollowing(StandbyStatus status) =>
        $"The standby is at revision {status.Header.Revision}, and has all writes older than {status.LagMs / 1000.0:0.0} s."
        + DescribeAgent(status)
        + (FindComparison(status) is { } done ? $" {done.ComparedKeys} of {done.ComparedKeys + done.RemainingKeys} keys have been compared."
            : status.State.Report.IsCompared ? ""
            : " The comparison of all keys has not finished.")
        + (status.State.Report.HasOldPasswords ? " Users have changed in the source, so passwords may differ." : "")
        + (status.State.IsPromoting ? $" A promotion is in the phase {status.State.Phase}." : "")
        + (status.State.IsReleasePending ? $" {DescribeSource(status)}" : "");
}
