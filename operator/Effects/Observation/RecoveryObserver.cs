// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using KubeOps.KubernetesClient;
using Raft.Operator.Api;
using Raft.Operator.Effects.Agents;
using Raft.Operator.Planning;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Recovery;

namespace Raft.Operator.Effects.Observation;

/// <summary>
/// Adds the inputs of a restore, a migration or a recovery to an observation. Makes no API requests for a cluster that needs none of them.
/// </summary>
internal sealed class RecoveryObserver(
    IKubernetesClient kubernetes,
    AgentSettings settings,
    AgentObserver agents,
    AgentStatusReader progress,
    MemberObserver members,
    VolumeLossReader losses,
    InPlaceReader inPlace,
    TimeProvider time)
{
    public async Task<ClusterObservation> CompleteAsync(
        RaftCluster cluster, ClusterObservation observation, CancellationToken cancellationToken)
    {
        var bootstrap = settings.Image is null ? BootstrapView.None
            : RestoreSource.IsRequired(cluster) ? await ReadRestoreAsync(cluster, cancellationToken).ConfigureAwait(false)
            : await ReadMirrorAsync(cluster, cancellationToken).ConfigureAwait(false);

        if (settings.Image is not null)
            bootstrap = await AddFollowAgentAsync(cluster, observation, bootstrap, cancellationToken).ConfigureAwait(false);

        // An unknown user cannot read the member list. After a restore, only a second member proves that the user has the root role.
        if (cluster.Status is { Bootstrapped: true } status
            && (observation.Members is not MemberList.Known known || (status.Bootstrap?.StartedAt is not null && known.Members.Length == 1))
            && await members.IsAccessDeniedAsync(cluster, observation, cancellationToken).ConfigureAwait(false))
        {
            bootstrap = bootstrap with { IsAccessDenied = true };
        }

        var volumes = observation.Volumes;
        if (observation.Members is MemberList.Unknown && QuorumAssessment.IsDue(cluster, time.GetUtcNow()))
            volumes = [.. await Task.WhenAll(volumes.Select(volume => AddLossAsync(volume, cancellationToken))).ConfigureAwait(false)];
        var restore = await inPlace.ReadAsync(cluster, cancellationToken).ConfigureAwait(false);
        return observation with { Bootstrap = bootstrap, Volumes = volumes, InPlace = restore };
    }

    private async Task<VolumeView> AddLossAsync(VolumeView volume, CancellationToken cancellationToken) =>
        volume.PersistentVolume is { } name
            ? volume with { Loss = await losses.ReadAsync(name, cancellationToken).ConfigureAwait(false) }
            : volume;

    private async Task<BootstrapView> ReadRestoreAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        var backup = cluster.Spec.Bootstrap?.Backup?.Name is { } name
            ? await kubernetes.GetAsync<RaftBackup>(name, cluster.Namespace(), cancellationToken).ConfigureAwait(false)
            : null;
        var job = await agents.FindJobAsync(cluster, ClusterNames.Of(cluster).RestoreJob, cancellationToken).ConfigureAwait(false);
        return new BootstrapView
        {
            Image = settings.Image,
            Backup = backup,
            Store = RestoreSource.Find(cluster, backup) is { } source
                ? await kubernetes.GetAsync<RaftBackupStore>(source.Store, cluster.Namespace(), cancellationToken).ConfigureAwait(false)
                : null,
            Job = job,
            Progress = await progress.ReadAsync(job?.PodIp, cancellationToken).ConfigureAwait(false),
        };
    }

    private async Task<BootstrapView> AddFollowAgentAsync(
        RaftCluster cluster, ClusterObservation observation, BootstrapView view, CancellationToken cancellationToken)
    {
        var name = ClusterNames.Of(cluster).FollowDeployment;
        var wasForced = observation.Volumes.Any(volume => volume.Source?.WasForced == true);
        var mayStart = cluster.Spec.Bootstrap?.Follow is not null
            && (wasForced || cluster.Status?.Standby?.Phase != StandbyPhases.Promoted);
        var agent = mayStart
            ? await agents.FindDeploymentAsync(cluster, name, cancellationToken).ConfigureAwait(false)
            : agents.ListDeployments(cluster).FirstOrDefault(deployment => deployment.Name == name);
        var status = wasForced ? await progress.ReadAsync(agent?.PodIp, cancellationToken).ConfigureAwait(false) : null;
        return view with { Image = settings.Image, FollowAgent = agent, OldSource = status };
    }

    private async Task<BootstrapView> ReadMirrorAsync(RaftCluster cluster, CancellationToken cancellationToken)
    {
        if (cluster.Status?.Mirroring is not { } isMirroring)
            return BootstrapView.None;
        var name = ClusterNames.Of(cluster).MirrorDeployment;
        if (!isMirroring)
            return new BootstrapView { Mirror = agents.ListDeployments(cluster).FirstOrDefault(deployment => deployment.Name == name) };

        var mirror = await agents.FindDeploymentAsync(cluster, name, cancellationToken).ConfigureAwait(false);
        return new BootstrapView
        {
            Image = settings.Image,
            Mirror = mirror,
            Progress = await progress.ReadAsync(mirror?.PodIp, cancellationToken).ConfigureAwait(false),
        };
    }
}
