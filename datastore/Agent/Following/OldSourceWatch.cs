// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Client;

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
            var status = await CheckAsync(source, task.ClusterId, stop);
            if (status.IsOldSourceWritable == true && !wasWritable)
                logger.LogWarning("The former source accepts writes, although its standby has been promoted by force");
            wasWritable = status.IsOldSourceWritable == true;
            report(status);
        }
    }

    private static async Task<AgentStatus> CheckAsync(SourceCluster source, ulong promoted, CancellationToken stop)
    {
        try
        {
            // The read is linearizable, so it proves a quorum. A CORRUPT alarm freezes etcd.
            var state = await source.ReadAsync(stop);
            var serves = state.Own?.State.Serves
                ?? !(await source.ReadMemberStatusAsync(stop)).Errors.Any(error => error.Contains("CORRUPT", StringComparison.Ordinal));
            return new() { IsOldSourceWritable = serves && state.Header.ClusterId != promoted };
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            // The source is expected to be gone. One that was created again has other certificates and users.
            var refusals = error is RpcException failure && failure.IsDenied()
                ? ["the source rejects the agent's login"]
                : await Task.WhenAll(source.Members.Members.Select(member => SourceHandshake.FindRefusalAsync(member, stop)));
            return new() { IsOldSourceWritable = false, OldSourceRefusal = refusals.FirstOrDefault(cause => cause is not null) };
        }
    }
}
