// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Benchmarks.Fleets;
using Raft.Benchmarks.Reports;
using Raft.Benchmarks.Servers;
using Raft.Processes;

namespace Raft.Benchmarks.Parts;

/// <summary>
/// Fills each limit on memory in turn, on one member with the least memory and the fleet that the manual advises for it. The member must
/// survive. The limits add up to more than its memory, so a combination of them is only reported.
/// </summary>
/// <param name="only">The limits to fill, or null for all. Names that are joined by a plus sign are filled together.</param>
internal sealed class LimitsPart(BenchmarkPlan plan, string[]? only, CancellationToken stop)
{
    private static readonly TimeSpan FillTimeMax = TimeSpan.FromSeconds(15), HoldTime = TimeSpan.FromSeconds(2);

    public async Task<PartReport> RunAsync()
    {
        if (!MemoryGroup.IsAvailable())
            throw new InvalidOperationException("this part needs a control group for the member's memory; run it as root");

        var pending = new Queue<string>(only ?? [.. MemoryFiller.Steps.Keys, string.Join('+', MemoryFiller.Steps.Keys)]);
        var results = new List<Result>();
        while (pending.Count > 0)
            await RunMemberAsync(pending, results);
        var table = Markdown.Table(
            ["limits", "highest use", "refusals", "highest anonymous memory (MiB)", "the member"],
            from result in results
            select new[]
            {
                result.Limits, $"{result.Use:P0}", $"{result.Refusals:N0}", $"{result.Bytes >> 20}",
                result.HasSurvived ? "serves" : "has died",
            });
        return new([], table, HasFailures: results.Exists(static result => !result.HasSurvived && !result.Limits.Contains('+')));
    }

    /// <summary>Runs until the member dies.</summary>
    private async Task RunMemberAsync(Queue<string> pending, List<Result> results)
    {
        await using var cluster = new TlsCluster(plan.Servers[0].ForFleet(ServerKind.AgentsInLeastMemory), plan.Data, size: 1);
        await cluster.StartAsync();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await new MemoryFiller(cluster, number: 0, end.Token).PrepareAsync();
        var fleet = new FleetRound(cluster, ServerKind.AgentsInLeastMemory, static (_, _) => { }, end.Token);
        await fleet.StartAsync();
        for (var isServing = true; isServing && pending.TryDequeue(out var limits);)
        {
            var result = await FillAsync(cluster, limits, number: 1 + results.Count);
            var (member, serving) = (cluster.Members[0].Process!, fleet.WaitUntilServedAsync());
            while (!serving.IsCompleted && !member.HasExited)
                await Task.Delay(AllEndpoints.RetryPause, stop);
            isServing = !member.HasExited && await serving;
            results.Add(result with { HasSurvived = isServing });
            await Console.Error.WriteLineAsync($"{results[^1]}{(isServing ? "" : $"\n{member.RecentOutput}")}");
        }

        await end.CancelAsync();
    }

    private async Task<Result> FillAsync(TlsCluster cluster, string names, int number)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var (member, limits, filler) = (cluster.Members[0], names.Split('+'), new MemoryFiller(cluster, number, end.Token));
        var (before, result, elapsed) = (await LimitFigures.ReadAsync(member), new Result(names), Stopwatch.StartNew());
        try
        {
            for (var until = FillTimeMax; elapsed.Elapsed < until;)
            {
                await Task.WhenAll(limits.Select(filler.StepAsync)).WaitAsync(FillTimeMax, stop);
                var now = await LimitFigures.ReadAsync(member);
                result = result with
                {
                    Use = Math.Max(result.Use, limits.Min(limit =>
                        now.GetValueOrDefault(("used", limit)) / now.GetValueOrDefault(("capacity", limit), 1))),
                    Refusals = now.Where(static one => one.Key.Metric == "refusals_total").Sum(one => one.Value - before[one.Key]),
                    Bytes = Math.Max(result.Bytes, Usage.Of(member.Process!).AnonymousBytes),
                };
                if (limits.Length == 1 && (result.Use >= 1 || result.Refusals > 0) && elapsed.Elapsed + HoldTime < until)
                    until = elapsed.Elapsed + HoldTime;
            }
        }
        catch (Exception error) when (error is HttpRequestException or IOException or TimeoutException or InvalidOperationException)
        {
            // The member is dying. Its process takes a moment to end.
            await member.Process!.WaitForExitAsync();
        }

        await end.CancelAsync();
        return result;
    }

    /// <param name="Use">Of several limits, that of the emptiest.</param>
    private sealed record Result(string Limits, double Use = 0, double Refusals = 0, long Bytes = 0, bool HasSurvived = false);
}
