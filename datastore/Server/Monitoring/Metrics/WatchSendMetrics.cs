// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using Raft.Metrics;

namespace Raft.Server.Monitoring.Metrics;

/// <summary>The time that watch streams spend on their responses, with the names and buckets of etcd 3.7.</summary>
internal sealed class WatchSendMetrics(MetricSet all)
{
    private readonly Histogram _events = Add(all, "watch_stream_duration", "Time to send a watch response with events.");
    private readonly Histogram _perEvent = Add(all, "watch_stream_duration_per_event", "Time to send a watch response, per event.");
    private readonly Histogram _control = Add(all, "control_stream_duration", "Time to send a watch response without events.");
    private readonly Histogram _progress = Add(all, "progress_duration", "Time to queue the periodic progress notifications of a stream.");

    /// <summary>Records a response, including all its fragments.</summary>
    public void Sent(long started, int events)
    {
        var seconds = Stopwatch.GetElapsedTime(started).TotalSeconds;
        if (events == 0)
        {
            _control.Record(seconds);
            return;
        }

        _events.Record(seconds);
        _perEvent.Record(seconds / events);
    }

    public void QueuedProgress(long started) => _progress.Record(Stopwatch.GetElapsedTime(started).TotalSeconds);

    private static Histogram Add(MetricSet all, string name, string help) =>
        all.Histogram($"etcd_debugging_server_watch_send_loop_{name}_seconds", help, Histogram.Doubling(0.001, 14));
}
