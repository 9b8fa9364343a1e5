// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;
using static Raft.Operator.Api.StandbyPhases;

namespace Raft.Operator.Planning.Tests;

public sealed class StandbyTests
{
    private const string Force = "raft.io/promote=Force/c1/7";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_stalled_standby_offers_a_forced_promotion_only_while_its_source_is_silent(bool responds)
    {
        var condition = Report(View(Stalled, responds) with { Problem = "the login was rejected" });

        Assert.Equal((false, Stalled), (condition.Status, condition.Reason));
        Assert.Contains("the login was rejected", condition.Message);
        Assert.Equal(!responds, condition.Message.Contains(Force, StringComparison.Ordinal));
    }

    [Fact]
    public void The_rejection_of_a_forced_promotion_says_how_to_proceed()
    {
        var builder = Observe(View(Stalled, responds: true));
        builder.Cluster.SetAnnotation(Labels.Promote, "Force/c1/7");

        var step = builder.PlanStep<StandbyStep.EndPromotionRequest>();

        Assert.True(step.WasRejected);
        Assert.Matches("correct or remove spec.bootstrap.follow.*another standby.*release", step.Reason);
    }

    [Theory]
    [InlineData(Drained, false)]
    [InlineData(Confirmed, false)]
    [InlineData(Confirmed, true)]
    public void An_unwatched_stop_of_etcd_stalls_the_cluster_and_names_both_remedies(string phase, bool responds)
    {
        var standby = View(phase, responds) with { IsUnwatched = true, Problem = "writes may have been missed" };

        var condition = Report(standby);

        Assert.Equal((false, "Unwatched"), (condition.Status, condition.Reason));
        Assert.Matches("writes may have been missed.*Start etcd again.*by force", condition.Message);
        Assert.Equal(!responds, condition.Message.Contains(Force, StringComparison.Ordinal));
        Assert.True(Report(standby, ConditionTypes.Stalled).Status);
    }

    [Fact]
    public void A_confirmed_promotion_shows_what_it_waits_for()
    {
        var condition = Report(View(Confirmed, responds: true) with { Problem = "etcd still responds at http://a" });

        Assert.Equal((false, "PromotionBlocked"), (condition.Status, condition.Reason));
        Assert.Matches("etcd still responds at http://a.*--cancel", condition.Message);
    }

    [Theory]
    [InlineData(true, "AwaitingStop", "Stop all members of etcd")]
    [InlineData(false, "AgentNotRunning", "Keep etcd running")]
    public void A_user_is_asked_to_stop_etcd_only_while_an_agent_watches_it(bool hasAgent, string reason, string advice)
    {
        var condition = Report(View(Drained, responds: hasAgent) with { HasAgent = hasAgent });

        Assert.Equal((hasAgent, reason), (condition.Status, condition.Reason));
        Assert.Contains(advice, condition.Message);
    }

    [Theory]
    [InlineData(Following, true)]
    [InlineData(Following, false)]
    [InlineData(Stalled, true)]
    public void A_release_is_reported_for_as_long_as_it_is_pending(string phase, bool responds)
    {
        var standby = View(phase, responds);

        Assert.Contains("is pending", Report(standby with { Status = standby.Status with { SourceMayBeFrozen = true } }).Message);
        Assert.DoesNotContain("is pending", Report(standby).Message);
    }

    [Theory]
    [InlineData(Following, true, false, true)]
    [InlineData(Freezing, true, false, false)]
    [InlineData(Drained, true, false, false)]
    [InlineData(Confirmed, true, false, false)]
    [InlineData(Confirmed, true, true, true)]
    [InlineData(Confirmed, false, false, true)]
    public void An_outdated_agent_is_not_restarted_while_a_promotion_relies_on_it(string phase, bool runs, bool isUnwatched, bool restarts)
    {
        var step = Observe(View(phase, responds: false) with { HasAgent = runs, IsUnwatched = isUnwatched }).Plan().Step;

        Assert.Equal(restarts, step is StandbyStep.ApplyFollowAgent);
    }

    private static StandbyView View(string phase, bool responds)
    {
        var status = new FollowStatus { Phase = phase, Revision = 7, Attempt = 1, SourceIsEtcd = true, SourceResponds = responds };
        return new(status with { SourceMayBeFrozen = status.IsPromoting() }) { HasAgent = true };
    }

    private static Finding Report(StandbyView standby, string type = ConditionTypes.Following) =>
        Finding.Read(Observe(standby).Plan().Status.Conditions, type)!;

    /// <summary>Observes a healthy standby whose agent has an outdated template.</summary>
    private static ObservationBuilder Observe(StandbyView standby)
    {
        var cluster = TestResources.Cluster(configure: spec => spec.Bootstrap = new() { Follow = new() { Endpoints = ["http://a"] } });
        cluster.Spec.DisruptionBudget.Enabled = false;
        return new ObservationBuilder(cluster)
        {
            Bootstrap = new() { Image = new("agent:1"), FollowAgent = new("follow", "uid") { OwnerUid = TestResources.ClusterUid } },
        }.WithStandby(standby);
    }
}
