// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Tests;

public sealed class MirrorRuleTests
{
    private readonly ObservationBuilder _builder = new(TestResources.Cluster(configure: spec =>
    {
        spec.DisruptionBudget.Enabled = false;
        spec.Bootstrap = new() { Etcd = new() { Endpoints = ["http://127.0.0.1:2379"] } };
    }))
    {
        Bootstrap = new() { Image = new("agent") },
    };

    [Fact]
    public void Starts_the_mirror_after_bootstrap_and_removes_it_permanently_after_the_cutover()
    {
        _builder.Cluster.Status.Bootstrapped = null;
        Assert.True(_builder.PlanStep<Step.RecordBootstrapped>().StartsMirror);
        (_builder.Cluster.Status.Bootstrapped, _builder.Cluster.Status.Mirroring) = (true, true);
        Assert.False(Apply().Cutover);
        _builder.PlanStep<Step.Wait>();

        _builder.Cluster.SetAnnotation(Labels.Cutover, "true");
        Assert.True(Apply().Cutover);
        Report(new(MirrorState.Completed) { UsersWithoutPassword = ["alice"] });
        Assert.EndsWith("again: alice", _builder.PlanStep<BootstrapStep.EndMigration>().Reason, StringComparison.Ordinal);

        _builder.Cluster.Status.Mirroring = false;
        _builder.PlanStep<BootstrapStep.DeleteMirror>();
        _builder.Bootstrap = _builder.Bootstrap with { Mirror = null, Progress = null };
        _builder.Cluster.SetAnnotation(Labels.History, _builder.PlanStep<Step.RecordHistory>().Value);
        _builder.PlanStep<Step.Nothing>();
        Assert.Equal("Completed", _builder.Plan().Status.Condition(ConditionTypes.Restoring).Reason);
    }

    [Fact]
    public void The_mirror_learns_when_the_user_has_decided_on_authentication()
    {
        _builder.Cluster.Status.Mirroring = true;
        Assert.True(Apply().IsAuthenticationUndecided);

        _builder.Cluster.Spec.Auth = new() { Enabled = false };

        Assert.Null(Apply().IsAuthenticationUndecided);
    }

    [Fact]
    public void Does_not_copy_data_into_an_existing_cluster()
    {
        _builder.Cluster.SetAnnotation(Labels.History, _builder.PlanStep<Step.RecordHistory>().Value);
        _builder.PlanStep<Step.Nothing>();
        Assert.Equal("Ignored", _builder.Plan().Status.Condition(ConditionTypes.Restoring).Reason);
    }

    [Fact]
    public void Limits_the_rate_of_progress_updates_and_reports_split_transactions()
    {
        _builder.Cluster.Status.Mirroring = true;
        Apply();
        Report(new(MirrorState.Following) { SourceRevision = 10, AppliedRevision = 7 });
        Report(new(MirrorState.Following) { SourceRevision = 11, AppliedRevision = 11, SplitRevisions = 1 });
        Assert.Equal(3, _builder.Cluster.Status.Bootstrap!.Mirror!.Lag);

        _builder.Now += TimeSpan.FromSeconds(2);
        var later = _builder.Plan().Status;

        Assert.Equal(0, later.Bootstrap!.Mirror!.Lag);
        Assert.Equal("TransactionSplit", Assert.Single(EventReport.Compare(_builder.Cluster.Status, later)).Reason);
    }

    [Fact]
    public void Does_not_modify_a_Deployment_that_it_does_not_own()
    {
        _builder.Cluster.Status.Mirroring = true;
        _builder.Bootstrap = _builder.Bootstrap with { Mirror = new("store-mirror", "uid") };

        _builder.PlanStep<Step.Wait>();
        Assert.Equal("NameConflict", _builder.Plan().Status.Condition(ConditionTypes.BootstrapFailed).Reason);
    }

    private MirrorTask Apply()
    {
        var deployment = _builder.PlanStep<BootstrapStep.ApplyMirror>().Deployment;
        _builder.Bootstrap = _builder.Bootstrap with { Mirror = AgentDeploymentView.From(deployment, []) };
        return (MirrorTask)AgentProtocol.DecodeTask(deployment.Spec.Template.Spec.Containers[0].Env[0].Value);
    }

    private void Report(MirrorProgress progress)
    {
        _builder.Bootstrap = _builder.Bootstrap with { Progress = new() { Mirror = progress } };
        _builder.Cluster.Status = _builder.Plan().Status;
    }
}
