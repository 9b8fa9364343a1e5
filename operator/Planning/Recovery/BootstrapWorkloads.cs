// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Certificates;

namespace Raft.Operator.Planning.Recovery;

/// <summary>Describes the restore Job, and the Deployments of a mirror and a standby.</summary>
internal static class BootstrapWorkloads
{
    public static readonly AgentProblem Disabled = new(
        "BackupsDisabled", "restores and migrations need the agent; install the operator with backups.enabled=true");

    public static AgentWorkload Restore(ClusterView view, MemberSlot first, ClusterId clusterId, MemberId memberId)
    {
        var (cluster, names, observed) = (view.Desired.Cluster, view.Desired.Names, view.Observation.Bootstrap);
        string[] secrets = cluster.Spec.Tls.Enabled ? [CertificateNames.Of(cluster).Peer] : [];
        // The address ties the Job to this pod, so an agent that outlives its Job does not follow the DNS name to a replacement.
        var member = new MemberAccess(
            [new AgentEndpoint(first.Name, names.PeerUrl(first.Name, cluster.Spec.Tls.Enabled), first.Pod!.Ip)],
            secrets.Select(AgentMounts.Secret).SingleOrDefault());
        var rootUser = view.Observation.Secrets.FirstOrDefault(secret => secret.Name == CertificateNames.Of(cluster).Client)?.CommonName;
        if (RestoreSource.IsImport(cluster))
        {
            var follow = Follow(cluster);
            var import = new ImportTask((FollowTask)follow.Work, member, clusterId.Value, memberId.Value, AgentMounts.Scratch)
            {
                StatusUrl = AgentBuilder.StatusUrl,
                RootUser = rootUser,
            };
            return follow with { Name = names.RestoreJob, Work = import, Secrets = [.. follow.Secrets.Union(secrets)] };
        }

        var source = RestoreSource.Find(cluster, observed.Backup)!;
        var task = new RestoreTask(
            AgentMounts.Store(observed.Store!), source.Origin, member, clusterId.Value, memberId.Value, source.BumpRevision)
        {
            StatusUrl = AgentBuilder.StatusUrl,
            RootUser = rootUser,
            Access = source.Access,
            KeepsStandby = view.Bootstrapped && view.Status.Standby.RejectsWrites() ? true : null,
        };
        return new AgentWorkload(cluster, names.RestoreJob, task) { Cluster = cluster, Store = observed.Store, Secrets = secrets };
    }

    public static AgentWorkload Mirror(RaftCluster cluster, EtcdBootstrapSpec etcd)
    {
        var (tls, user) = (etcd.TlsSecretRef?.Name, etcd.UserSecretRef?.Name);
        var task = new MirrorTask(Source(etcd.Endpoints, tls), AgentMounts.Service(cluster))
        {
            SourceUserDirectory = user is null ? null : AgentMounts.Secret(user),
            Prefix = etcd.Prefix,
            Cutover = IsCutoverRequested(cluster),
            IsCopy = cluster.Spec.Bootstrap?.Etcd?.Mode == EtcdBootstrapSpec.Copy,
            IsAuthenticationUndecided = cluster.Spec.Auth?.Enabled is null ? true : null,
        };
        return new AgentWorkload(cluster, ClusterNames.Of(cluster).MirrorDeployment, task)
        {
            Cluster = cluster,
            Secrets = [.. AgentMounts.ClientSecrets(cluster), .. new[] { tls, user }.OfType<string>()],
        };
    }

    public static AgentWorkload Follow(RaftCluster cluster)
    {
        var spec = cluster.Spec.Bootstrap!.Follow!;
        var (tls, user) = (spec.TlsSecretRef?.Name, spec.UserSecretRef?.Name);
        var task = new FollowTask(Source(spec.Endpoints, tls), AgentMounts.Service(cluster))
        {
            SourceUserDirectory = user is null ? null : AgentMounts.Secret(user),
        };
        return new AgentWorkload(cluster, ClusterNames.Of(cluster).FollowDeployment, task)
        {
            Limits = AgentLimits.Standby,
            Cluster = cluster,
            Secrets = [.. AgentMounts.ClientSecrets(cluster), .. new[] { tls, user }.OfType<string>()],
        };
    }

    public static AgentWorkload Successor(RaftCluster cluster, ClusterId promoted)
    {
        var follow = Follow(cluster);
        var task = new SuccessorTask((FollowTask)follow.Work, promoted.Value);
        return follow with { Name = ClusterNames.Of(cluster).RestoreJob, Work = task, HasOptionalSecrets = true };
    }

    /// <summary>The source's Secret is often deleted with it.</summary>
    public static AgentWorkload OldSource(RaftCluster cluster, ClusterId promoted)
    {
        var follow = Follow(cluster);
        return follow with { Work = new OldSourceTask((FollowTask)follow.Work, promoted.Value), HasOptionalSecrets = true };
    }

    public static bool IsCutoverRequested(RaftCluster cluster) =>
        cluster.Spec.Bootstrap?.Etcd?.Mode == EtcdBootstrapSpec.Copy || cluster.GetAnnotation(Labels.Cutover) == "true";

    private static MemberAccess Source(IEnumerable<string> urls, string? tlsSecret) =>
        new([.. urls.Select(url => new AgentEndpoint(url, url))], tlsSecret is null ? null : AgentMounts.Secret(tlsSecret));
}
