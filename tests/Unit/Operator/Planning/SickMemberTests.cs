// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests;

/// <summary>Tests members that are running and ready, but report an ailment.</summary>
public sealed class SickMemberTests
{
    [Fact]
    public void The_status_names_the_member_and_its_ailment()
    {
        var status = WithSlowMember().Plan().Status;

        Assert.Equal(
            [("Healthy", null), ("Unhealthy", "SlowDisk"), ("Healthy", null)],
            status.Members!.Select(each => (each.Health, each.Ailment)));
        var degraded = status.Condition(ConditionTypes.Degraded);
        Assert.Equal(("MemberSick", "store-1: the disk is slow; 2 of 3 members are healthy"), (degraded.Reason, degraded.Message));
    }

    [Fact]
    public void A_sick_member_that_serves_still_counts_towards_the_quorum() => Assert.Equal(
        "True", WithSlowMember().WithUnreachableMember(2).Plan().Status.Condition(ConditionTypes.Available).Status);

    [Fact]
    public void No_healthy_member_restarts_beside_a_sick_one() => Assert.Contains(
        "store-1 must recover before the rolling update continues: the disk is slow",
        WithSlowMember().WithOutdatedPods(0, 2).PlanStep<Step.Wait>().Reason, StringComparison.Ordinal);

    [Fact]
    public void A_sick_member_gets_a_new_template_first() =>
        Assert.Equal("store-1", WithSlowMember().WithOutdatedPods(0, 1, 2).PlanStep<Step.DeletePod>().Name);

    [Fact]
    public void Leadership_is_not_transferred_to_a_sick_member()
    {
        var builder = WithSlowMember();
        var view = new ClusterView(builder.Desired, builder.Build(), builder.Now);

        Assert.Equal("store-2", Rules.TransferTarget.Select(view, mustBeUpdated: false)?.Name);
    }

    private static ObservationBuilder WithSlowMember() => new ObservationBuilder(
        TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false)).WithReports(
        status => status with { Ailments = status.Ailments.Add(ObservationBuilder.Id(1), new("SlowDisk", "the disk is slow")) });
}
