// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

/// <summary>Verifies that a cluster is bootstrapped exactly once, even if volumes are lost.</summary>
public sealed class BootstrapTests
{
    [Fact]
    public void Recording_the_ID_of_an_existing_cluster_counts_as_a_destructive_step()
    {
        var builder = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));
        builder.Cluster.Status = new();

        Assert.True(builder.PlanStep<Step.RecordBootstrapped>().IsDestructive);
    }

    [Fact]
    public void Records_the_cluster_and_member_IDs_before_initializing_the_first_member()
    {
        var builder = NewCluster(1).WithUninitializedMember(0);

        Assert.Equal(new ClusterId(0xf00d), builder.PlanStep<Step.RecordClusterIdentity>().ClusterId);

        builder.Cluster.Status = new RaftClusterStatus { ClusterId = "f00d", FirstMemberId = "beef" };
        var step = builder.PlanStep<Step.InitializeMember>();
        Assert.Equal((new ClusterId(0xf00d), new MemberId(0xbeef), true), (step.ClusterId, step.MemberId, step.FormNewCluster));
    }

    [Fact]
    public void Waits_for_a_pod_that_may_contain_data_from_an_existing_cluster() =>
        NewCluster(2).WithUninitializedMember(0).WithUnreachableMember(1).PlanStep<Step.Wait>();

    [Fact]
    public void Replaces_the_first_member_if_it_loses_its_volume()
    {
        var builder = new ObservationBuilder(TestResources.Cluster(configure: WithoutBudget));

        var step = builder.WithLeader(1).WithUninitializedMember(0).PlanStep<Step.RemoveMember>();

        Assert.Equal(ObservationBuilder.Id(0), step.MemberId);
    }

    [Fact]
    public void Does_not_create_a_second_cluster_if_all_volumes_are_lost()
    {
        var builder = new ObservationBuilder(TestResources.Cluster(configure: WithoutBudget));

        builder.WithUninitializedMember(0).WithUninitializedMember(1).WithUninitializedMember(2).WithUnknownMemberList();

        builder.PlanStep<Step.Wait>();
    }

    [Fact]
    public void Resumes_the_cluster_from_retained_volumes() =>
        Assert.Equal(ObservationBuilder.ClusterId, NewCluster(3).PlanStep<Step.RecordBootstrapped>().ClusterId);

    [Fact]
    public void Waits_if_the_retained_volumes_belong_to_different_clusters() =>
        NewCluster(3).WithProbe(1, new MemberProbe.Initialized(new ClusterId(0xbad), new MemberId(9))).PlanStep<Step.Wait>();

    /// <summary>Builds a cluster whose pods exist but whose status is still empty.</summary>
    private static ObservationBuilder NewCluster(int replicas)
    {
        var builder = new ObservationBuilder(TestResources.Cluster(replicas, configure: WithoutBudget)).WithUnknownMemberList();
        builder.Cluster.Status = new RaftClusterStatus();
        return builder;
    }

    private static void WithoutBudget(RaftClusterSpec spec) => spec.DisruptionBudget.Enabled = false;
}
