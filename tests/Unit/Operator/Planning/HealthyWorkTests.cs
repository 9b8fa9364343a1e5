// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Pairs;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

public sealed class HealthyWorkTests
{
    [Theory]
    [InlineData("change a setting", Phases.Updating)]
    [InlineData("upgrade", Phases.Updating)]
    [InlineData("move", Phases.Moving)]
    public void An_operation_without_a_fault_keeps_its_phase_and_gives_no_warning(string operation, string phase)
    {
        for (var seed = 0; seed < 5; seed++)
        {
            var run = new OperatorSimulation(seed, TestResources.Cluster(configure: spec => spec.Storage.StorageClassName = "fast"));
            run.Settle();
            ClusterOperation.Named(operation).Start(run);

            for (var plan = run.Plan(); plan.Step is not Step.Nothing; plan = run.Plan())
            {
                var activity = Finding.Read(plan.Status.Conditions, ConditionTypes.Progressing)!.Message;
                Assert.True(plan.Status.Phase == phase || plan.Status.Phase == Phases.Running, $"{plan.Status.Phase}: {activity}");
                Assert.DoesNotMatch("not recovered|must recover|PodDisruptionBudget", activity);
                run.Execute(plan.Step);
                run.Tick();
            }

            Assert.DoesNotContain(run.Events, one => one.IsWarning);
        }
    }

    [Theory]
    [InlineData(5, "its volume is being provisioned")]
    [InlineData(60, "check the class")]
    public void A_volume_is_blamed_only_after_it_has_had_time(int seconds, string cause)
    {
        var builder = new ObservationBuilder(TestResources.Cluster(configure: spec => spec.DisruptionBudget.Enabled = false));
        builder.WithoutMember(2).WithUnreachableMember(2, "Unschedulable")
            .WithPod(2, pod => pod with { Node = null, Explanation = "check the class", CreatedAt = builder.Now.AddSeconds(-seconds) })
            .WithVolume(2, volume => volume with { MemberId = null, ClusterId = null, Capacity = null });

        Assert.EndsWith(cause, builder.PlanStep<Step.Wait>().Reason);
    }
}
