// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Calls;
using Raft.Benchmarks.Calls.Rows;
using Raft.Benchmarks.Commands;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Parts;

/// <summary>Times each method through each interface, and the common commands.</summary>
/// <param name="only">Selects the rows whose titles start with one of these. The name <c>commands</c> selects all commands.</param>
internal sealed class CallsPart(BenchmarkPlan plan, CommandPrograms programs, string[]? only, CancellationToken stop)
{
    private const string Commands = "commands";
    private const int Rounds = 3, WorstRows = 10;
    private const double RowLeadGoal = 1 / 1.15, MeanLeadGoal = 2;

    private readonly LeadTables _tables = new([.. plan.Servers.Select(static kind => kind.Name)]);

    private static string Method => $"""
        One client calls the leader of three members without TLS, over HTTP/2 for gRPC and HTTP/1.1 otherwise. It encodes requests
        before the clock starts, and decodes responses after it has stopped.
        A row is the median of {CallRound.Repetitions} calls after a first one, or of {CallRound.SlowRepetitions} for slow calls.
        A first round with each server only warms up the client.
        Each input has a cluster of its own, with `{CallRound.OperationsFlag}`.
        Sizes and contents are seeded, values are parts of pods in JSON, and each listed key has two versions.

        {InputTable}

        The inputs `pods` and `uncached` run only through gRPC. Pods change 250 times per second while they are listed. With `uncached`,
        the keys, the history and the large values each exceed their cache in this server, but not the machine's page cache.

        A command is timed from the start of its process to its exit, up to five times. A row without a program's name compares
        `raft-server` with etcd, etcdctl or etcdutl. The plugin calls a real API server, which has recorded objects and no nodes.

        The mean is geometric. It omits the rows that etcd lacks, and those in which etcd mostly waits for a timer, which are marked.
        These methods have no row:

        {string.Join('\n', CallRows.Omitted.Select(static method => $"- `{method.Key}`:\n  {method.Value}"))}
        """;

    private static string InputTable => Markdown.Table(
        ["input", "listed keys", "their mean size (B)", "one value (B)", "keys of a lease or a delete", "leases, users, permissions"],
        from input in CallInput.All
        let sizes = new[] { input.Keys, input.ValueBytes, input.SingleBytes, input.Batch, input.Items }
        select (string[])[input.Name, .. sizes.Select(static size => $"{size:N0}")]);

    public async Task<PartReport> RunAsync()
    {
        // The client compiles its code during its first rounds, which would slow the server that runs first.
        foreach (var kind in plan.Servers)
            await new CallRound(kind, CallInput.All[0], plan.Data, stop).RunAsync(IsSelected, record: static _ => { });

        foreach (var input in CallInput.All)
        {
            foreach (var kind in plan.Alternate(Rounds))
                await new CallRound(kind, input, plan.Data, stop).RunAsync(IsSelected, timing => _tables.Add(kind.Name, timing));
        }

        foreach (var kind in plan.Alternate(Rounds).Where(_ => IsSelected(Commands)))
        {
            var round = new CommandRound(kind, programs, plan.Data, stop);
            await round.RunAsync((title, milliseconds) => _tables.Add(kind.Name, new(new(Commands, title), milliseconds)));
        }

        var rows = _tables.ListWorstFirst().ToList();
        if (rows.Count == 0)
            throw new ArgumentException("--only selects no row; give the start of a title, such as KV/Range, /metrics or commands");
        var text = $"{_tables.FormatMeans(RowLeadGoal)}\n\n{_tables.FormatRows(rows.Take(WorstRows))}";
        return new([.. ListTargets(rows[0])], text, HasFailures: false)
        {
            Details = _tables.FormatRows(rows),
            Method = Method,
        };
    }

    private bool IsSelected(string title) => only is null || only.Any(start => title.StartsWith(start, StringComparison.Ordinal));

    private IEnumerable<TargetRow> ListTargets(RowName worst)
    {
        foreach (var @interface in _tables.Interfaces)
            yield return TargetRow.AtLeast(MeanLeadGoal, $"{@interface}: mean lead", _tables.GetMeanLead(ServerKind.Raft, @interface));
        if (_tables.GetLead(ServerKind.Raft, worst) is { } lead)
            yield return TargetRow.AtLeast(RowLeadGoal, "lead of the worst row", new([lead]));
    }
}
