// SPDX-License-Identifier: Apache-2.0

using System.Globalization;
using System.Text;
using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>Creates <c>docs/benchmarks.md</c>.</summary>
internal static class Markdown
{
    private const string NotMeasured = "-";

    private static readonly CultureInfo Culture = CultureInfo.InvariantCulture;

    private static readonly List<string> DetailsHeader =
    [
        "workload", "clients", "p50 ms", "p99 ms", "p99.9 ms", "server CPU µs/request", "generator CPU µs/request",
        "resident MiB", "anonymous MiB", "written bytes/request",
    ];

    public static string Write(BenchmarkPlan plan, Results results, IReadOnlyList<string> machine)
    {
        var text = new StringBuilder();
        text.Append("# Benchmarks\n\n`make bench` generates this file. Do not edit it.\n\n");
        foreach (var line in machine)
        {
            text.Append(Culture, $"- {line}\n");
        }

        var (measured, warmUp) = (plan.Measured.TotalSeconds, plan.WarmUp.TotalSeconds);
        text.Append(Culture, $"- Results are medians over {plan.Rounds} round(s), alternating between servers; ");
        text.Append(Culture, $"each workload was measured for {measured:0.#} s after a warm-up of {warmUp:0.#} s\n");
        var called = plan.Target == Target.All ? "all members round-robin (a lone client calls the leader)" : "the leader";
        text.Append(Culture, $"- {plan.Keys:N0} keys, values of {KeySpace.ValueBytes} bytes; ");
        text.Append(Culture, $"clients call {called}, with {Connections.PerMember} connections per member\n\n");
        text.Append(
            "Ratios compare this server (raft) with the other servers. Higher is better for requests/s; lower is better for p99 latency "
            + "and server CPU. ");
        text.Append("Server CPU is the total across all three members.\n\n");
        text.Append("![Requests per second relative to etcd](benchmarks.svg)\n\n");
        Table(text, ComparisonHeader(plan), plan.Loads.Select(load => ComparisonRow(plan, results, load)));
        var names = string.Join(" / ", plan.Servers.Select(static kind => kind.Name));
        text.Append(Culture, $"\nEach cell lists the values for {names}. Memory is the highest usage of any member after the workload. ");
        text.Append("Anonymous memory excludes mapped files, because etcd maps its database into memory. ");
        text.Append("Written bytes include only data that reached the disk.\n\n");
        Table(text, DetailsHeader, plan.Loads.Select(load => DetailsRow(plan, results, load)));
        text.Append('\n');
        var durable = plan.Servers.Where(static kind => kind.IsDurable).ToList();
        var moments = Enum.GetValues<Moment>().Select(moment => Row(plan, durable, results, moment));
        Table(text, ["duration (ms)", .. durable.Select(static kind => kind.Name)], moments);
        return text.ToString();
    }

    private static List<string> ComparisonHeader(BenchmarkPlan plan) =>
    [
        "workload", "clients", .. plan.Servers.Select(static kind => $"{kind.Name}, requests/s"),
        .. Others(plan).Select(static other => $"requests/s, raft : {other.Name}"),
        .. DurableOthers(plan).SelectMany(static other => new[] { $"p99, raft : {other.Name}", $"server CPU, raft : {other.Name}" }),
    ];

    private static List<string> ComparisonRow(BenchmarkPlan plan, Results results, Load load)
    {
        double? Rate(ServerKind kind) => results.Median(kind, load, static one => one.PerSecond);
        string Rated(ServerKind kind) => results.Failures(kind, load) is var failed and > 0
            ? string.Create(Culture, $"{Rate(kind):N0} ({failed} failed)")
            : Rate(kind)?.ToString("N0", Culture) ?? NotMeasured;
        string RatioTo(ServerKind other, Func<Measurement, double> value) =>
            (results.Median(plan.Servers[0], load, value) / results.Median(other, load, value))?.ToString("0.00", Culture) ?? NotMeasured;
        return
        [
            load.Title, load.Clients.ToString(Culture), .. plan.Servers.Select(Rated),
            .. Others(plan).Select(other => RatioTo(other, static one => one.PerSecond)),
            .. DurableOthers(plan).SelectMany(other =>
                new[] { RatioTo(other, static one => one.P99Ms), RatioTo(other, static one => one.ServerCpuUs) }),
        ];
    }

    private static List<string> DetailsRow(BenchmarkPlan plan, Results results, Load load)
    {
        string Each(Func<Measurement, double> value, string format) => string.Join(
            " / ", plan.Servers.Select(kind => results.Median(kind, load, value)?.ToString(format, Culture) ?? NotMeasured));
        return
        [
            load.Title, load.Clients.ToString(Culture),
            Each(static one => one.MedianMs, "0.00"), Each(static one => one.P99Ms, "0.00"), Each(static one => one.P999Ms, "0.00"),
            Each(static one => one.ServerCpuUs, "0"), Each(static one => one.GeneratorCpuUs, "0.0"),
            Each(static one => one.ResidentMiB, "0"), Each(static one => one.AnonymousMiB, "0"), Each(static one => one.WrittenBytes, "0"),
        ];
    }

    private static List<string> Row(BenchmarkPlan plan, List<ServerKind> durable, Results results, Moment moment) =>
    [
        moment switch
        {
            Moment.Fill => string.Create(Culture, $"write {plan.Keys:N0} keys, 100 per transaction, 16 concurrent transactions"),
            Moment.FillStall => "longest time without an acknowledged write while writing these keys",
            Moment.StartEmpty => "time to the first acknowledged write after starting an empty cluster",
            Moment.RestartWithData => "time to the first acknowledged write on restart after kill -9 of all members",
            _ => "longest time without an acknowledged write after kill -9 of the leader",
        },
        .. durable.Select(kind => results.MedianMs(kind, moment)?.ToString("0", Culture) ?? NotMeasured),
    ];

    /// <summary>The servers with which this server is compared.</summary>
    private static IEnumerable<ServerKind> Others(BenchmarkPlan plan) =>
        plan.Servers[0].Name == ServerKind.Raft ? plan.Servers.Skip(1) : [];

    private static IEnumerable<ServerKind> DurableOthers(BenchmarkPlan plan) => Others(plan).Where(static other => other.IsDurable);

    private static void Table(StringBuilder text, List<string> header, IEnumerable<List<string>> rows)
    {
        var all = rows.Prepend(header).ToList();
        var widths = Enumerable.Range(0, header.Count).Select(column => all.Max(row => row[column].Length)).ToList();
        string Line(IEnumerable<string> cells) => $"| {string.Join(" | ", cells)} |\n";
        string Padded(List<string> row) =>
            Line(row.Select((cell, column) => column == 0 ? cell.PadRight(widths[0]) : cell.PadLeft(widths[column])));
        text.Append(Padded(header));
        text.Append(Line(widths.Select(static (width, column) => column == 0 ? new string('-', width) : new string('-', width - 1) + ':')));
        foreach (var row in all.Skip(1))
        {
            text.Append(Padded(row));
        }
    }
}
