// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Loads;

/// <summary>
/// Notifies the clients when the measurement starts and stops, and measures the resources that the members use in between.
/// </summary>
internal sealed class MeasurementWindow(MeasuredCluster cluster, DataDisk disk)
{
    private volatile bool _isMeasuring;
    private volatile bool _hasEnded;

    public bool IsMeasuring => _isMeasuring;

    public bool HasEnded => _hasEnded;

    /// <summary>Runs the measurement on a dedicated thread, so that a busy thread pool cannot delay it.</summary>
    /// <param name="waitForEnd">Blocks for the duration of the measurement.</param>
    public Task<ResourceSample> RunAsync(TimeSpan warmUp, Action waitForEnd, CancellationToken stop) => Task.Factory.StartNew(
        () => Measure(warmUp, waitForEnd, stop), stop, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private ResourceSample Measure(TimeSpan warmUp, Action waitForEnd, CancellationToken stop)
    {
        stop.WaitHandle.WaitOne(warmUp);
        var before = Usages();
        var generatorBefore = Environment.CpuUsage.TotalTime;
        var writtenBefore = disk.WrittenBytes;
        var started = Stopwatch.GetTimestamp();
        _isMeasuring = true;
        try
        {
            waitForEnd();
        }
        finally
        {
            _isMeasuring = false;
            _hasEnded = true;
        }

        var time = Stopwatch.GetElapsedTime(started);
        return new(time, before, Usages(), Environment.CpuUsage.TotalTime - generatorBefore, disk.WrittenBytes - writtenBefore);
    }

    private Usage[] Usages() => [.. cluster.Members.Select(member => Usage.Of(member.Process!))];
}
