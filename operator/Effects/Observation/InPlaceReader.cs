// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Reads the objects of an open restore in place.</summary>
internal sealed class InPlaceReader(
    IKubernetesClient kubernetes, AgentSettings settings, AgentObserver agents, AgentStatusReader progress,
    IEnumerable<IInformer> informers)
{
    public async Task<InPlaceView> ReadAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        if (settings.Image is null || cluster.Status?.RestoreInPlace is not { } restore || !restore.IsOpen())
            return new();

        var names = ClusterNames.Of(cluster);
        var job = await agents.FindJobAsync(cluster, names.PreparationJob, cancellationToken).ConfigureAwait(false);
        var backup = restore.State == InPlaceStates.Verifying ? InPlaceRequest.TryParse(restore.Request, out _)?.Backup.Name : null;
        return new()
        {
            Image = settings.Image,
            Job = job,
            Backup = backup is null
                ? null
                : await kubernetes.GetAsync<RaftBackup>(backup, names.Namespace, cancellationToken).ConfigureAwait(false),
            Progress = restore.State == InPlaceStates.Saving
                ? await progress.ReadAsync(job?.PodIp, cancellationToken).ConfigureAwait(false)
                : null,
            Standbys = restore.State == InPlaceStates.Proposed ? ListStandbys(names) : [],
        };
    }

    /// <summary>From another namespace, only a host name with the namespace leads to the cluster.</summary>
    private static bool Names(string url, ClusterNames source, RaftCluster standby) => source.FindCluster(url) == source.Cluster
        && (standby.Namespace() == source.Namespace || ClusterNames.Of(standby).FindCluster(url) is null);

    private List<string> ListStandbys(ClusterNames source) =>
    [
        .. from other in informers.OfType<Informer<RaftCluster>>().First().Cache.ListAll()
           where other.Status?.Standby.IsStandby() == true
           where other.Spec.Bootstrap?.Follow?.Endpoints.Any(url => Names(url, source, other)) == true
           let name = $"{other.Namespace()}/{other.Name()}"
           orderby name
           select name,
    ];
}
