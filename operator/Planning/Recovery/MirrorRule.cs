// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Rules;

namespace Raft.Operator.Planning.Recovery;

/// <summary>
/// Runs the mirror of <c>spec.bootstrap.etcd</c> while <c>status.mirroring</c> is true. Only the bootstrap sets that field, so adding the
/// spec to an existing cluster copies nothing.
/// </summary>
internal static class MirrorRule
{
    public static Step? Decide(ClusterView view)
    {
        var (cluster, observed) = (view.Desired.Cluster, view.Observation.Bootstrap);
        var owned = observed.Mirror?.OwnerUid == view.Desired.Uid ? observed.Mirror : null;
        if (view.Status.Mirroring != true)
            return owned is null ? null : new BootstrapStep.DeleteMirror("the migration has ended", owned.Uid);
        if (owned is not null && observed.Progress?.Mirror is { State: MirrorState.Completed } result)
            return Complete(result);
        if (cluster.Spec.Bootstrap?.Etcd is not { } etcd)
            return new BootstrapStep.EndMigration("spec.bootstrap.etcd was removed before the cutover", NeedsAttention: true);
        if (observed.Image is not { } image || observed.Mirror != owned)
            return null;

        var desired = AgentBuilder.Deployment(BootstrapWorkloads.Mirror(cluster, etcd), image, owned);
        return owned?.IsCurrent(desired, view.Now) == true ? null : new BootstrapStep.ApplyMirror(Describe(view), desired);
    }

    /// <summary>Polls the mirror. This is a separate rule with a low priority, because a migration must not delay repairs.</summary>
    public static Step? Wait(ClusterView view) =>
        view.Status.Mirroring == true ? new Step.Wait(Describe(view), RequeueIntervals.Short) : null;

    public static string Describe(ClusterView view) => BootstrapWorkloads.IsCutoverRequested(view.Desired.Cluster)
        ? view.Observation.Bootstrap.Progress?.Mirror?.Warning ?? "copying the data from etcd up to its current revision"
        : $"mirroring etcd; to complete the migration, stop its writers and annotate the RaftCluster with {Labels.Cutover}=true";

    public static AgentProblem? FindProblem(ClusterView view) => view.Observation.Bootstrap switch
    {
        { Image: null } => BootstrapWorkloads.Disabled,
        { Mirror: { } mirror } when mirror.OwnerUid != view.Desired.Uid =>
            new("NameConflict", $"Deployment {mirror.Name} was not created for this RaftCluster: delete it"),
        var observed => observed.Mirror?.StartProblem,
    };

    private static BootstrapStep.EndMigration Complete(MirrorProgress result)
    {
        List<string> notes = ["the migration from etcd is complete"];
        if (result.UsersWithoutPassword.Count > 0)
            notes.Add($"set the passwords of these users again: {string.Join(", ", result.UsersWithoutPassword)}");
        if (result.Warning is { } warning)
            notes.Add(warning);
        return new(string.Join("; ", notes), NeedsAttention: notes.Count > 1);
    }
}
