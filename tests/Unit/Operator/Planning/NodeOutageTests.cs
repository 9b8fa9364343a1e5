// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests;

public sealed class NodeOutageTests
{
    private readonly ObservationBuilder _builder =
        new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false))
            .WithUnreachableMember(2).WithPod(2, pod => pod with { NodeLost = true });

    private OutageView _outage = new("node-2", TestResources.Start) { EvictsAt = TestResources.Start.AddMinutes(5) };

    [Fact]
    public void The_status_names_the_node_the_time_of_the_replacement_and_the_taint()
    {
        var degraded = Plan().Status.Condition(ConditionTypes.Degraded);

        Assert.Equal("NodeDown", degraded.Reason);
        Assert.Matches("node-2 has been down since 2026-01-01 00:00:00Z.*about 2026-01-01 00:10:30Z.*out-of-service", degraded.Message);
    }

    [Theory]
    [InlineData(true, typeof(Step.Wait))]
    [InlineData(false, typeof(Step.RemoveMember))]
    public void A_member_with_a_local_volume_is_replaced_only_if_there_is_a_spare(bool lacksSpare, Type expected)
    {
        _outage = _outage with { HasLocalVolume = true, LacksSpareVolume = lacksSpare };
        _builder.WithPod(2, pod => pod with { DeletionTimestamp = TestResources.Start });

        var plan = Plan();

        Assert.IsType(expected, plan.Step);
        Assert.Contains("kubectl raft replace -n space store-2", plan.Status.Condition(ConditionTypes.Degraded).Message);
    }

    [Fact]
    public void A_request_overrides_the_wait_and_completes_without_the_node()
    {
        _outage = _outage with { HasLocalVolume = true, LacksSpareVolume = true };
        _builder.WithPod(2, pod => pod with { ReplacementRequested = true });

        Assert.IsType<Step.RetainVolume>(Plan().Step);
        _builder.WithVolume(2, volume => volume with { Retained = true });
        Assert.IsType<Step.RemoveMember>(Plan().Step);
        _builder.WithoutMember(2);
        Assert.IsType<Step.DeleteVolumeClaim>(Plan().Step);
        _builder.WithVolume(2, volume => volume with { Terminating = true });
        Assert.True(Assert.IsType<Step.DeletePod>(Plan().Step).Force);
    }

    [Fact]
    public void Without_a_quorum_the_status_names_the_node_and_promises_no_replacement()
    {
        _builder.WithUnreachableMember(1).WithUnknownMemberList();

        Assert.Matches("node-2 has been down.*waits for the node", Plan().Status.Condition(ConditionTypes.Available).Message);
    }

    private Plan Plan() => _builder.Plan(observation => observation with { Outages = observation.Outages.Add(2, _outage) });
}
