// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests.Histories;

public sealed class ApprovalTests
{
    [Theory]
    [InlineData("force dr")]
    [InlineData("promote remote db")]
    public void The_recovery_of_a_replaced_source_needs_an_approval_of_its_start_too(string promotion)
    {
        var history = new HistoryRun(seed: 0, replicas: 3).Make("install db", promotion);
        var source = history.Clusters["db"];
        source.LoseVolumesBesideBackup();
        Run(history, seconds: 400);

        source.Run.Approve(source.Run.Cluster.Status.Recovery!.Proposal!);
        Run(history, seconds: 400);
        Assert.Equal(RecoveryStates.Proposed, source.Run.Cluster.Status.Recovery.State);
        Assert.Null(source.Run.Cluster.Status.FindAction(ActionKinds.ApproveRecovery));

        CommandRunner.Run(source.Run, source.Run.Cluster.Status.FindAction(ActionKinds.ApproveStart)!.Command);
        Run(history, seconds: 400);
        Assert.True(source.AcceptsWrites);
    }

    [Fact]
    public void A_replaced_source_does_not_start_while_its_successor_is_recovered_on_new_volumes()
    {
        var history = new HistoryRun(seed: 0).Make("install db", "force dr", "reinstall db", "recover dr from its backup");

        Assert.Equal((false, true), (history.Clusters["db"].AcceptsWrites, history.Clusters["dr"].AcceptsWrites));
    }

    [Fact]
    public void An_approval_names_each_promotion_and_freeze_that_it_covers()
    {
        var history = new HistoryRun(seed: 0).Make("install db", "drill dr", "promote remote db", "delete db with its PVCs");
        var source = history.Clusters["db"];

        source.Apply(bootstrap: null);
        history.Clusters.Settle();

        var message = Finding.Read(source.Run.Cluster.Status.Conditions, ConditionTypes.Available)!.Message;
        Assert.Matches("dr has been promoted.* was frozen", message);
    }

    private static void Run(HistoryRun history, int seconds)
    {
        for (var second = 0; second < seconds; second++)
            history.Clusters.RunSecond();
    }
}
