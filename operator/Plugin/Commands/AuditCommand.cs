// SPDX-License-Identifier: Apache-2.0

using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using k8s.Autorest;
using k8s.Models;
using Raft.Client.Commands;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Objects;
using Raft.Operator.Plugin.Runtime;

namespace Raft.Operator.Plugin.Commands;

/// <summary>Merges the audit lines in the members' container logs.</summary>
internal static class AuditCommand
{
    private const int GapsMax = 10;

    private static readonly Option<string> Prefix = new("--prefix") { Description = "Select calls on keys with this prefix." };
    private static readonly Option<string> Key = new("--key") { Description = "Select calls on this key." };
    private static readonly Option<string> User = new("--user") { Description = "Select the calls of this user of the store." };
    private static readonly Option<string> Since = new("--since") { Description = "The earliest time: 10m, or 2026-12-17T01:30:00Z." };
    private static readonly Option<string> Until = new("--until") { Description = "The latest time, in the same forms." };
    private static readonly Option<string> Revision = new("--revision") { Description = "Select the authors of revisions: 57, or 57-60." };
    private static readonly Option<int> Limit = new("--limit") { Description = "The number of lines.", DefaultValueFactory = _ => 30 };

    public static Command Create() => new Command("audit", "Print who has done what, newest first.")
    {
        Flags.Cluster, Prefix, Key, User, Since, Until, Revision, Limit, Flags.Output,
    }.Running(RunAsync);

    private static async Task RunAsync(Invocation call)
    {
        var filter = ReadFilter(call);
        var limit = call.Get(Limit) is > 0 and var given ? given : throw new PluginException("--limit must be at least 1");
        var cluster = await call.GetClusterAsync();
        Invocation.RequireAwake(cluster);
        var pods = (await call.Api.ListAsync<V1Pod>($"{Labels.Cluster}={cluster.Name()}"))
            .Where(pod => pod.OwnerReferences()?.Any(static owner => owner.Kind == V1StatefulSet.KubeKind) == true).ToList();
        if (!pods.Any(pod => LevelOf(pod) is not null))
        {
            throw new PluginException(cluster.Spec.Audit is null
                ? $"RaftCluster {cluster.Name()} has no audit log; set spec.audit.level to administration, writes or all"
                : "no member runs with the audit log yet; see `kubectl raft status`");
        }

        var names = pods.Select(static pod => pod.Name()).Union(cluster.Status?.Members?.Select(static member => member.Name) ?? []);
        var members = await Task.WhenAll(names.Order(StringComparer.Ordinal).Select(
            name => ReadAsync(call, new(name, filter, limit), pods.Find(pod => pod.Name() == name))));
        var lines = members.SelectMany(static member => member.Lines).OrderByDescending(static line => AuditFilter.TimeOf(line));
        var levels = pods.Select(LevelOf).OfType<string>().Distinct().ToList();
        Print(call, [.. lines.Take(limit)], members, levels);
    }

    private static AuditFilter ReadFilter(Invocation call) => new()
    {
        Keys = (call.Get(Prefix), call.Get(Key)) switch
        {
            ({ }, { }) => throw new PluginException("use only one of --prefix and --key"),
            ({ } prefix, _) => AuditFilter.ParseKeys(prefix, isPrefix: true),
            (_, { } key) => AuditFilter.ParseKeys(key, isPrefix: false),
            _ => null,
        },
        User = call.Get(User),
        Since = call.Get(Since) is { } since ? TimeArguments.ParseSince(since, DateTime.UtcNow) : null,
        Until = call.Get(Until) is { } until ? TimeArguments.ParseSince(until, DateTime.UtcNow) : null,
        Revisions = call.Get(Revision) is { } revisions ? AuditFilter.ParseRevisions(revisions) : null,
    };

    private static string? LevelOf(V1Pod pod) => pod.Spec.Containers.FirstOrDefault(static one => one.Name == ClusterNames.Container)?.Args
        ?.LastOrDefault(static flag => flag.StartsWith(ServerFlags.AuditLevel, StringComparison.Ordinal))?[ServerFlags.AuditLevel.Length..]
        is { } level and not "off" ? level : null;

    private static async Task<MemberAudit> ReadAsync(Invocation call, MemberAudit member, V1Pod? pod)
    {
        if (pod is null || LevelOf(pod) is null)
        {
            member.Gaps.Add($"{member.Name} {(pod is null ? "has no pod" : "does not run with the audit log yet")}");
            return member;
        }

        foreach (var isPrevious in PodLogs.Containers(pod, ClusterNames.Container))
        {
            try
            {
                using var log = await PodLogs.OpenAsync(call, pod, ClusterNames.Container, isPrevious, withTimes: true);
                await member.ReadAsync(log, call.Stop);
            }
            catch (Exception error) when (!call.Stop.IsCancellationRequested
                && error is not HttpOperationException { Response.StatusCode: System.Net.HttpStatusCode.Forbidden })
            {
                member.Gaps.Add($"a log of {member.Name} cannot be read: {PluginException.Describe(error)}");
            }
        }

        return member;
    }

    private static void Print(Invocation call, List<JsonNode> lines, MemberAudit[] members, List<string> levels)
    {
        var since = members.All(static member => member.CoveredSince is not null) ? members.Max(static one => one.CoveredSince) : null;
        var (matches, gaps) = (members.Sum(static member => member.Matches), members.SelectMany(static member => member.Gaps).ToList());
        var starts = members.Select(static member => new { member.Name, member.CoveredSince });
        if (call.TryPrint(new { CoveredSince = since, Members = starts, Levels = levels, Gaps = gaps, Matches = matches, Lines = lines }))
            return;

        if (lines is [])
            Console.WriteLine("No line matches.");
        else
            Terminal.Table(["TIME", "MEMBER", "USER", "ADDRESS", "METHOD", "RESULT", "REVISION", "DETAILS"], lines.Select(ToRow));
        if (matches > lines.Count)
            Console.WriteLine($"These are {lines.Count} of {matches} matching lines; raise --limit for older ones.");
        var each = string.Join(", ", members.Select(static member => $"{member.Name}: {TimeText.Format(member.CoveredSince)}"));
        Console.WriteLine(since is null
            ? $"Not every member has a log. They start at: {each}."
            : $"At the level {string.Join(" or ", levels)}, the logs cover the time since {TimeText.Format(since)} ({each}).");
        foreach (var gap in gaps.Count > GapsMax ? [.. gaps.Take(GapsMax), $"{gaps.Count - GapsMax} further gaps; see -o json"] : gaps)
            Console.Error.WriteLine($"warning: {Terminal.Clean(gap)}");
    }

    private static object?[] ToRow(JsonNode line)
    {
        var ranges = line["keys"]?.AsArray().Where(static range => (string?)range!["op"] != "compare").ToList() ?? [];
        IEnumerable<string?> details =
        [
            .. ranges.Take(2).Select(static range => $"{range!["op"]} {range["key"]}{(range["end"] is { } end ? $" to {end}" : "")}"),
            ranges.Count > 2 ? "..." : null,
            line["deleted"] is { } deleted ? $"{deleted} deleted" : null,
            line["lease"] is { } lease ? $"lease {lease}" : null,
            .. line["target"]?.AsObject().Select(static field => $"{field.Key} {field.Value}") ?? [],
            (string?)line["error"],
        ];
        return
        [
            AuditFilter.TimeOf(line).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture), line["member"], line["user"],
            line["address"], line["method"], line["result"], line["revision"], string.Join("; ", details.OfType<string>()),
        ];
    }
}
