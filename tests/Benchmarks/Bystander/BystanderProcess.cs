// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Raft.Processes;

namespace Raft.Benchmarks.Bystander;

/// <summary>
/// Runs the bystander in a process of its own, so that it waits neither for the threads nor for the garbage collections of the disturbing
/// clients. That process prints a line for each sample.
/// </summary>
internal sealed class BystanderProcess : IAsyncDisposable
{
    public const string Command = "quiet-client";

    public static readonly IReadOnlyList<Activity> Activities = [.. Enum.GetValues<Activity>().Except([Activity.Prefix])];

    private static readonly Dictionary<string, string> Variables = new() { ["DOTNET_gcServer"] = "0", ["DOTNET_TieredPGO"] = "0" };

    private readonly ConcurrentQueue<Sample> _samples = new();
    private readonly ChildProcess _process;

    public BystanderProcess(string url) => _process = ChildProcess.Start(Environment.ProcessPath!, [Command, url], Variables, Receive);

    public IEnumerable<Sample> Samples => _samples;

    public static async Task<int> ServeAsync(string url)
    {
        var client = new BystanderClient(url, (await User.Quiet.LogInAsync(url, CancellationToken.None)).Channel);
        await Task.WhenAny(Activities.Select(activity =>
            client.RepeatAsync(activity, static sample => Console.WriteLine(JsonSerializer.Serialize(sample)), CancellationToken.None)))
            .Unwrap();
        return 1;
    }

    /// <summary>Waits until each activity has been served in an attempt that starts from now on.</summary>
    public Task WaitUntilServedAsync(CancellationToken end) =>
        WaitForEachActivityAsync(static one => one.Outcome == CallOutcome.Served, end);

    /// <summary>Waits until all attempts that have started so far have been recorded.</summary>
    public Task WaitForRunningCallsAsync(CancellationToken end) => WaitForEachActivityAsync(static _ => true, end);

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private async Task WaitForEachActivityAsync(Func<Sample, bool> counts, CancellationToken end)
    {
        var since = Stopwatch.GetTimestamp();
        while (_samples.Where(one => one.Started > since && counts(one)).DistinctBy(static one => one.Activity).Count() < Activities.Count)
        {
            if (_process.HasExited)
                throw new InvalidOperationException($"the bystander has exited:\n{_process.RecentOutput}");
            await Task.Delay(BystanderClient.Pause, end);
        }
    }

    private void Receive(string line)
    {
        if (line.StartsWith('{'))
            _samples.Enqueue(JsonSerializer.Deserialize<Sample>(line)!);
    }
}
