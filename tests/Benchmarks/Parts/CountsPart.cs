// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Counting;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Benchmarks.Store;
using Raft.Processes;

namespace Raft.Benchmarks.Parts;

/// <summary>Counts the work of a member per operation, and checks it against a table. Unlike times, counts are stable under load.</summary>
internal sealed class CountsPart(BenchmarkPlan plan, CancellationToken stop)
{
    private const double Margin = CountedOperation.UsualMargin;

    /// <summary>An idle member still looks up a few keys per second.</summary>
    private const int IdleVisitsMax = 100;

    private const string VisitedKeys = "raft_store_keys_visited_total", WrittenBytes = "wchar";

    private static readonly TimeSpan OperationTimeout = TimeSpan.FromMinutes(3);

    /// <summary>Longer than the interval at which a member looks for keys to summarize.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(1.2);

    private static readonly Quantity[] Quantities =
    [
        new("allocated bytes", "dotnet_gc_heap_total_allocated_bytes_total", static one => one.AllocationMargin, Slack: 16),
        new("syncs", "raft_disk_wal_syncs_total", static one => one.IsConcurrent ? null : Margin, Slack: 0.01),
        new("bytes written", WrittenBytes, static one => one.IsConcurrent ? null : Margin, Slack: 16),
        new("keys visited", VisitedKeys, static one => one.VisitMargin, Slack: 0.5),
    ];

    /// <summary>Returns 1 if a count exceeds the table's by more than its margin, or is less than half of it.</summary>
    /// <param name="isUpdate">Whether to replace the table instead.</param>
    public async Task<int> RunAsync(string file, bool isUpdate)
    {
        var rows = new List<string[]>();
        foreach (var operation in CountedOperations.All)
            rows.Add([operation.Name, .. await CountAsync(operation).WaitAsync(OperationTimeout, stop)]);
        var table = Markdown.Table(["per operation", .. Quantities.Select(static quantity => quantity.Name)], rows);
        Console.WriteLine(table);

        var page = await File.ReadAllTextAsync(file, stop);
        if (isUpdate)
        {
            await File.WriteAllTextAsync(file, $"{page.Split("\n|")[0].TrimEnd()}\n\n{table}\n", stop);
            return 0;
        }

        var expected = Markdown.ParseRows(page).ToDictionary(static row => row[0]);
        var deviations = CountedOperations.All
            .Zip(rows, (operation, row) => ListDeviations(operation, row, expected.GetValueOrDefault(row[0])))
            .SelectMany(static lines => lines).ToList();
        deviations.ForEach(Console.WriteLine);
        Console.WriteLine(deviations is []
            ? "All counts match the table."
            : "If that is intended, run `make counts-update`, and give the reason in the commit message.");
        return deviations is [] ? 0 : 1;
    }

    /// <summary>Reads all counters with a single request, which itself allocates memory.</summary>
    private static async Task<Dictionary<string, double>> ReadCountersAsync(LocalMember member) =>
        new(await MeasuredCluster.ReadMetricsAsync(member)) { [WrittenBytes] = Usage.Read(member.Process!, "io", WrittenBytes) };

    private static IEnumerable<string> ListDeviations(CountedOperation operation, string[] row, string[]? expected) => expected is null
        ? [$"[FAIL] {operation.Name}: the table has no such row"]
        : from column in Quantities.Index()
          let margin = column.Item.MarginOf(operation)
          let cells = (Now: row[column.Index + 1], Table: expected[column.Index + 1])
          where margin is not null
          let counts = (Now: Figure.Parse(cells.Now), Table: Figure.Parse(cells.Table))

          // A table that is far too high would hide later rises, as would a counter that has stopped.
          where counts.Now > (counts.Table * (1 + margin)) + column.Item.Slack || counts.Now < (counts.Table / 2) - column.Item.Slack
          select $"[FAIL] {operation.Name}: {column.Item.Name} changed from {cells.Table} to {cells.Now}; the margin is {margin:P0}";

    private async Task<string[]> CountAsync(CountedOperation operation)
    {
        var kind = plan.Servers.Single().OnFixedMachine();
        await using var cluster = await LocalCluster.StartAsync(kind.Program, size: 1, plan.Data.FullName);
        await cluster.WaitUntilSettledAsync();
        using var client = new StoreClient(cluster.Members[0], stop);

        // The first repetition fills the member's pools.
        await CountedOperations.PutInTransactionsAsync(client);
        await operation.RunAsync(client);
        await CountedOperations.PutInTransactionsAsync(client);

        var before = await SettleAsync(cluster.Members[0]);
        await operation.RunAsync(client);
        var after = await ReadCountersAsync(cluster.Members[0]);
        return
        [
            .. from quantity in Quantities
               let count = (after[quantity.Counter] - before[quantity.Counter]) / operation.Operations
               select Figure.Format(quantity.MarginOf(operation) is null ? null : count),
        ];
    }

    /// <summary>Returns the counters once the member has stopped scanning its keys in the background.</summary>
    private async Task<Dictionary<string, double>> SettleAsync(LocalMember member)
    {
        var counters = await ReadCountersAsync(member);
        for (var earlier = double.MinValue; counters[VisitedKeys] - earlier > IdleVisitsMax; counters = await ReadCountersAsync(member))
        {
            earlier = counters[VisitedKeys];
            await Task.Delay(SettlingTime, stop);
        }

        return counters;
    }

    /// <param name="MarginOf">The permitted rise as a fraction, or null where the count is not stable.</param>
    /// <param name="Slack">A further permitted rise, for small counts: a member also works in the background.</param>
    private sealed record Quantity(string Name, string Counter, Func<CountedOperation, double?> MarginOf, double Slack);
}
