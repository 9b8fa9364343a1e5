// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests.Histories;

/// <summary>Runs the clusters of one namespace, and one in another Kubernetes cluster, second by second.</summary>
internal sealed class ClusterSet
{
    /// <summary>Longer than an import, and shorter than the delay of its next attempt.</summary>
    private const int QuietSeconds = 8;

    private DateTimeOffset _now = TestResources.Start;

    public ClusterSet(int replicas, int seed)
    {
        Local = [new("db", false, replicas, seed), new("dr", false, replicas, seed + 1), new("copy", false, replicas, seed + 2)];
        All = [.. Local, new("db", true, replicas, seed + 3)];
        foreach (var one in Local)
            Connect(one);
    }

    public IReadOnlyList<Installation> Local { get; }

    public IReadOnlyList<Installation> All { get; }

    public Installation? Rightful => All.SingleOrDefault(one => one.Standing == Standing.Rightful);

    public Installation this[string name] => All.Single(one => $"{one}" == name);

    /// <summary>Lets the operator of a local cluster see the PVCs of the others.</summary>
    public void Connect(Installation one) => one.Run.Neighbors.AddRange(Local.Where(other => other != one).Select(other => other.Run));

    /// <summary>Runs until each cluster has settled, or has only waited for a while.</summary>
    public void Settle()
    {
        for (var (quiet, total) = (0, 0); quiet < QuietSeconds; total++)
        {
            Assert.True(total < 1_000, "the operator never stops acting");
            var steps = RunSecond();
            var isBusy = steps.Exists(step => step.Changes) || All.Any(HasPodsInTransition);
            if (!isBusy && steps.TrueForAll(step => step is Step.Nothing))
                return;
            quiet = isBusy ? 0 : quiet + 1;
        }
    }

    /// <summary>Returns the step of each RaftCluster.</summary>
    public List<Step> RunSecond()
    {
        List<Step> steps = [];
        foreach (var one in All.Where(one => one.Exists))
        {
            one.Run.Kubernetes.Now = _now;
            LinkToSource(one);
            steps.Add(one.Run.Plan().Step);
            Watch(one, steps[^1]);
            one.Run.Execute(steps[^1]);
            one.Run.Tick();
            foreach (var claim in one.Run.Kubernetes.Claims.Values)
                claim.CreatedAt ??= _now;
        }

        _now += TimeSpan.FromSeconds(1);
        foreach (var one in All)
            one.Run.Kubernetes.Now = _now;
        return steps;
    }

    private static bool HasPodsInTransition(Installation one) => one.Run.Kubernetes.Pods.Count < one.Run.Kubernetes.Replicas
        || one.Run.Kubernetes.Pods.Values.Any(pod => pod is { NodeLost: false, Running: false, IsRestoringFiles: false }
            && one.Run.Kubernetes.Claims.GetValueOrDefault(pod.Ordinal)?.Disk.NodeDeleted != true);

    private static void LinkToSource(Installation one)
    {
        var (run, source) = (one.Run, one.Source);
        var isReachable = source is { Runs: true } && !one.IsCutOff;
        if (one.Phase is null && isReachable)
            run.Standby.SourceId = source!.Run.Raft.Id!.Value;
        run.Standby.IsSourceRunning = isReachable && source!.Run.Raft.Id == run.Standby.SourceId;

        var isImporting = RestoreSource.IsImport(run.Cluster) && run.Cluster.Status.ClusterId is not null;
        run.Agent.Defect = isImporting && !isReachable ? AgentFailureReason.SourceUnusable : null;
        run.Agent.HasSuccessor = isReachable && source!.Phase == StandbyPhases.Promoted && source.Run.Standby.SourceId == run.Raft.Id;
    }

    private static void Watch(Installation one, Step step)
    {
        var kubernetes = one.Run.Kubernetes;
        one.WasStarted |= step is Step.CreateObject { Target: V1StatefulSet };
        one.WasStarted |= step is BootstrapStep.StartRestore or RecoveryStep.ForceNewCluster;
        one.WasStarted |= step is Step.ScaleStatefulSet && kubernetes.Replicas == 0;

        // A standby has no writes of its own, so it may import again.
        if (step is Step.RecordClusterIdentity && one.Standing != Standing.Standby)
            Assert.True(kubernetes.Claims.Values.All(claim => claim.ClusterId is null), $"{one} forms on the PVCs of another cluster");
    }
}
