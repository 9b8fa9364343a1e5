// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests.Pairs;

/// <summary>Something that users or their platform do to a cluster.</summary>
/// <param name="Start">Returns the action that reverts the operation, or null if there is none.</param>
internal sealed record ClusterOperation(string Name, Func<OperatorSimulation, Action?> Start)
{
    public static readonly IReadOnlyList<ClusterOperation> All =
    [
        Set("upgrade", spec => spec.Version, (spec, value) => spec.Version = value, "2"),
        Set("upgrade to a broken image", spec => spec.Version, (spec, value) => spec.Version = value, "bad"),
        Set("upgrade after a backup", spec => (spec.Version, spec.Updates.BackupStoreRef),
            (spec, value) => (spec.Version, spec.Updates.BackupStoreRef) = value, ("3", new() { Name = "bucket" })),
        Set("hold an upgrade", spec => (spec.Version, spec.Updates.Hold),
            (spec, value) => (spec.Version, spec.Updates.Hold) = value, ("4", true)),
        Set("change a setting", spec => spec.PriorityClassName, (spec, value) => spec.PriorityClassName = value, "high"),
        Set("scale out", spec => spec.Replicas, (spec, value) => spec.Replicas = value, 5),
        Set("scale in", spec => spec.Replicas, (spec, value) => spec.Replicas = value, 1),
        Set("move", spec => spec.Storage.StorageClassName, (spec, value) => spec.Storage.StorageClassName = value, "faster"),
        Set("move to a missing class", spec => spec.Storage.StorageClassName,
            (spec, value) => spec.Storage.StorageClassName = value, "missing"),
        Set("grow", spec => spec.Storage.Size, (spec, value) => spec.Storage.Size = value, "16Gi"),
        Set("park", spec => spec.Hibernated, (spec, value) => spec.Hibernated = value, true),
        new("drain a node", run => Cordon(run, [run.Kubernetes.Scheduler.Nodes[run.Random.Next(3)]], evicts: true)),
        new("cordon all nodes", run => Cordon(run, run.Kubernetes.Scheduler.Nodes, evicts: false)),
        Once("delete a pod", run => run.Kubernetes.Pods.Values.Skip(run.Random.Next(3)).Take(1).ToList()
            .ForEach(pod => run.Kubernetes.Delete(pod))),
        Once("delete a PVC", run => FindSpareVolume(run)?.Terminating = true),
        Once("damage a volume", Damage),
        Once("delete the StatefulSet", DeleteStatefulSet),
        Once("recreate without a class", Recreate),
        Once("restart the operator", run => run.RestartOperator()),
    ];

    /// <summary>The additional operations on a standby.</summary>
    public static readonly IReadOnlyList<ClusterOperation> OfStandby =
    [
        new("promote", run =>
        {
            run.Standby.Request(PromotionAction.Begin);
            return () => run.Standby.Request(PromotionAction.Cancel);
        }),
        Once("promote by force", run => run.Standby.Request(PromotionAction.Force)),
        new("lose the source", run =>
        {
            run.Standby.IsSourceRunning = false;
            return () => run.Standby.IsSourceRunning = true;
        }),
        new("stall the standby", run =>
        {
            run.Standby.IsStalled = true;
            return () => run.Standby.IsStalled = false;
        }),
        Once("lose the agent and the source", run =>
        {
            run.Standby.Restart();
            run.Standby.IsSourceRunning = false;
        }),
        Once("delete and reapply the manifest", run => run.Reapply()),
        Set("remove the source", spec => spec.Bootstrap, (spec, value) => spec.Bootstrap = value, null),
        Set("change the source", spec => spec.Bootstrap, (spec, value) => spec.Bootstrap = value, Follow("http://other:2379")),
    ];

    public static BootstrapSpec Follow(string url) => new() { Follow = new() { Endpoints = [url] } };

    public static ClusterOperation Named(string name) => All.Concat(OfStandby).Single(operation => operation.Name == name);

    public static void Damage(OperatorSimulation run)
    {
        if (FindSpareVolume(run) is { } claim)
            run.Inject(VolumeFault.DataDamaged, claim.Ordinal);
    }

    /// <summary>Returns the volume of a random voter if the cluster can afford to lose it, and otherwise null.</summary>
    private static Claim? FindSpareVolume(OperatorSimulation run)
    {
        var intact = run.Raft.Voters.Where(run.Raft.IsRunning).Select(voter => run.Kubernetes.Claims[voter.Ordinal])
            .Where(claim => !claim.Terminating).ToList();
        return intact.Count > run.Raft.QuorumSize ? intact[run.Random.Next(intact.Count)] : null;
    }

    public override string ToString() => Name;

    private static ClusterOperation Set<T>(string name, Func<RaftClusterSpec, T> get, Action<RaftClusterSpec, T> set, T value) =>
        new(name, run =>
        {
            var previous = get(run.Cluster.Spec);
            run.ChangeSpec(spec => set(spec, value));
            return () => run.ChangeSpec(spec => set(spec, previous));
        });

    private static ClusterOperation Once(string name, Action<OperatorSimulation> act) => new(name, run =>
    {
        act(run);
        return null;
    });

    private static Action Cordon(OperatorSimulation run, List<WorkerNode> nodes, bool evicts)
    {
        nodes.ForEach(node => node.IsCordoned = true);
        foreach (var pod in run.Kubernetes.Pods.Values.Where(pod => evicts && nodes.Contains(pod.Node!)))
            run.Kubernetes.TryEvict(pod);
        return () => nodes.ForEach(node => node.IsCordoned = false);
    }

    private static void DeleteStatefulSet(OperatorSimulation run)
    {
        run.Kubernetes.StatefulSet = null;
        run.Kubernetes.Pods.Clear();
        run.Tick();
    }

    private static void Recreate(OperatorSimulation run)
    {
        run.Reapply();
        run.ChangeSpec(spec => spec.Storage.StorageClassName = null);
    }
}
