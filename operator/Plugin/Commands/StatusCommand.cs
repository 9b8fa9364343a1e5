// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using k8s;
using Raft.Client.Commands;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Plugin.Runtime;
using Spectre.Console;

namespace Raft.Operator.Plugin.Commands;

internal static class StatusCommand
{
    private const int AttemptsMax = 3;

    private static readonly Option<bool> Watch = new("--watch", "-w") { Description = "Print the status again whenever it changes." };

    public static Command Create() =>
        new Command("status", "Show the members, backups and problems.") { Flags.Cluster, Watch, Flags.Output, MemberTunnel.SecretFlag }
            .Running(RunAsync);

    public static string DescribeTolerance(int failures) =>
        failures switch { < 0 => "none; no quorum", 0 => "none", 1 => "1 member", _ => $"{failures} members" };

    private static async Task RunAsync(Invocation call)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(2));
        string? name = null, previous = null;
        do
        {
            var summary = await ReadAsync(call, name);
            var json = KubernetesJson.Serialize(summary);
            if (json != previous && !call.TryPrint(summary))
            {
                if (call.Get(Watch) && !Console.IsOutputRedirected)
                    Console.Write("\e[H\e[2J"); // AnsiConsole.Clear would also erase the scrollback
                else if (previous is not null)
                    Console.WriteLine();
                Print(summary);
            }

            (name, previous) = (summary.Name, json);
        }
        while (call.Get(Watch) && await timer.WaitForNextTickAsync(call.Stop));
    }

    /// <summary>
    /// Reads again if the operator has reported while the members were asked. During an update, the member that was down in the earlier
    /// report and the one that is down now would otherwise look like a lost quorum.
    /// </summary>
    private static async Task<ClusterSummary> ReadAsync(Invocation call, string? name)
    {
        var cluster = await call.GetClusterAsync(name);
        for (var attempt = 1; ; attempt++)
        {
            var (summary, version) = (await ClusterSummary.ReadAsync(call, cluster), cluster.Metadata.ResourceVersion);
            if (summary.Stale != true || attempt == AttemptsMax)
                return summary;
            cluster = await call.GetClusterAsync(summary.Name);
            if (cluster.Metadata.ResourceVersion == version)
                return summary;
        }
    }

    private static string DescribeAuthentication(ClusterSummary summary) => summary.AuthEnabled switch
    {
        _ when summary.Standby.IsStandby() => "as in the source; spec.auth and RaftUsers apply from the promotion on",
        true => "enabled",
        false => "disabled",
        null => summary.Standby.RejectsWrites() ? "as before the freeze" : "not managed",
    };

    private static void Print(ClusterSummary summary)
    {
        // The message of the step often repeats that of a problem.
        if (summary.Activity is { } activity && IsShown(summary, activity))
            summary = summary with { Activity = null };
        var phase = summary.Stale == true ? $"unknown; last reported as {summary.Phase ?? "nothing"}"
            : summary.Activity is null ? summary.Headline
            : $"{summary.Headline}: {summary.Activity}";
        var isParked = summary.Phase == Phases.Hibernated;
        var ranges = (summary.FormerRecoverable ?? []).Append(summary.Recoverable).Where(range => range?.From is not null).DefaultIfEmpty();
        Console.WriteLine($"""
            Cluster:           {summary.Namespace}/{summary.Name}
            Phase:             {Terminal.Clean(phase)}
            Fault tolerance:   {(isParked ? "none; the cluster is parked" : DescribeTolerance(summary.Tolerance))}
            Authentication:    {DescribeAuthentication(summary)}
            Verified backup:   {TimeText.Format(summary.LastVerifiedBackup)}
            Recoverable:       {string.Join(", ", ranges.Select(TimeText.Format))}

            """);
        if (summary.Standby is { } standby)
        {
            var state = isParked && standby.IsStandby() ? $"parked; {StandbyReport.HistoryWarning}" : PromotionCommand.Describe(standby);
            Console.WriteLine($"Standby:           {Terminal.Clean(state)}");
        }

        Terminal.Table(["MEMBER", "ROLE", "HEALTH", "NODE", "VERSION", "LAG", "SIZE"], summary.Members.Select(member => new object?[]
        {
            member.Name, isParked ? null : member.Role, isParked ? "Parked" : member.Ailment ?? member.Health, member.Node, member.Version,
            member.SnapshotBytes is { } unsent ? $"{TenantTables.Bytes(unsent)} of a snapshot" : member.Lag,
            member is { StoreBytes: { } used, QuotaBytes: { } quota }
                ? $"{TenantTables.Bytes(used)} of {TenantTables.Bytes(quota)}"
                : null,
        }));
        foreach (var line in CopiedAccessText.Describe(summary.Namespace, summary.Name, summary.CopiedUsers, summary.CopiedRoles))
            Console.WriteLine(Terminal.Clean(line));
        foreach (var (reason, message, remedy, runbook) in summary.Problems)
        {
            string?[] lines =
            [
                $"\n{Terminal.Clean(reason)}: {Terminal.Clean(message)}",
                remedy is null ? null : $"  Remedy: {remedy}",
                runbook is null ? null : $"  Runbook: {runbook}",
            ];
            Terminal.Line(string.Join('\n', lines.OfType<string>()), new Style(Color.Yellow));
        }

        var further = (summary.Actions ?? []).Where(action => !IsShown(summary, action.Command ?? action.Description)).ToList();
        if (further.Count > 0)
            Print(further);
        if (summary.Notice is not null)
            Console.Error.WriteLine($"warning: {Terminal.Clean(summary.Notice)}");
    }

    private static bool IsShown(ClusterSummary summary, string text) =>
        summary.Problems.Exists(problem => problem.Message?.Contains(text, StringComparison.Ordinal) == true);

    /// <summary>The messages above have the descriptions.</summary>
    private static void Print(List<ClusterAction> actions)
    {
        Console.WriteLine("\nPossible actions:");
        foreach (var action in actions)
        {
            var member = action.Member is null ? "" : $" {action.Member}";
            var loss = action.CanLoseWrites ? " (can lose writes; read the message first)" : "";
            Console.WriteLine(Terminal.Clean($"  {action.Kind}{member}{loss}: {action.Command ?? action.Description}"));
        }
    }
}
