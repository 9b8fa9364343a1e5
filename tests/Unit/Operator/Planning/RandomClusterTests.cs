// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>
/// Runs the planner in simulations with random faults and spec changes. RAFT_PLANNING_SEED=n replays one simulation, and
/// RAFT_PLANNING_RUNS=n sets the number of simulations.
/// </summary>
[Trait("Cases", "scaled")]
[Trait("Duration", "slow")]
public sealed class RandomClusterTests(ITestOutputHelper output)
{
    private const int StepsWithFaults = 100;
    private static readonly int Runs = ReadVariable("RAFT_PLANNING_RUNS") ?? RandomCases.ScaleSlow(500);

    [Fact]
    public void Plans_only_safe_steps_during_faults_and_converges_afterwards()
    {
        var started = Stopwatch.GetTimestamp();
        var plans = 0;
        Parallel.ForEach(Seeds(), seed => Interlocked.Add(ref plans, Simulate(seed, RunWithFaults)));
        output.WriteLine($"{plans} plans in {Stopwatch.GetElapsedTime(started).TotalSeconds:0.0} s");
    }

    /// <summary>In both runs, the image changes while a cluster is parked before its bootstrap has been recorded.</summary>
    [Theory]
    [InlineData(2465)]
    [InlineData(2495)]
    public void Converges_after_a_rare_order_of_events(int seed) => Assert.True(Simulate(seed, RunWithFaults) > StepsWithFaults);

    [Fact]
    public void Recovers_only_with_a_matching_approval_and_never_runs_two_clusters()
    {
        var recoveries = 0;
        // These simulations take much longer than the others.
        Parallel.ForEach(Seeds().Take(Math.Max(1, Runs / 5)), seed => Simulate(seed, simulation =>
        {
            new DisasterRun(simulation).Run();
            Interlocked.Add(ref recoveries, simulation.Cluster.Status.FormerClusterIds?.Count ?? 0);
        }));
        output.WriteLine($"{recoveries} recoveries were started");
        Assert.True(recoveries >= Seeds().Count() / 20, $"only {recoveries} recoveries were started");
    }

    [Fact]
    public void A_rolling_update_restarts_each_pod_once_and_changes_the_leader_at_most_once() =>
        Parallel.ForEach(Seeds().Take(300), seed => Simulate(seed, simulation =>
        {
            simulation.Settle();
            var (leadershipChanges, restarts) = (simulation.Raft.LeadershipChanges, CountRestarts(simulation));

            simulation.ChangeSpec(spec => spec.Version = "2");
            simulation.Settle();

            Assert.Equal(restarts + simulation.Cluster.Spec.Replicas, CountRestarts(simulation));
            // Skip clusters with one or two members, which lose their leader on every restart.
            if (simulation.Cluster.Spec.Replicas > 2)
                Assert.InRange(simulation.Raft.LeadershipChanges - leadershipChanges, 0, 1);
        }));

    [Fact]
    public void Routine_operations_do_not_cause_warning_events() =>
        Parallel.ForEach(Seeds().Take(300), seed => Simulate(seed, simulation =>
        {
            simulation.Settle();
            Assert.Equal(
                [(false, "QuorumHealthy"), (false, "AllHealthy")],
                simulation.Events.Select(@event => (@event.IsWarning, @event.Reason)).Distinct());
            // Skip clusters with one or two members, which are unavailable whenever a member restarts.
            if (simulation.Cluster.Spec.Replicas < 3)
                return;

            simulation.ChangeSpec(spec => spec.Replicas += 2);
            simulation.Settle();
            simulation.ChangeSpec(spec => spec.Version = "2");
            simulation.Settle();

            Assert.DoesNotContain(simulation.Events, @event => @event.IsWarning);
        }));

    [Fact]
    public void No_kind_of_step_violates_a_safety_rule_by_failing_during_faults_or_a_recovery()
    {
        var kinds = typeof(Step).Assembly.GetTypes().Where(type => type.IsSubclassOf(typeof(Step)) && !type.IsAbstract).ToList();
        Parallel.ForEach(Seeds(), seed => Simulate(seed, simulation =>
        {
            var start = TestResources.Start.AddSeconds(simulation.Random.Next(60));
            var isDisaster = seed / kinds.Count % 4 == 0;
            simulation.StepError = simulation.Random.Next(2) == 0 ? "forbidden" : null;
            simulation.IsBroken = step =>
                step.GetType() == kinds[seed % kinds.Count] && (simulation.Kubernetes.Now - start).TotalSeconds is >= 0 and < 300;
            if (isDisaster)
                new DisasterRun(simulation).Run();
            else
                RunWithFaults(simulation);
        }));
    }

    private static IEnumerable<int> Seeds() => ReadVariable("RAFT_PLANNING_SEED") is { } seed ? [seed] : Enumerable.Range(1, Runs);

    private int Simulate(int seed, Action<OperatorSimulation> run)
    {
        var replicas = new Random(seed).Next(1, 6);
        var cluster = TestResources.Cluster(replicas, configure: spec => spec.DisruptionBudget.Enabled = seed % 20 == 0);
        var simulation = new OperatorSimulation(seed, cluster);
        try
        {
            run(simulation);
        }
        catch (Exception)
        {
            output.WriteLine($"To replay this simulation, set RAFT_PLANNING_SEED={seed}. Its last steps:");
            output.WriteLine(string.Join(Environment.NewLine, simulation.Timeline.TakeLast(80)));
            throw;
        }

        return simulation.Plans;
    }

    private static int CountRestarts(OperatorSimulation simulation) => simulation.Steps.Count(step => step is Step.DeletePod);

    private static void RunWithFaults(OperatorSimulation simulation)
    {
        var random = simulation.Random;
        simulation.LostResponses = random.Next(3) == 0 ? 5 : 0;
        simulation.HasOutdatedCaches = random.Next(2) == 0;
        RaftClusterStatus? earlierStatus = null;
        for (var step = 0; step < StepsWithFaults; step++)
        {
            if (random.Next(12) == 0)
                ChangeSpec(simulation);
            if (random.Next(15) == 0)
                InjectFault(simulation);
            // The operator may use a stale copy of the resource, crash before it executes a step, or execute a step twice.
            var plan = simulation.Plan(random.Next(20) == 0 ? earlierStatus : null);
            if (random.Next(10) == 0)
                earlierStatus = OperatorSimulation.Copy(simulation.Cluster.Status);
            if (random.Next(5) == 0)
                simulation.Tick();
            if (random.Next(10) != 0)
                simulation.Execute(plan.Step);
            if (random.Next(20) == 0)
                simulation.Execute(plan.Step);
            for (var ticks = random.Next(4); ticks > 0; ticks--)
                simulation.Tick();
        }

        simulation.LostResponses = 0;
        simulation.HasOutdatedCaches = false;
        simulation.Kubernetes.RemoveForeignObjects();
        RenewCertificates(simulation);
        foreach (var pod in simulation.Kubernetes.Pods.Values.Where(pod => pod.NodeLost && pod.DeletionTimestamp is null))
            pod.NodeLost = false;
        simulation.ChangeSpec(spec =>
        {
            spec.Version = "good";
            spec.Updates.Hold = false;
            spec.Hibernated = false;
            spec.Storage.StorageClassName = spec.Storage.StorageClassName == "missing" ? "standard" : spec.Storage.StorageClassName;
        });
        simulation.Settle();
    }

    private static void ChangeSpec(OperatorSimulation simulation)
    {
        var random = simulation.Random;
        simulation.ChangeSpec(spec =>
        {
            switch (random.Next(11))
            {
                case 0 or 1:
                    spec.Replicas = random.Next(1, 6);
                    break;
                case 2:
                    spec.Version = $"good-{random.Next(4)}";
                    break;
                case 3:
                    spec.Version = random.Next(2) == 0 ? "bad" : "good";
                    break;
                case 4:
                    spec.RestartAt = simulation.Kubernetes.Now.UtcDateTime + TimeSpan.FromSeconds(random.Next(20));
                    break;
                case 5:
                    spec.Updates.Hold = !spec.Updates.Hold;
                    break;
                case 6 or 7:
                    spec.Storage.StorageClassName = random.GetItems(["standard", "fast", "missing", null], 1)[0];
                    break;
                case 8:
                    spec.Storage.Size = random.GetItems(["4Gi", "8Gi", "16Gi"], 1)[0];
                    break;
                case 9:
                    spec.Hibernated = spec.Hibernated != true;
                    break;
                default:
                    spec.Storage.Retention.WhenScaled = random.Next(2) == 0 ? VolumeRetentionSpec.Retain : VolumeRetentionSpec.Delete;
                    break;
            }
        });
    }

    private static void InjectFault(OperatorSimulation simulation)
    {
        var random = simulation.Random;
        var pods = simulation.Kubernetes.Pods.Values.ToList();
        if (pods.Count == 0)
            return;
        var pod = pods[random.Next(pods.Count)];
        simulation.Kubernetes.RemoveForeignObjects();
        RenewCertificates(simulation);

        // The end of a pod deletes a volume that is marked for deletion, and no operator can prevent that.
        bool CanStop(Pod? one) => one?.Claim?.Terminating != true || CanLoseVolume(simulation, one);
        switch (random.Next(11))
        {
            case 0:
                simulation.Log($"fault: pod {pod.Ordinal} crashes");
                pod.StartsInTicks = 2;
                break;
            case 1 when CanStop(pod):
                simulation.Log($"fault: pod {pod.Ordinal} is evicted");
                simulation.Kubernetes.Delete(pod);
                break;
            case 2 when CanLoseVolume(simulation, pod):
                simulation.Log($"fault: the volume of pod {pod.Ordinal} is deleted");
                if (simulation.Kubernetes.Claims.TryGetValue(pod.Ordinal, out var claim))
                    claim.Terminating = true;
                simulation.Kubernetes.Delete(pod);
                break;
            case 3 when CanLoseVolume(simulation, pod):
                simulation.Log($"fault: the node of pod {pod.Ordinal} is lost");
                pod.NodeLost = true;
                simulation.Kubernetes.Delete(pod);
                break;
            case 4:
                simulation.Log("fault: a user replaces the client Service");
                simulation.Kubernetes.Objects.RemoveAll(existing => existing.Metadata.Name == simulation.Names.ClientService);
                simulation.Kubernetes.Objects.Add(
                    new V1Service { Metadata = TestResources.Metadata(simulation.Names.ClientService, owner: null) });
                break;
            case 5 when CanLoseVolume(simulation, pod) && pod.Claim is { Disk.Member: not null } damaged:
                simulation.Log($"fault: the data of pod {pod.Ordinal} is damaged");
                damaged.Disk.ExitCode = 74;
                simulation.Kubernetes.SetReady(pod, false);
                break;
            case 6 when CanLoseVolume(simulation, pod) && simulation.Raft.Voters.FirstOrDefault(voter => voter.Ordinal == pod.Ordinal) is { } corrupt:
                simulation.Log($"fault: member {corrupt.Id} is corrupt");
                simulation.Raft.Corrupt.Add(corrupt.Id);
                break;
            case 7 when pod.Claim is { Disk.ExitCode: 0 } claimed:
                simulation.Log($"fault: the certificate of pod {pod.Ordinal} expires");
                claimed.Disk.ExitCode = 65;
                simulation.Kubernetes.SetReady(pod, false);
                break;
            case 9 or 10 when simulation.Cluster.Status.Bootstrapped == true:
                var isAll = random.Next(2) == 0;
                foreach (var held in pods.Where(one => (isAll || one == pod) && one.Ready && one.Ordinal < simulation.Kubernetes.Replicas))
                {
                    simulation.Log($"fault: the volume of pod {held.Ordinal} is marked for deletion");
                    held.Claim!.Terminating = true;
                }

                break;
            case 8 when simulation.Kubernetes.StatefulSet is { Spec.Replicas: > 0 } statefulSet
                && CanStop(simulation.Kubernetes.Pods.GetValueOrDefault(statefulSet.Spec.Replicas.Value - 1)):
                simulation.Log("fault: a user scales the StatefulSet in");
                statefulSet.Spec.Replicas = Math.Max(1, statefulSet.Spec.Replicas.Value - 1);
                break;
        }
    }

    private static void RenewCertificates(OperatorSimulation simulation)
    {
        foreach (var claim in simulation.Kubernetes.Claims.Values.Where(claim => claim.Disk.ExitCode == 65))
            claim.Disk.ExitCode = 0;
    }

    /// <summary>
    /// Whether a quorum of voters would still have intact volumes if this pod lost its volume. The operator cannot recover from a greater
    /// loss.
    /// </summary>
    private static bool CanLoseVolume(OperatorSimulation simulation, Pod pod)
    {
        var raft = simulation.Raft;
        // Until the bootstrap is recorded in the status, the first member's volume is the only evidence that the cluster exists.
        if (simulation.Cluster.Status.Bootstrapped != true)
            return raft.Id is null;
        // Allow only one damaged member at a time, because several damaged members require manual intervention.
        if (raft.Corrupt.Count > 0 || simulation.Kubernetes.Claims.Values.Any(claim => claim.Disk.ExitCode == 74))
            return false;
        var intact = raft.Voters.Count(voter => voter.Ordinal != pod.Ordinal
            && simulation.Kubernetes.Claims.TryGetValue(voter.Ordinal, out var claim) && !claim.Terminating && claim.Disk.Member == voter.Id
            && !(simulation.Kubernetes.Pods.TryGetValue(voter.Ordinal, out var other) && other.NodeLost));
        return intact >= raft.QuorumSize;
    }

    private static int? ReadVariable(string name) => int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : null;
}
