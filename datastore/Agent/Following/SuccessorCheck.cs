// SPDX-License-Identifier: Apache-2.0

using System.Net.Sockets;
using Raft.Agent.Members;
using Raft.AgentApi;
using Raft.Protocol.V1;

namespace Raft.Agent.Following;

/// <summary>Runs a <see cref="SuccessorTask"/>. After a failback, the endpoints of the former source lead to a cluster's standby.</summary>
internal static class SuccessorCheck
{
    /// <returns>Whether the cluster has been replaced.</returns>
    public static async Task<bool> RunAsync(SuccessorTask task, CancellationToken stop)
    {
        // The former source has usually been deleted, and its Secret with it, so this needs no credentials.
        var urls = task.Follow.Source.Endpoints.Select(static endpoint => new Uri(endpoint.Url)).ToList();
        if (!(await Task.WhenAll(urls.Select(url => ListensAsync(url, stop)))).Contains(true))
            return false;
        try
        {
            using var source = new SourceCluster(task.Follow.Source.OpenAll(task.Follow.SourceUserDirectory));
            return (await source.ReadFirstAsync(stop)).Own?.State is { Phase: StandbyState.Types.Phase.Promoted } state
                && state.SourceClusterId == task.ClusterId;
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            throw new AgentException(
                AgentFailureReason.SourceUnusable,
                $"The cluster at {string.Join(", ", urls)} may have replaced this one, but cannot be read. "
                + $"{error.ToFailure().Message.TrimEnd('.')}. Correct its Secret, or stop it if it is the former source.",
                error);
        }
    }

    private static async Task<bool> ListensAsync(Uri url, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(SourceCluster.CallTimeout);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(url.IdnHost, url.Port, limit.Token);
            return true;
        }
        catch (Exception error) when (error is SocketException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            return false;
        }
    }
}
