// SPDX-License-Identifier: Apache-2.0

using Raft.Agent.Members;
using Raft.AgentApi;

namespace Raft.Agent.Following;

/// <summary>Runs an <see cref="OldSourceTask"/>. It only reads, because the promotion may have been a drill.</summary>
internal static class OldSourceWatch
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    public static async Task RunAsync(
        OldSourceTask task, Action<AgentStatus> report, TimeProvider time, ILogger logger, CancellationToken stop)
    {
        using var source = new SourceCluster(task.Follow.Source.OpenAll(task.Follow.SourceUserDirectory, time));
        for (var wasWritable = false; ; await Task.Delay(Interval, time, stop))
        {
            var isWritable = await IsWritableAsync(source, task.ClusterId, stop);
            if (isWritable && !wasWritable)
                logger.LogWarning("The former source accepts writes, although its standby has been promoted by force");
            report(new() { IsOldSourceWritable = wasWritable = isWritable });
        }
    }

    private static async Task<bool> IsWritableAsync(SourceCluster source, ulong promoted, CancellationToken stop)
    {
        try
        {
            // The read is linearizable, so it proves a quorum. A CORRUPT alarm freezes etcd.
            var state = await source.ReadAsync(stop);
            return state.Header.ClusterId != promoted && (state.Own?.State.Serves
                ?? !(await source.ReadMemberStatusAsync(stop)).Errors.Any(error => error.Contains("CORRUPT", StringComparison.Ordinal)));
        }
        catch (Exception) when (!stop.IsCancellationRequested)
        {
            // The source is expected to be gone, and its Secret too.
            return false;
        }
    }
}
