// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>Restores a simulated cluster in place, under continuous writes. <see cref="InPlaceAgent"/> checks the promises.</summary>
public sealed class InPlaceTests
{
    private readonly OperatorSimulation _run = new(seed: 1, TestResources.Cluster());

    public InPlaceTests()
    {
        _run.Settle();
        _run.Steps.Clear();
    }

    private RaftClusterStatus Status => _run.Cluster.Status;

    private InPlaceStatus Restore => Status.RestoreInPlace!;

    private ClusterCondition Condition => Status.Condition(ConditionTypes.RestoringInPlace);

    [Fact]
    public void Previews_then_saves_every_write_and_returns_to_the_target()
    {
        var (formerId, generation) = (Status.ClusterId, _run.Cluster.Generation());
        _run.InPlace.Standbys.Add("space/standby");

        Propose();
        _run.Run(600);

        Assert.True(_run.Raft.HasCommitted);
        Assert.Matches(@"returns to its state of 2026-01-01 00:00:00Z \(revision \d+\). That takes back \d+ writes", Condition.Message);
        Assert.Contains("Restart applications that hold locks or leases", Condition.Message, StringComparison.Ordinal);
        Assert.Contains("must be created again: space/standby", Condition.Message, StringComparison.Ordinal);
        Assert.False(Status.FindAction(ActionKinds.ApproveRestore)!.CanLoseWrites);

        _run.InPlace.Approve();
        _run.Settle();

        Assert.Equal(_run.InPlace.Target, _run.Raft.Acknowledged.Take(_run.InPlace.Target.Count));
        Assert.Equal(_run.InPlace.Saved!.Except(_run.InPlace.Target), _run.Raft.LostWrites);
        Assert.Equal(InPlaceAgent.AccessObject, _run.Agent.Attempts.Single().Access);
        var undo = $"--in-place --store offsite --cluster-id {formerId} --log-index {_run.InPlace.Saved!.Count + 1}";
        Assert.EndsWith(undo, Condition.Message, StringComparison.Ordinal);
        Assert.Equal((InPlaceStates.Completed, generation), (Restore.State, _run.Cluster.Generation()));
        Assert.DoesNotContain(_run.Events, @event => @event.Reason is "QuorumLost" or "NoQuorum");
        Assert.DoesNotContain(_run.Steps, step => step is StandbyStep);
        AssertCleanedUp();
    }

    [Fact]
    public void Applying_the_request_and_its_approval_again_changes_nothing()
    {
        var request = Propose();
        var approval = Restore.Proposal;
        _run.InPlace.Approve();
        _run.Settle();
        _run.Steps.Clear();

        _run.Cluster.SetAnnotation(Labels.RestoreInPlace, request);
        _run.Cluster.SetAnnotation(Labels.ApproveRestore, approval);
        _run.Run(60);

        Assert.DoesNotContain(_run.Steps, step => step.Changes);
    }

    [Fact]
    public void A_request_that_was_carried_out_does_not_cancel_a_later_one()
    {
        var first = Propose();
        _run.InPlace.Approve();
        _run.Settle();
        Assert.Contains(_run.Steps, step => step is InPlaceStep.RecordInPlace { ChangedStore: "offsite" });
        var replaced = _run.Cluster.Status.ClusterId;
        Propose();

        _run.Cluster.SetAnnotation(Labels.RestoreInPlace, first);
        _run.InPlace.Approve();
        _run.Settle();

        Assert.Equal(InPlaceStates.Completed, Restore.State);
        Assert.NotEqual(replaced, _run.Cluster.Status.ClusterId);
    }

    [Fact]
    public void An_approval_applies_only_to_its_own_preview()
    {
        Propose();
        var earlier = Restore.Proposal;
        _run.InPlace.Withdraw();
        _run.Settle();

        _run.Cluster.SetAnnotation(Labels.ApproveRestore, earlier);
        Propose();
        _run.Run(60);

        Assert.Equal(InPlaceStates.Proposed, Restore.State);
        _run.Run(3600);
        Assert.Equal(InPlaceStates.Canceled, Restore.State);
        AssertUntouched();
    }

    [Fact]
    public void An_unusable_target_stops_nothing()
    {
        _run.InPlace.PreviewDefect = AgentFailureReason.BackupDamaged;

        _run.InPlace.Request();
        _run.Settle();

        Assert.Contains("the target cannot be restored: simulated failure", Condition.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(_run.Steps, step => step is InPlaceStep.PauseWrites);
        AssertUntouched();
    }

    [Fact]
    public void Nothing_is_proposed_without_replacement_volumes()
    {
        _run.Kubernetes.LacksVolumes = true;

        _run.InPlace.Request();
        _run.Run(600);

        Assert.Equal(InPlaceStates.Verifying, Restore.State);
        Assert.Contains("no replacement volume is available", Condition.Message, StringComparison.Ordinal);
        _run.InPlace.Withdraw();
        _run.Settle();
        AssertUntouched();
    }

    [Fact]
    public void A_failure_to_save_resumes_the_writes_and_needs_a_separate_consent()
    {
        _run.InPlace.SaveDefect = AgentFailureReason.StoreFull;
        Propose();

        _run.InPlace.Approve();
        _run.Run(60);

        Assert.Contains(_run.Steps, step => step is InPlaceStep.PauseWrites);
        Assert.True(_run.Raft.HasCommitted);
        Assert.True(Status.FindAction(ActionKinds.ApproveRestore)!.CanLoseWrites);
        Assert.Contains("including access that has been taken away", Condition.Message, StringComparison.Ordinal);

        _run.InPlace.Approve();
        _run.Settle();

        Assert.EndsWith("Later writes are lost.", Condition.Message, StringComparison.Ordinal);
        Assert.Equal(2, _run.Steps.Count(step => step is InPlaceStep.PauseWrites));
    }

    [Fact]
    public void A_cluster_without_a_quorum_is_restored_after_the_consent()
    {
        _run.Inject(VolumeFault.DataDamaged, 0, 1);
        Propose();

        Assert.EndsWith("/discard-current-state", Restore.Proposal, StringComparison.Ordinal);
        _run.InPlace.Approve();
        _run.Settle();

        Assert.Equal(InPlaceStates.Completed, Restore.State);
    }

    [Fact]
    public void A_pause_that_someone_ends_cancels_the_restore()
    {
        Propose();
        _run.InPlace.Approve();
        _run.RunUntil(() => _run.InPlace.Saved is not null);

        _run.Raft.Pause = null;
        _run.Tick();
        _run.Settle();

        Assert.Equal(InPlaceStates.Canceled, Restore.State);
        AssertUntouched();
    }

    [Fact]
    public void A_target_that_is_lost_after_the_fencing_leads_back_to_the_saved_state()
    {
        Propose();
        _run.InPlace.Approve();
        _run.Agent.Defect = AgentFailureReason.BackupDamaged;
        _run.RunUntil(() => Restore.State == InPlaceStates.Canceled);

        _run.Agent.Defect = null;
        _run.Run(10);
        _run.Approve(Status.Recovery!.Proposal!);
        _run.Settle();

        Assert.Empty(_run.Raft.LostWrites);
    }

    [Theory]
    [InlineData("10m ago", "expected JSON")]
    [InlineData("null", "expected a JSON object")]
    [InlineData("""{"replaces":"ID"}""", "expected JSON")]
    [InlineData("""{"replaces":"ID","backup":{"storeRef":{"name":"offsite"},"taget":{"revision":3}}}""", "taget")]
    [InlineData("""{"replaces":"ID","backup":{"storeRef":{"name":"offsite"},"target":{"time":"10:42"}}}""", "expected JSON")]
    [InlineData("""{"replaces":"ID","backup":{"storeRef":{"name":"offsite"},"target":{}}}""", "exactly one of latest")]
    [InlineData("""{"replaces":"ID","backup":{"storeRef":{"name":"offsite"},"bumpRevision":0}}""", "do not apply")]
    [InlineData("""{"replaces":"1","backup":{"storeRef":{"name":"offsite"}}}""", "the ID of the running cluster")]
    public void A_wrong_request_is_rejected_with_its_cause(string request, string cause)
    {
        _run.Cluster.SetAnnotation(Labels.RestoreInPlace, request.Replace("ID", Status.ClusterId, StringComparison.Ordinal));

        _run.Settle();

        Assert.Contains(cause, Assert.Single(_run.Steps, step => step.Changes).Reason, StringComparison.Ordinal);
        Assert.Null(Status.RestoreInPlace);
    }

    [Theory]
    [InlineData(true, "frozen for the promotion")]
    [InlineData(false, "a standby has no state of its own")]
    public void A_standby_and_a_frozen_source_are_refused(bool isFrozen, string cause)
    {
        if (isFrozen)
            _run.Standby.SetFrozen(true);
        else
            _run.Standby.Import();

        _run.InPlace.Request();
        _run.Run(30);

        Assert.Contains(_run.Steps, step => step.EventReason == "RestoreRejected" && step.Reason.Contains(cause, StringComparison.Ordinal));
        Assert.Null(Status.RestoreInPlace);
    }

    [Fact]
    public void A_cluster_that_has_been_replaced_is_refused()
    {
        _run.Standby.Freeze = new("uid", _run.Kubernetes.Now, "earlier");

        _run.InPlace.Request();
        _run.Run(30);

        Assert.Contains(_run.Steps, step => step.EventReason == "RestoreRejected");
        Assert.Null(Status.RestoreInPlace);
    }

    private string Propose()
    {
        var request = _run.InPlace.Request();
        _run.RunUntil(() => Status.RestoreInPlace?.State == InPlaceStates.Proposed);
        _run.Run(2);
        return request;
    }

    private void AssertUntouched()
    {
        Assert.Null(Status.FormerClusterIds);
        Assert.True(_run.Raft.HasCommitted);
        AssertCleanedUp();
    }

    private void AssertCleanedUp()
    {
        Assert.Null(_run.InPlace.Job);
        Assert.False(_run.HasTrialPod);
        Assert.Null(_run.Cluster.GetAnnotation(Labels.RestoreInPlace));
        Assert.Null(_run.Cluster.GetAnnotation(Labels.ApproveRestore));
    }
}
