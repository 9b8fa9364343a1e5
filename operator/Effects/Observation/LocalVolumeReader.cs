// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Effects.Observation;

/// <summary>Determines which volumes are local. It reads each persistent volume once, because that property never changes.</summary>
internal sealed class LocalVolumeReader(IKubernetes kubernetes) : IClusterState
{
    /// <summary>For each RaftCluster, its volumes at the last observation.</summary>
    private readonly ConcurrentDictionary<string, Dictionary<string, bool>> _known = new(StringComparer.Ordinal);

    public async Task<ImmutableArray<VolumeView>> CompleteAsync(
        RaftCluster cluster, ImmutableArray<VolumeView> volumes, CancellationToken cancellationToken)
    {
        var earlier = _known.GetValueOrDefault(cluster.Uid()) ?? [];
        Dictionary<string, bool> current = [];
        foreach (var volume in volumes.Where(volume => volume.PersistentVolume is not null))
        {
            current[volume.Uid] = earlier.TryGetValue(volume.Uid, out var isLocal)
                ? isLocal
                : await IsLocalAsync(volume.PersistentVolume!, cancellationToken).ConfigureAwait(false);
        }

        _known[cluster.Uid()] = current;
        return [.. volumes.Select(volume => volume with { IsLocal = current.GetValueOrDefault(volume.Uid) })];
    }

    public void Forget(RaftCluster cluster) => _known.TryRemove(cluster.Uid(), out _);

    private async Task<bool> IsLocalAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            var volume = await kubernetes.CoreV1.ReadPersistentVolumeAsync(name, cancellationToken: cancellationToken)
                .ConfigureAwait(false);
            return volume.Spec is { Local: not null } or { HostPath: not null } || VolumeLossReader.FindMachine(volume) is { Values: [_] };
        }
        catch (HttpOperationException error) when (error.Response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Forbidden)
        {
            return false;
        }
    }
}
