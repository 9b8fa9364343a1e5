// SPDX-License-Identifier: Apache-2.0

using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Backups;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>Judges resources by the rules of kstatus.</summary>
public sealed class ReadinessTests
{
    private const string Current = "Current", InProgress = "InProgress", Failed = "Failed";

    private readonly OperatorSimulation _run = new(seed: 1, TestResources.Cluster());

    private string Verdict => _run.Cluster.Status.ObservedGeneration != _run.Cluster.Metadata.Generation
        ? InProgress
        : Judge(_run.Cluster.Status.Conditions);

    [Fact]
    public void A_cluster_is_current_only_once_it_matches_its_spec()
    {
        _run.RunUntil(() => Verdict != InProgress);
        Assert.Equal((Current, 3), (Verdict, _run.Raft.Voters.Count(_run.Raft.IsRunning)));

        _run.ChangeSpec(spec => (spec.Replicas, spec.Version) = (5, "new"));
        _run.RunUntil(() => Verdict != InProgress);
        Assert.Equal((Current, 5, "new"), (Verdict, _run.Raft.Voters.Count(_run.Raft.IsRunning), _run.Cluster.Status.CurrentVersion));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_missing_image_fails_until_it_is_corrected(bool isUpgrade)
    {
        if (isUpgrade)
            _run.Settle();

        _run.ChangeSpec(spec => spec.Version = "bad");
        _run.RunUntil(() => Verdict != InProgress, secondsMax: 120);
        Assert.Equal(Failed, Verdict);

        _run.ChangeSpec(spec => spec.Version = "1");
        _run.RunUntil(() => Verdict == Current);
    }

    [Theory]
    [InlineData(false, Failed)]
    [InlineData(true, InProgress)]
    public void A_full_cluster_does_not_fail_the_change_that_repairs_it(bool raisesQuota, string verdict)
    {
        var observed = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));
        observed.WithNoSpaceAlarm(usedPercent: 100).Cluster.Status = observed.Plan().Status;
        observed.Now += TimeSpan.FromHours(1);
        if (raisesQuota)
            observed.WithOutdatedPods(0, 1, 2);
        Assert.Equal(verdict, Judge(observed.Plan().Status.Conditions));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void A_pod_that_would_be_rejected_fails_before_a_member_restarts(int replicas)
    {
        var cluster = TestResources.Cluster(replicas, configure: spec => spec.DisruptionBudget.Enabled = false);
        var observed = new ObservationBuilder(cluster).WithOutdatedPods([.. Enumerable.Range(0, replicas)]);
        observed.PlanStep<Step.DeletePod>();
        var plan = observed.Plan(observation => observation with { PodRejection = "violates PodSecurity" });
        Assert.Equal((false, Failed), (plan.Step.Changes, Judge(plan.Status.Conditions)));
        Assert.Contains("violates PodSecurity", plan.Status.Condition(ConditionTypes.Stalled).Message);
    }

    [Fact]
    public void A_template_that_fails_its_dry_run_fails_at_once()
    {
        _run.Settle();
        _run.ChangeSpec(spec => spec.PriorityClassName = "missing");
        var history = StepHistory.Empty;
        Plan PlanNext() => Planner.Plan(_run.Desired, _run.Observe(), _run.Kubernetes.Now, history);
        while (PlanNext().Step is Step.UpdateObject update)
        {
            history = history.Add(update, Observation.PodTrouble.DescribeRejection("no PriorityClass"), _run.Kubernetes.Now);
            Assert.Equal("PodRejected", PlanNext().Status.Condition(ConditionTypes.Stalled).Reason);
        }

        Assert.IsType<Step.Wait>(PlanNext().Step);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)] // the member still votes, and the other pod serves
    public void A_crashing_sidecar_fails_a_cluster_without_a_ready_pod_until_it_is_removed(int replicas, bool hasFailed)
    {
        var observed = new ObservationBuilder(TestResources.Cluster(replicas, configure: spec => spec.DisruptionBudget.Enabled = false));
        observed.Cluster.Status = observed.Plan().Status;
        observed.WithPod(0, pod => pod with { Ready = false, Problem = "CrashLoopBackOff", Node = "node" });
        Assert.Equal(hasFailed ? Failed : Current, Judge(observed.Plan().Status.Conditions));
        Assert.Equal(observed.Names.Pod(0), observed.WithOutdatedPods(0).PlanStep<Step.DeletePod>().Name);
    }

    [Fact]
    public void A_new_cluster_whose_pods_are_rejected_fails()
    {
        _run.RunUntil(() => _run.Kubernetes.StatefulSet is not null);
        var observation = _run.Observe() with { Pods = [], Warnings = _run.Observe().Warnings.Add(0, "FailedCreate") };
        Assert.Equal(Failed, Judge(Planner.Plan(_run.Desired, observation, _run.Kubernetes.Now).Status.Conditions));
    }

    [Theory]
    [InlineData(0, "Healthy")]
    [InlineData(3600, "Unhealthy")]
    public void An_unready_voter_counts_for_the_quorum_and_is_healthy_before_its_first_probe(int unreadyAfterSeconds, string health)
    {
        var observed = new ObservationBuilder(TestResources.Cluster(), members: 2)
            .WithVolume(1, volume => volume with { CreatedAt = TestResources.Start })
            .WithPod(1, pod => pod with { Ready = false, ReadyChangedAt = pod.CreatedAt + TimeSpan.FromSeconds(unreadyAfterSeconds) })
            .WithReports(report => report with { IsReady = true });
        observed.Now += TimeSpan.FromHours(1);

        var status = observed.Plan().Status;

        Assert.Equal(("True", health), (status.Condition(ConditionTypes.Available).Status, status.Members![1].Health));
    }

    [Fact]
    public void A_cluster_stays_current_during_a_repair()
    {
        _run.Settle();
        _run.Kubernetes.Claims[2].Disk.ExitCode = 74;

        _run.RunUntil(() => Verdict != Current || _run.Steps.OfType<Step.PromoteLearner>().Count() == 3);

        Assert.Equal(Current, Verdict);
    }

    [Fact]
    public void A_cluster_is_not_current_before_authentication_is_on()
    {
        _run.ChangeSpec(spec => spec.Auth = new() { Enabled = true });
        _run.Settle();
        Assert.Equal(InProgress, Verdict);

        _run.Cluster.Status.Access = new() { AuthEnabled = true };
        _run.Plan();
        Assert.Equal(Current, Verdict);
    }

    [Theory]
    [InlineData(null, Current, Current)]
    [InlineData(AgentFailureReason.AccessDenied, Failed, Failed)]
    public void Stores_and_backups_end_as_current_or_failed(AgentFailureReason? failure, string store, string backup)
    {
        var world = new BackupWorld { Hangs = _ => true };
        var (taken, schedule) = (world.AddBackup(spec => spec.DeadlineSeconds = 60), world.AddSchedule(spec => spec.Suspend = true));
        world.Run(seconds: 1);
        Assert.Equal((InProgress, InProgress), (Judge(world.Store.Status.Conditions), Judge(taken.Status.Conditions)));

        (world.Hangs, world.Fails) = (_ => false, _ => failure);
        world.Run(minutes: 30);

        Assert.Equal((store, backup), (Judge(world.Store.Status.Conditions), Judge(taken.Status.Conditions)));
        Assert.Equal(Current, Judge(schedule.Status.Conditions));
    }

    private static string Judge(IList<ClusterCondition>? conditions) =>
        conditions!.Where(one => one.Status == "True").Select(one => one.Type).ToList() switch
        {
            var types when types.Contains("Reconciling") => InProgress,
            var types when types.Contains("Stalled") => Failed,
            _ => conditions!.Single(one => one.Type == "Ready").Status == "True" ? Current : InProgress,
        };
}
