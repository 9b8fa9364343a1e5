// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Preview;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Pairs;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>Applies the manifest of a cluster whose standby has taken over.</summary>
public sealed class SuccessionTests
{
    private static BootstrapSpec Follow => ClusterOperation.Follow("http://other-client:2379");

    [Theory]
    [InlineData("https://sample-client:2379", "sample")]
    [InlineData("https://a-client-client.space.svc.cluster.local.:2379", "a-client")]
    [InlineData("https://sample-1.sample-peers.space.svc:2379", "sample")]
    [InlineData("https://sample-client.elsewhere.svc:2379", null)]
    [InlineData("https://sample-client.space.example.com:2379", null)]
    [InlineData("https://10.0.0.1:2379", null)]
    public void An_endpoint_names_a_cluster_only_in_the_same_namespace(string url, string? name) =>
        Assert.Equal(name, new ClusterNames("store", "space").FindCluster(url));

    [Fact]
    public void A_promotion_records_its_source_even_if_the_endpoints_were_removed_before()
    {
        var run = Settle(Follow);
        run.ChangeSpec(spec => spec.Bootstrap = null);
        run.Run(20);

        Promote(run, PromotionAction.Force);

        Assert.All(run.Kubernetes.Claims.Values, claim => Assert.Matches(@"^other/50/\S+Z/forced$", $"{claim.Source}"));
    }

    [Theory]
    [InlineData("reapplied")]
    [InlineData("empty")]
    [InlineData("restored")]
    [InlineData("woken")]
    [InlineData("promoted earlier")]
    public void A_replaced_cluster_starts_no_pod_until_a_user_approves_it(string way)
    {
        var run = way is "empty" or "restored" ? Create(bootstrap: null) : Settle(way == "promoted earlier" ? Follow : null);
        if (way == "promoted earlier")
            Promote(run, PromotionAction.Begin);
        if (way == "restored")
        {
            run.Agent.AddBackup("backup", "1", []);
            run.ChangeSpec(spec => spec.Bootstrap = new() { Backup = new() { Name = "backup" } });
        }

        if (way == "woken")
            Park(run, true);
        Replace(run);

        if (way == "woken")
            Park(run, false);
        else
            run.Reapply();
        run.Run(900);

        Assert.Empty(run.Kubernetes.Pods);
        Assert.Matches(
            "^RaftCluster other has been promoted.*drill.*only copy.*delete this RaftCluster and its PVCs",
            Read(run, ConditionTypes.Stalled)?.Message);
        Assert.Equal("Replaced", Assert.Single(Remedies.FindProblems(run.Cluster.Status).DistinctBy(problem => problem.Message)).Reason);
        Approve(run, ConditionTypes.Stalled);
        run.Settle();
        Assert.Null(Read(run, ConditionTypes.SecondWriter));
    }

    [Fact]
    public void The_cluster_ID_identifies_a_source_that_was_followed_at_another_address()
    {
        var run = Settle(bootstrap: null);
        AddNeighbor(run, new("", run.Raft.Id!.Value, run.Kubernetes.Now));

        run.Reapply();
        run.Run(60);

        Assert.Equal((null, "Replaced"), (run.Kubernetes.StatefulSet, Read(run, ConditionTypes.Stalled)?.Reason));
    }

    [Fact]
    public void A_cluster_with_other_data_gets_no_advice_to_delete_it()
    {
        var run = Settle(bootstrap: null);
        AddNeighbor(run, new("store", new(7), run.Kubernetes.Now));

        run.Reapply();
        run.Run(60);

        Assert.Matches("Keep the PVCs.*reuses the name, run: ", Read(run, ConditionTypes.Stalled)?.Message);
        Assert.Equal(ActionKinds.ApproveStart, Assert.Single(run.Cluster.Status.Actions!).Kind);
    }

    [Fact]
    public void An_approved_restore_onto_the_volumes_of_a_replaced_cluster_warns_against_starting_from_them()
    {
        var run = Settle(bootstrap: null);
        Replace(run);
        run.Reapply();
        run.ChangeSpec(spec => spec.Bootstrap = new() { Backup = new() { Name = "backup" } });
        run.Run(10);

        Approve(run, ConditionTypes.Stalled);
        run.Run(900);

        var start = run.Cluster.Status.FindAction(ActionKinds.StartFromVolumes)!;
        Assert.True(start.CanLoseWrites);
        Assert.StartsWith("Only if no other cluster serves", start.Description);
        Assert.Equal("ExistingData", Assert.Single(Remedies.FindProblems(run.Cluster.Status)).Reason);
    }

    [Fact]
    public void A_replaced_cluster_that_another_tool_has_scaled_to_zero_is_not_reported_as_running()
    {
        var run = Settle(bootstrap: null);
        Replace(run);

        run.Kubernetes.StatefulSet!.Spec.Replicas = 0;
        run.Run(60);

        Assert.Equal((Phases.Degraded, 0), (run.Cluster.Status.Phase, run.Kubernetes.Pods.Count));
    }

    [Fact]
    public void An_approval_for_a_time_in_the_future_is_neither_accepted_nor_copied()
    {
        var run = Settle(bootstrap: null);
        Replace(run);

        run.Cluster.SetAnnotation(Labels.ApproveStart, "2099-01-01T00:00:00Z");
        run.Settle();

        Assert.True(Read(run, ConditionTypes.SecondWriter)?.Status);
        Assert.All(run.Kubernetes.Claims.Values, claim => Assert.Null(claim.ApprovedAt));
    }

    [Fact]
    public void A_running_cluster_only_warns_and_still_restarts()
    {
        var run = Settle(bootstrap: null);
        Replace(run);

        run.Kubernetes.StatefulSet = null;
        run.Kubernetes.Pods.Clear();
        run.ChangeSpec(spec => spec.PriorityClassName = "high");
        run.Settle();

        Assert.Equal((true, true), (Read(run, ConditionTypes.SecondWriter)?.Status, Read(run, ConditionTypes.Ready)?.Status));
        run.Neighbors.Clear();
        run.Settle();
        Assert.False(Read(run, ConditionTypes.SecondWriter)?.Status);
    }

    [Fact]
    public void A_failback_supersedes_the_earlier_promotion()
    {
        var run = Create(Follow);
        Replace(run);
        run.Settle();
        Assert.Null(Read(run, ConditionTypes.SecondWriter));

        Promote(run, PromotionAction.Begin);
        run.Reapply();
        run.Settle();

        Assert.Equal((Phases.Running, null), (run.Cluster.Status.Phase, Read(run, ConditionTypes.SecondWriter)));
    }

    [Fact]
    public void A_failback_ends_the_record_of_the_cluster_that_it_has_frozen()
    {
        var run = Settle(Follow);
        Promote(run, PromotionAction.Begin);

        run.Standby.SetFrozen(true);
        Replace(run);
        run.Settle();

        Assert.Empty(run.Kubernetes.Claims.Values.SelectMany(claim => claim.Source!.ListReplaced()));
    }

    [Fact]
    public void A_promoted_cluster_keeps_the_records_of_its_source()
    {
        var run = Create(Follow);
        AddNeighbor(run, new("first", new(7), run.Kubernetes.Now, WasForced: true));
        run.Settle();
        Assert.Empty(run.Kubernetes.Claims[0].Source!.ListReplaced());

        run.Neighbors.Clear();
        Promote(run, PromotionAction.Begin);

        Assert.Equal(["first", "other"], run.Kubernetes.Claims[0].Source!.ListReplaced().Select(record => record.Name));
    }

    [Fact]
    public void A_frozen_source_that_is_deleted_with_its_volumes_does_not_return_empty()
    {
        var frozen = Freeze();
        var run = Create(bootstrap: null);
        run.Standby.Execute(frozen.Steps.OfType<StandbyStep.RecordFreeze>().Single());

        run.Run(120);

        Assert.Null(run.Kubernetes.StatefulSet);
        Assert.Contains("was frozen", Read(run, ConditionTypes.Stalled)?.Message);
        Assert.Null(frozen.Steps.OfType<StandbyStep.RecordFreeze>().Single().Record.Metadata.OwnerReferences);

        run.ChangeSpec(spec => spec.Bootstrap = Follow);
        run.Settle();
        Assert.NotNull(run.Standby.Freeze);
        Promote(run, PromotionAction.Begin);
        Assert.Null(run.Standby.Freeze);
    }

    /// <summary>The plugin does not read Secrets, so it does not see the record of the freeze.</summary>
    [Fact]
    public void The_preview_of_an_unchanged_frozen_source_has_no_step()
    {
        var run = Freeze();

        Assert.Empty(PlanPreview.Create(run.Cluster, run.Observe() with { Freeze = null }, run.Kubernetes.Now).Steps);
    }

    [Fact]
    public void A_frozen_source_wakes_and_returns_with_its_volumes_and_its_release_ends_the_record()
    {
        var run = Freeze();
        Replace(run);

        Park(run, true);
        Park(run, false);
        run.Settle();
        run.Reapply();
        run.Settle();
        Assert.Equal((StandbyPhases.Frozen, null), (run.Cluster.Status.Phase, Read(run, ConditionTypes.SecondWriter)));

        run.Standby.SetFrozen(false);
        run.Settle();
        Assert.Null(run.Standby.Freeze);
    }

    [Fact]
    public void A_cluster_that_was_promoted_by_force_reports_the_return_of_its_source()
    {
        var run = Settle(Follow);
        run.Standby.IsSourceRunning = false;
        run.Run(20);
        Promote(run, PromotionAction.Force);
        Assert.Null(Read(run, ConditionTypes.SecondWriter));

        run.Standby.IsSourceRunning = true;
        run.Settle();
        Assert.Equal("SourceWritable", Read(run, ConditionTypes.SecondWriter)?.Reason);

        run.Standby.IsStalled = true;
        Assert.Equal("SourceUnverified", Assert.Single(Remedies.FindProblems(run.Plan().Status)).Reason);

        run.ChangeSpec(spec => spec.Bootstrap = null);
        run.Settle();
        Assert.Equal((null, false), (run.Standby.Deployment, Read(run, ConditionTypes.SecondWriter)?.Status));
    }

    private static Finding? Read(OperatorSimulation run, string type) => Finding.Read(run.Cluster.Status.Conditions, type);

    private static OperatorSimulation Create(BootstrapSpec? bootstrap) =>
        new(seed: 0, TestResources.Cluster(configure: spec => spec.Bootstrap = bootstrap));

    private static OperatorSimulation Settle(BootstrapSpec? bootstrap)
    {
        var run = Create(bootstrap);
        run.Settle();
        return run;
    }

    private static OperatorSimulation Freeze()
    {
        var run = Settle(bootstrap: null);
        run.Standby.SetFrozen(true);
        run.Settle();
        return run;
    }

    private static void Park(OperatorSimulation run, bool isParked)
    {
        run.ChangeSpec(spec => spec.Hibernated = isParked);
        run.Run(30);
    }

    private static void Replace(OperatorSimulation run)
    {
        run.Tick();
        AddNeighbor(run, new("store", run.Raft.Id ?? new(7), run.Kubernetes.Now, WasForced: true));
    }

    private static void AddNeighbor(OperatorSimulation run, SourceRecord record)
    {
        var cluster = TestResources.Cluster();
        cluster.Metadata.Name = "other";
        var other = new OperatorSimulation(seed: 0, cluster);
        other.Kubernetes.Claims[0] = new(0, "other", new("1Gi")) { Source = SourceRecord.Parse($"{record}") };
        run.Neighbors.Add(other);
    }

    private static void Promote(OperatorSimulation run, PromotionAction action)
    {
        run.Standby.Request(action);
        run.RunUntil(() => run.Cluster.Status.Phase == Phases.Running);
        run.Settle();
    }

    private static void Approve(OperatorSimulation run, string type)
    {
        var approval = run.Cluster.Status.FindAction(ActionKinds.ApproveStart)!;
        Assert.EndsWith($"run: {approval.Command}", Read(run, type)!.Message);
        CommandRunner.Run(run, approval.Command);
    }
}
