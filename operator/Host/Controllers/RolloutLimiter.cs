// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Host.Options;
using Raft.Operator.Planning;

namespace Raft.Operator.Host.Controllers;

/// <summary>
/// Limits the number of clusters that are updated at the same time. A new version of the operator can change the pod template of all
/// clusters; if the new template does not work, only a few clusters are affected.
/// </summary>
/// <remarks>
/// Each cluster's status records whether it is being updated, so the limit holds even after the operator restarts. A cluster whose update
/// is stuck counts towards the limit until its template is fixed or its updates are put on hold.
/// </remarks>
internal sealed class RolloutLimiter(IKubernetesClient client, OperatorOptions options, TimeProvider time) : IDisposable
{
    /// <summary>
    /// How long to wait before recounting the active rollouts once the limit is reached. The interval bounds the number of list requests
    /// when many clusters are waiting.
    /// </summary>
    private static readonly TimeSpan RecountInterval = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _counting = new(1, 1);

    /// <summary>UIDs of clusters whose update has been permitted, but whose status may not reflect the update yet.</summary>
    private readonly ConcurrentDictionary<string, bool> _permitted = new(StringComparer.Ordinal);

    private DateTimeOffset _fullUntil;

    /// <summary>Returns whether the cluster may be updated. A newly permitted update immediately counts towards the limit.</summary>
    /// <param name="cluster">The cluster with its previous status.</param>
    /// <param name="planned">The new status.</param>
    public async Task<bool> PermitAsync(RaftCluster cluster, RaftClusterStatus planned, CancellationToken cancellationToken)
    {
        if (!RecordedProgress.Of(cluster, planned).IsRolling || RecordedProgress.Of(cluster).IsRolling)
        {
            // Either no update is planned or the status already records it, so the in-memory permit is not needed.
            Forget(cluster);
            return true;
        }

        await _counting.WaitAsync(cancellationToken);
        try
        {
            if (_permitted.ContainsKey(cluster.Metadata.Uid))
                return true;
            if (time.GetUtcNow() < _fullUntil)
                return false;
            // Copy the permits before listing. Otherwise, a cluster that updates its status and releases its permit during the request
            // could be missing from both the list result and the permits.
            var permitted = _permitted.Keys.ToList();
            var clusters = await client.ListAsync<RaftCluster>(options.Namespace, cancellationToken: cancellationToken);
            var rolling = clusters
                .Where(other => other.Metadata.DeletionTimestamp is null && RecordedProgress.Of(other).IsRolling)
                .Select(other => other.Metadata.Uid)
                .Union(permitted);
            if (rolling.Count() < options.MaxRollingClusters)
            {
                _permitted[cluster.Metadata.Uid] = true;
                return true;
            }

            _fullUntil = time.GetUtcNow() + RecountInterval;
            return false;
        }
        finally
        {
            _counting.Release();
        }
    }

    public void Dispose() => _counting.Dispose();

    /// <summary>Releases the cluster's in-memory permit.</summary>
    public void Forget(RaftCluster cluster) => _permitted.TryRemove(cluster.Metadata.Uid, out _);
}
