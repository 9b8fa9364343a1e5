// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Raft.Benchmarks.Servers;
using Raft.Processes;

namespace Raft.Benchmarks.Faults;

/// <summary>
/// Measures the longest time without an acknowledged write after the leader is killed. Puts are sent to the other members at a constant
/// rate, without waiting for earlier ones.
/// </summary>
internal sealed class LeaderKill(MeasuredCluster cluster)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan Before = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan After = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private readonly ConcurrentQueue<long> _acknowledged = new();
    private readonly List<Task> _puts = [];
    private long _lastAcknowledged;

    public async Task<TimeSpan> MeasureGapAsync(CancellationToken stop)
    {
        var leader = await cluster.GetLeaderAsync();
        var others = cluster.Members.Where(member => member != leader).ToList();
        await WriteWhileAsync(others, started => Stopwatch.GetElapsedTime(started) < Before, stop);
        await leader.Process!.KillAsync();
        await WriteWhileAsync(others, HasNotRecovered, stop);
        await Task.WhenAll(_puts);
        cluster.Restart(leader);
        await MeasuredCluster.WaitUntilWritableAsync(leader);
        var times = _acknowledged.Order().ToList();
        return times.Zip(times.Skip(1), Stopwatch.GetElapsedTime).Max();
    }

    private async Task WriteWhileAsync(List<LocalMember> members, Predicate<long> condition, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval);
        for (var started = Stopwatch.GetTimestamp(); condition(started); await timer.WaitForNextTickAsync(stop))
        {
            _puts.Add(PutAsync(members[_puts.Count % members.Count]));
        }
    }

    /// <summary>
    /// Whether to keep measuring. The measurement continues until writes succeed steadily, and lasts at least a few seconds because the
    /// next leader may fail too.
    /// </summary>
    private bool HasNotRecovered(long killed)
    {
        var passed = Stopwatch.GetElapsedTime(killed);
        return passed < After || (passed < Timeout && Stopwatch.GetElapsedTime(Volatile.Read(ref _lastAcknowledged)) > 20 * Interval);
    }

    private async Task PutAsync(LocalMember member)
    {
        try
        {
            await cluster.PutAsync(member, TimeSpan.FromSeconds(2));
            var now = Stopwatch.GetTimestamp();
            _acknowledged.Enqueue(now);
            Volatile.Write(ref _lastAcknowledged, now);
        }
        catch (RpcException)
        {
            // Failed writes are expected; they show up in the measured gap.
        }
    }
}
