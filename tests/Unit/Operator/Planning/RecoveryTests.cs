// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests;

/// <summary>Tests recovery from lost pods, nodes and volumes, and the handling of quorum loss.</summary>
public sealed class RecoveryTests
{
    [Fact]
    public void Keeps_a_member_whose_pod_is_missing() => Cluster(3).WithPod(2, _ => null).PlanStep<Step.Wait>();

    [Fact]
    public void Deletes_the_volume_of_a_removed_member_while_its_pod_is_running() =>
        Assert.Equal("volume-2", Cluster(3).WithoutMember(2).PlanStep<Step.DeleteVolumeClaim>().Uid);

    [Theory]
    [InlineData(30, true, typeof(Step.Wait))]
    [InlineData(400, true, typeof(Step.RemoveMember))]
    [InlineData(400, null, typeof(Step.Wait))]
    [InlineData(400, false, typeof(Step.Wait))]
    public void Replaces_a_pod_on_a_lost_node_after_a_timeout(int secondsOverdue, bool? nodeLost, Type expected)
    {
        var builder = Cluster(3).WithUnreachableMember(2);
        var deletion = builder.Now - TimeSpan.FromSeconds(secondsOverdue);

        builder.WithPod(2, pod => pod with { DeletionTimestamp = deletion, NodeLost = nodeLost });

        Assert.IsType(expected, builder.Plan().Step);
    }

    [Fact]
    public void Does_not_replace_a_pod_on_a_lost_node_without_a_quorum()
    {
        var builder = Cluster(2).WithUnreachableMember(1).WithUnknownMemberList();

        builder.WithPod(1, pod => pod with { DeletionTimestamp = builder.Now - TimeSpan.FromHours(1), NodeLost = true });

        builder.PlanStep<Step.Wait>();
    }

    [Fact]
    public void Deletes_the_volume_and_the_pod_on_a_lost_node_after_removing_the_member()
    {
        var builder = Cluster(3).WithoutMember(2).WithUnreachableMember(2);
        builder.WithPod(2, pod => pod with { DeletionTimestamp = builder.Now - TimeSpan.FromHours(1), NodeLost = true });

        Assert.Equal("volume-2", builder.PlanStep<Step.DeleteVolumeClaim>().Uid);

        builder.WithVolume(2, volume => volume with { Terminating = true });
        Assert.True(builder.PlanStep<Step.DeletePod>().Force);
    }

    [Fact]
    public void Makes_no_changes_without_a_quorum_and_reports_its_loss_only_if_it_persists()
    {
        var builder = Cluster(3).WithUnreachableMember(1).WithUnreachableMember(2)
            .WithStatus(0, knowsLeader: false).WithUnknownMemberList();

        var first = builder.Plan();
        Assert.IsType<Step.Wait>(first.Step);
        Assert.Equal("False", first.Status.Condition(ConditionTypes.QuorumLost).Status);
        Assert.Equal("False", first.Status.Condition(ConditionTypes.Available).Status);

        builder.Cluster.Status = first.Status;
        builder.Now += TimeSpan.FromMinutes(2);
        var later = builder.Plan();
        Assert.Equal("True", later.Status.Condition(ConditionTypes.QuorumLost).Status);
        Assert.Contains("store-0 (last entry: ", later.Status.Condition(ConditionTypes.QuorumLost).Message, StringComparison.Ordinal);
        Assert.Equal(Phases.QuorumLost, later.Status.Phase);
    }

    private static ObservationBuilder Cluster(int replicas) =>
        new(TestResources.Cluster(replicas, configure: spec => spec.DisruptionBudget.Enabled = false));
}
