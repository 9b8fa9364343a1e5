// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Pairs;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>Deletes, reapplies, edits and parks standbys and their sources.</summary>
public sealed class StandbyLifeTests
{
    private static BootstrapSpec Source => ClusterOperation.Follow("http://source:2379");

    private static BootstrapSpec Successor => ClusterOperation.Follow("http://successor:2379");

    [Fact]
    public void A_standby_that_is_reapplied_in_any_second_of_its_creation_imports_once_and_follows()
    {
        for (var (seconds, isSettled) = (0, false); !isSettled; seconds++)
        {
            var run = Create(Source);
            run.Run(seconds);
            isSettled = run.Plan().Step is Step.Nothing;

            run.Reapply();
            run.Settle();

            Assert.Equal(StandbyPhases.Following, run.Cluster.Status.Phase);
            Assert.NotNull(run.Standby.Deployment);
        }
    }

    [Fact]
    public void A_promoted_cluster_returns_from_its_manifest_without_a_warning()
    {
        var run = Promote();
        var id = run.Cluster.Status.ClusterId;

        run.Reapply();
        run.Settle();

        Assert.Equal((id, Phases.Running), (run.Cluster.Status.ClusterId, run.Cluster.Status.Phase));
        Assert.Empty(run.Raft.LostWrites);
        Assert.Null(Read(run, ConditionTypes.FieldIgnored));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_old_source_of_a_forced_promotion_starts_no_pod(bool wasPromotedItself)
    {
        var run = wasPromotedItself ? Promote() : Settle(bootstrap: null);
        run.ChangeSpec(spec => spec.Bootstrap = Successor);
        run.Settle();
        Assert.Matches("no effect.*To fail back", Read(run, ConditionTypes.FieldIgnored)?.Message);

        run.Reapply();
        run.Run(70);

        Assert.Null(run.Kubernetes.StatefulSet);
        Assert.Matches("another name.*Only if no other cluster.*kubectl delete", Read(run, ConditionTypes.Stalled)?.Message);
    }

    [Fact]
    public void A_promoted_cluster_whose_standby_has_taken_over_starts_no_pod_even_after_that_has_gone_silent()
    {
        var run = Promote();
        run.Agent.HasSuccessor = true;
        run.Reapply();
        run.Run(70);

        run.Agent.HasSuccessor = false;
        run.Reapply();
        run.Run(70);

        Assert.Null(run.Kubernetes.StatefulSet);
        Assert.Contains("Its standby has been promoted", Read(run, ConditionTypes.Stalled)?.Message);
    }

    [Fact]
    public void A_promoted_cluster_waits_while_a_possible_successor_cannot_be_read()
    {
        var run = Promote();
        run.Agent.Defect = AgentApi.AgentFailureReason.SourceUnusable;
        run.Reapply();

        run.Run(70);
        Assert.Equal((null, true), (run.Kubernetes.StatefulSet, run.Steps.OfType<BootstrapStep.CheckSource>().Count() > 1));

        run.Agent.Defect = null;
        run.Settle();
    }

    [Fact]
    public void A_promoted_cluster_checks_for_a_successor_under_a_quota()
    {
        var run = Promote();
        run.Agent.HasQuota = true;

        run.Reapply();
        run.Settle();

        Assert.Single(run.Steps.OfType<BootstrapStep.ReplaceRestoreJob>());
    }

    [Fact]
    public void A_frozen_source_names_the_way_back_first_and_stays_frozen_when_it_is_reapplied_as_a_standby()
    {
        var run = Freeze();
        Assert.Matches("To fail back.*by force", Read(run, ConditionTypes.Following)?.Message);

        run.Reapply();
        run.Settle();

        Assert.Equal(StandbyPhases.Frozen, run.Cluster.Status.Phase);
        Assert.True(Read(run, ConditionTypes.FieldIgnored)?.Status);
        Assert.Empty(run.Agent.Attempts);
    }

    [Fact]
    public void A_source_whose_release_was_not_recorded_gets_no_client_Service_and_stops_again()
    {
        var run = Freeze();
        run.Reapply();
        run.Standby.SetFrozen(false);

        run.Run(120);

        Assert.Empty(run.Kubernetes.Pods);
        Assert.Equal("ExistingData", Read(run, ConditionTypes.Stalled)?.Reason);
        Assert.DoesNotContain(run.Kubernetes.Objects, one => one is V1Service && one.Name() == run.Names.ClientService);

        run.ChangeSpec(spec => spec.Bootstrap = null);
        run.Settle();
        Assert.Empty(run.Raft.LostWrites);
    }

    [Fact]
    public void A_standby_is_parked_without_its_agent_and_follows_after_waking()
    {
        var run = Settle(Source);

        run.ChangeSpec(spec => spec.Hibernated = true);
        run.Run(600);

        Assert.Equal((Phases.Hibernated, 0, null), (run.Cluster.Status.Phase, run.Kubernetes.Pods.Count, run.Standby.Deployment));
        Assert.Contains("compacted", Read(run, ConditionTypes.Following)!.Message);
        run.ChangeSpec(spec => spec.Hibernated = false);
        run.RunUntil(() => Read(run, ConditionTypes.Stalled) is not null || run.Plan().Step is Step.Nothing);
        Assert.Equal((null, true), (Read(run, ConditionTypes.Stalled), Read(run, ConditionTypes.Following)!.Status));
    }

    [Fact]
    public void A_standby_whose_import_cannot_finish_is_parked_and_imports_after_waking()
    {
        var run = Create(Source);
        run.Agent.Defect = AgentApi.AgentFailureReason.SourceUnusable;
        run.Run(60);

        run.ChangeSpec(spec => spec.Hibernated = true);
        run.Run(30);

        Assert.Equal((Phases.Hibernated, 0), (run.Cluster.Status.Phase, run.Kubernetes.Pods.Count));
        Assert.Equal((null, null), (run.Agent.Job, run.Standby.Deployment));
        run.Agent.Defect = null;
        run.ChangeSpec(spec => spec.Hibernated = false);
        run.Settle();
        Assert.Equal(StandbyPhases.Following, run.Cluster.Status.Phase);
    }

    [Fact]
    public void The_agent_gets_the_settings_from_the_spec()
    {
        Dictionary<string, string> team = new() { ["team"] = "a" }, memory = new() { ["memory"] = "3Gi" };

        var template = PlanAgent(new() { Labels = team, NodeSelector = team, Resources = new() { Limits = memory } });

        Assert.Equal(("a", "a"), (template.Metadata.Labels["team"], template.Spec.NodeSelector["team"]));
        Assert.Equal(new("3Gi"), Assert.Single(template.Spec.Containers[0].Resources.Limits).Value);
    }

    private static V1PodTemplateSpec PlanAgent(AgentPodSpec pod) =>
        new ObservationBuilder(TestResources.Cluster(
            configure: spec => (spec.Bootstrap, spec.AgentPod, spec.DisruptionBudget.Enabled) = (Source, pod, false)))
        {
            Bootstrap = new() { Image = new("agent:1") },
        }.WithStandby(new(new() { Phase = StandbyPhases.Following })).PlanStep<StandbyStep.ApplyFollowAgent>().Deployment.Spec.Template;

    private static Finding? Read(OperatorSimulation run, string type) => Finding.Read(run.Cluster.Status.Conditions, type);

    private static OperatorSimulation Create(BootstrapSpec? bootstrap) =>
        new(seed: 0, TestResources.Cluster(configure: spec => spec.Bootstrap = bootstrap));

    private static OperatorSimulation Settle(BootstrapSpec? bootstrap)
    {
        var run = Create(bootstrap);
        run.Settle();
        return run;
    }

    private static OperatorSimulation Promote()
    {
        var run = Settle(Source);
        run.Standby.Request(PromotionAction.Begin);
        run.RunUntil(() => run.Cluster.Status.Phase == Phases.Running);
        run.Settle();
        return run;
    }

    private static OperatorSimulation Freeze()
    {
        var run = Settle(bootstrap: null);
        run.Standby.SetFrozen(true);
        run.ChangeSpec(spec => spec.Bootstrap = Successor);
        run.Settle();
        return run;
    }
}
