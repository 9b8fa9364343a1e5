// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;

namespace Raft.Operator.Planning.Tests;

public sealed class StatusTests
{
    [Fact]
    public void Keeps_updating_the_status_while_the_cluster_is_paused()
    {
        var plan = Cluster(spec => spec.Paused = true).WithUnreachableMember(2).Plan();

        Assert.Equal("paused", plan.Rule);
        Assert.Equal(1, plan.Status.ObservedGeneration);
        Assert.Equal(2, plan.Status.ReadyReplicas);
        Assert.Equal("True", plan.Status.Condition(ConditionTypes.Degraded).Status);
        Assert.Equal(["Leader", "Follower", "Follower"], plan.Status.Members!.Select(member => member.Role));
        Assert.Equal("Unknown", plan.Status.Members![2].Health);
    }

    [Fact]
    public void An_invalid_spec_is_reported_and_not_applied()
    {
        var builder = Cluster(spec => spec.ServerOptions = new ServerOptionsSpec
        {
            ExtraFlags = new Dictionary<string, string> { ["data-dir"] = "/" },
        });

        var plan = builder.WithOutdatedPods(0, 1, 2).Plan();

        Assert.IsType<Step.Wait>(plan.Step);
        Assert.Equal("False", plan.Status.Condition(ConditionTypes.SpecValid).Status);
        Assert.Equal("True", plan.Status.Condition(ConditionTypes.Available).Status);
    }

    [Theory]
    [InlineData("Unschedulable", 10, "False", "Creating")]
    [InlineData("Unschedulable", 100, "True", "PodTrouble")]
    [InlineData(null, 100, "False", "Creating")]
    [InlineData(null, 1000, "True", "MemberUnhealthy")]
    public void A_new_cluster_is_degraded_only_if_a_problem_persists(string? problem, int seconds, string status, string reason)
    {
        var builder = Cluster().WithPod(2, pod => pod with { Ready = false, Problem = problem, CreatedAt = TestResources.Start });
        builder.Now = TestResources.Start + TimeSpan.FromSeconds(seconds);
        builder.Cluster.Status.Conditions =
        [
            new ClusterCondition
            {
                Type = ConditionTypes.Degraded,
                Status = "False",
                Reason = "Creating",
                LastTransitionTime = TestResources.Start.UtcDateTime,
            },
        ];

        var degraded = builder.Plan().Status.Condition(ConditionTypes.Degraded);

        Assert.Equal((status, reason), (degraded.Status, degraded.Reason));
    }

    [Fact]
    public void A_cluster_with_the_NOSPACE_alarm_is_reported_as_read_only()
    {
        var status = Cluster().WithNoSpaceAlarm(usedPercent: 100).Plan().Status;

        var available = status.Condition(ConditionTypes.Available);
        Assert.Equal(("False", "ReadOnly"), (available.Status, available.Reason));
        Assert.Equal("True", status.Condition(ConditionTypes.NoSpace).Status);
        Assert.Equal("False", status.Condition(ConditionTypes.QuorumLost).Status);
    }

    [Theory]
    [InlineData(95, typeof(Step.Nothing))]
    [InlineData(80, typeof(Step.DisarmNoSpaceAlarm))]
    public void Disarms_the_NOSPACE_alarm_once_enough_space_is_free(int usedPercent, Type expected) =>
        Assert.IsType(expected, Cluster().WithNoSpaceAlarm(usedPercent).Plan().Step);

    [Fact]
    public void Does_not_disarm_the_NOSPACE_alarm_while_a_member_is_unreachable() =>
        Assert.IsNotType<Step.DisarmNoSpaceAlarm>(Cluster().WithNoSpaceAlarm(80).WithUnreachableMember(2).Plan().Step);

    /// <summary>Earlier downtime, during cluster creation or an alarm, must not count towards the grace period.</summary>
    [Theory]
    [InlineData("Creating")]
    [InlineData("ReadOnly")]
    public void Earlier_unavailability_does_not_shorten_the_quorum_loss_grace_period(string reason)
    {
        var builder = Cluster().WithUnknownMemberList();
        builder.Cluster.Status.Conditions =
        [
            new ClusterCondition
            {
                Type = ConditionTypes.Available,
                Status = "False",
                Reason = reason,
                LastTransitionTime = TestResources.Start.UtcDateTime,
            },
        ];

        builder.Cluster.Status = builder.Plan().Status;
        Assert.Equal("False", builder.Cluster.Status.Condition(ConditionTypes.QuorumLost).Status);

        builder.Now += TimeSpan.FromMinutes(2);
        Assert.Equal("True", builder.Plan().Status.Condition(ConditionTypes.QuorumLost).Status);
    }

    private static ObservationBuilder Cluster(Action<RaftClusterSpec>? configure = null) => new(
        TestResources.Cluster(configure: spec =>
        {
            spec.DisruptionBudget.Enabled = false;
            configure?.Invoke(spec);
        }));
}
