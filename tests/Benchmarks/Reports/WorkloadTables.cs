// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>Creates the report's section on the workloads.</summary>
internal sealed class WorkloadTables(BenchmarkPlan plan, Results results)
{
    private static readonly (string Title, Func<Measurement, double> Value, bool IsHigherBetter)[] Leads =
    [
        ("throughput", static one => one.PerSecond, true),
        ("p99", static one => one.P99Ms, false),
        ("p99.9", static one => one.P999Ms, false),
        ("server CPU", static one => one.ServerCpuUs, false),
    ];

    private static readonly (string Title, Func<Measurement, double> Value)[] Details =
    [
        ("requests/s", static one => one.PerSecond),
        ("p50 (ms)", static one => one.MedianMs),
        ("p99 (ms)", static one => one.P99Ms),
        ("server CPU (µs/request)", static one => one.ServerCpuUs),
        ("resident memory (MiB)", static one => one.ResidentMiB),
        ("anonymous memory (MiB)", static one => one.AnonymousMiB),
        ("disk writes (bytes/request)", static one => one.WrittenBytes),
    ];

    private IEnumerable<string> ComparedServers =>
        plan.Servers.Select(static kind => kind.Name).Except([ServerKind.Raft, ServerKind.Ceiling]);

    private string[] DurableServers => [.. plan.Servers.Where(static kind => kind.IsDurable).Select(static kind => kind.Name)];

    public string Write() => $"""
        {Summarize()}

        {ListMoments(DurableServers)}

        Memory is the highest resident size of a member.
        {plan.LoadSetup}
        A single client calls the leader. Each round starts a new cluster, and warms it up with {LoadList.PreparationRequests:N0} requests.
        Reads run before writes, and the history is not compacted, so a faster server accumulates more of it.
        """;

    public string WriteDetails() => $"""
        {string.Join("\n\n", ComparedServers.Select(Compare))}

        ### Absolute values

        Each cell lists the values for {string.Join(" / ", plan.Servers.Select(static kind => kind.Name))}.
        The *ceiling* is a no-op gRPC server on the same network stack.
        Memory is the highest usage of any member after the workload. Anonymous memory excludes memory-mapped files, such as etcd's
        database. Disk writes include only the data that reached the disk.

        {ListDetails()}
        """;

    private string Summarize() => Markdown.Table(
        [
            "workload", "clients", "rounds", PerServer("requests/s"), "lead over etcd",
            PerServer("p99 (ms)"), PerServer("server CPU (µs)"), PerServer("memory (MiB)"),
        ],
        from load in plan.Loads
        let seconds = results.Of(ServerKind.Raft, load.Name, static one => one.Resources.Time.TotalSeconds)
        where seconds.Rounds > 0
        select (string[])
        [
            load.Title, $"{load.Clients}", $"{seconds.Rounds} × {seconds.Median:0.#} s", Medians(load, static one => one.PerSecond),
            FormatLead(ServerKind.Etcd, load, Leads[0]), Medians(load, static one => one.P99Ms),
            Medians(load, static one => one.ServerCpuUs), Medians(load, static one => one.ResidentMiB),
        ]);

    private string PerServer(string column) => $"{column}: {string.Join(" / ", DurableServers)}";

    private string Medians(Load load, Func<Measurement, double> value) =>
        string.Join(" / ", DurableServers.Select(server => results.Of(server, load.Name, value).FormatMedian()));

    private string FormatLead(string other, Load load, (string Title, Func<Measurement, double> Value, bool IsHigherBetter) figure) =>
        results.Of(ServerKind.Raft, load.Name, figure.Value)
            .FormatLeadOver(results.Of(other, load.Name, figure.Value), figure.IsHigherBetter);

    private string Compare(string other) => $"### Lead over {other}\n\n" + Markdown.Table(
        ["workload", "clients", "rounds", .. Leads.Select(static figure => figure.Title)],
        from load in plan.Loads
        let seconds = results.Of(other, load.Name, static one => one.Resources.Time.TotalSeconds)
        where seconds.Rounds > 0
        let cells = Leads.Select(figure => FormatLead(other, load, figure))
        select (string[])[load.Title, $"{load.Clients}", $"{seconds.Rounds} × {seconds.Median:0.#} s", .. cells]);

    private string ListDetails() => Markdown.Table(
        ["workload", "clients", .. Details.Select(static detail => detail.Title), "failed requests"],
        from load in plan.Loads.Prepend(LoadList.Preparation)
        let cells = Details.Select(detail => Each(server => results.Of(server, load.Name, detail.Value).FormatMedian()))
        select (string[])[load.Title, $"{load.Clients}", .. cells, Each(server => $"{results.Failures(server, load.Name)}")]);

    private string Each(Func<string, string> format) => string.Join(" / ", plan.Servers.Select(kind => format(kind.Name)));

    private string ListMoments(string[] servers) => Markdown.Table(
        ["duration (ms)", .. servers],
        from moment in Enum.GetValues<Moment>()
        select (string[])[Describe(moment), .. servers.Select(server => results.Milliseconds(server, moment).FormatSpread())]);

    private string Describe(Moment moment) => moment switch
    {
        Moment.Fill => $"time to write {plan.Keys:N0} keys (100 per transaction, 16 concurrent transactions)",
        Moment.FillStall => "longest time without an acknowledged write while writing these keys",
        Moment.StartEmpty => "time to the first acknowledged write after starting an empty cluster",
        Moment.RestartWithData => "time to the first acknowledged write after kill -9 and restart of all members",
        _ => "longest time without an acknowledged write after kill -9 of the leader",
    };
}
