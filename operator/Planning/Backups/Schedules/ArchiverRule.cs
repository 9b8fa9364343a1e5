// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Planning.Agents;

namespace Raft.Operator.Planning.Backups.Schedules;

/// <summary>
/// Maintains the Deployment that archives the log. A running archiver is left in place if its store becomes invalid or is deleted.
/// </summary>
internal static class ArchiverRule
{
    public static BackupStep? Decide(ScheduleView view)
    {
        if (!view.Spec.Archiving.Enabled || view is not { Cluster: { } cluster, Location: { } location, IsParked: false })
            return view.Archiver is { } unused ? new BackupStep.DeleteArchiver(unused.Name, unused.Uid) : null;
        if (view.FindStore(view.Spec.StoreRef.Name) is not { } store)
            return null;

        var members = AgentMounts.Members(cluster, Enumerable.Range(0, cluster.Spec.Replicas).Select(ClusterNames.Of(cluster).Pod));
        var task = new ArchiveTask(AgentMounts.Store(store), location, members, TimeSpan.FromSeconds(view.Spec.Archiving.MaxDelaySeconds))
        {
            Schedule = view.Owner.Name(),
            FindsFolder = true,
        };
        var workload = new AgentWorkload(view.Owner, AgentNames.Join(view.Owner.Name(), "archiver"), task)
        {
            Cluster = cluster,
            Store = store,
            Secrets = AgentMounts.ClientSecrets(cluster),
        };
        var desired = AgentBuilder.Deployment(workload, view.Observed.Image, view.Archiver);
        return view.Archiver?.IsCurrent(desired, view.Now) == true ? null : new BackupStep.ApplyArchiver(desired);
    }
}
