// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Raft.Linearizability;
using Raft.Processes;
using Raft.Robustness.Tests.Checks;
using Raft.Robustness.Tests.Testbed;

namespace Raft.Robustness.Tests.Workload;

/// <summary>
/// Puts and watches through etcd's Go client, which knows all members. Many deadlines are short enough to expire. Each key is put once, so
/// a second version shows that the client was made to resend a write.
/// </summary>
internal sealed class GoClient : IDisposable
{
    private const int Writers = 4;

    private readonly Process _process;
    private readonly ConcurrentDictionary<int, TaskCompletionSource<long[]>> _pending = [];
    private readonly History _history;
    private readonly Stopwatch _clock;
    private readonly Action<string> _reportViolation;
    private int _lastId;
    private int _notifications;
    private long _revision;

    public GoClient(IReadOnlyList<TestbedMember> members, History history, Stopwatch clock, Action<string> reportViolation)
    {
        (_history, _clock, _reportViolation) = (history, clock, reportViolation);
        _process = Process.Start(new ProcessStartInfo(
            ToolCache.GetPath("go-client", "tests/build-go-clients.sh"),
            [.. members[0].Access?.GoClientFlags ?? [], .. members.Select(member => member.ClientUrl)])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _process.OutputDataReceived += (_, line) => Complete(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine(); // discards the warning for each failed attempt
    }

    /// <summary>The number of progress notifications that have been checked.</summary>
    public int Notifications => _notifications;

    /// <param name="firstClient">The first of the client numbers in the history.</param>
    public Task WorkAsync(int round, int firstClient, int seed, CancellationToken stop) => Task.WhenAll(
        Enumerable.Range(firstClient, Writers)
            .Select(client => WriteAsync($"{WatchHistoryChecker.OncePrefix}{round}/{client}", client, new Random(seed + client), stop))
            .Append(WatchAsync(stop)));

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
    }

    private async Task WriteAsync(string prefix, int client, Random random, CancellationToken stop)
    {
        for (var number = 0; !stop.IsCancellationRequested; number++)
        {
            var key = $"{prefix}/{number}";
            var operation = _history.Invoke(client, Request.Put(key, key), Now());
            if (await CallAsync($"put {random.Next(1_000, 40_000)} {key}") is [> 0 and var revision])
            {
                _history.Return(operation, Response.Put(revision), Now());
                Volatile.Write(ref _revision, revision);
            }

            await Task.Delay(random.Next(100), CancellationToken.None);
        }
    }

    private async Task WatchAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            var start = Math.Max(1, Volatile.Read(ref _revision) - 5);
            if (await CallAsync($"watch {start}") is [var last, > 0 and var progress])
            {
                Interlocked.Increment(ref _notifications);
                if (progress < Math.Max(last, start - 1))
                    _reportViolation($"a watch from revision {start} received revision {last}, and then the progress {progress}");
            }

            await Task.Delay(10, CancellationToken.None);
        }
    }

    private Task<long[]> CallAsync(string request)
    {
        var (id, response) = (Interlocked.Increment(ref _lastId), new TaskCompletionSource<long[]>());
        _pending[id] = response;
        lock (_process)
            _process.StandardInput.WriteLine($"{id} {request}");
        return response.Task.WaitAsync(TimeSpan.FromMinutes(1));
    }

    private void Complete(string? line)
    {
        var numbers = line?.Split(' ').Select(word => long.Parse(word, CultureInfo.InvariantCulture)).ToArray();
        if (numbers is [var id, .. var results] && _pending.TryRemove((int)id, out var response))
            response.SetResult(results);
    }

    private long Now() => _clock.Elapsed.Ticks / TimeSpan.TicksPerMicrosecond;
}
