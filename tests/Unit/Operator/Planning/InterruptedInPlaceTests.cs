// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Observation;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Pairs;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests;

/// <summary>Disturbs a restore in place in each of its seconds. The operator takes at most one step per second.</summary>
public sealed class InterruptedInPlaceTests
{
    private const string Kill = "kill the operator", Cancel = "cancel", LoseNode = "lose a node", Delete = "delete the RaftCluster";

    [Theory]
    [InlineData(Kill)]
    [InlineData(Cancel)]
    [InlineData(LoseNode)]
    [InlineData(Delete)]
    [InlineData("scale out")]
    [InlineData("scale in")]
    [InlineData("upgrade")]
    [InlineData("upgrade to a broken image")]
    [InlineData("change a setting")]
    [InlineData("move")]
    [InlineData("move to a missing class")]
    [InlineData("park")]
    [InlineData("delete a pod")]
    public void Every_acknowledged_write_stays_in_the_cluster_or_in_the_store(string disturbance)
    {
        // Faults hit every step, and the slower operations every third.
        var stride = disturbance is Kill or Cancel or LoseNode or Delete ? 1 : 3;
        for (var second = 0; Disturb(disturbance, second); second += stride)
            Assert.InRange(second, 0, 200);
    }

    [Fact]
    public void Other_operations_wait_from_the_pause_until_the_restored_member_serves()
    {
        var run = Begin(seed: 1);
        Continue(run, () => run.Raft.Pause is not null);
        run.Steps.Clear();

        run.ChangeSpec(spec => (spec.Version, spec.Replicas, spec.Storage.StorageClassName) = ("2", 5, "x"));
        run.ChangeSpec(spec => (spec.PriorityClassName, spec.Hibernated) = ("high", true));
        Continue(run, () => run.Raft.HasCommitted);

        Assert.NotEmpty(run.Raft.LostWrites);
        Assert.DoesNotContain(run.Steps, step => step is Step.Hibernate or Step.ScaleStatefulSet or Step.RecreateStatefulSet);
        Assert.All(run.Kubernetes.Pods.Values, pod => Assert.EndsWith(":1", pod.Image, StringComparison.Ordinal));
        Assert.All(run.Kubernetes.Pods.Values, pod => Assert.Null(pod.Template.Spec.PriorityClassName));
    }

    /// <returns>False if the restore has ended before that second.</returns>
    private static bool Disturb(string disturbance, int second)
    {
        var run = Begin(seed: second);
        var end = run.Kubernetes.Now.AddSeconds(second);
        Continue(run, () => run.Kubernetes.Now >= end);
        if (run.Cluster.Status.Recovery?.State == RecoveryStates.Done)
            return false;

        try
        {
            var wasFencing = run.Cluster.Status.FormerClusterIds is not null;
            var revert = Start(run, disturbance);
            end = run.Kubernetes.Now.AddSeconds(90);
            Continue(run, () => run.Kubernetes.Now >= end);
            var stalled = Finding.Read(run.Cluster.Status.Conditions, ConditionTypes.Stalled);
            if (disturbance == Delete && stalled?.Reason is StartObstacle.EarlierBackups or StartObstacle.EmptyVolumes)
            {
                // The RaftCluster was deleted while no volume had data. It waits for a choice, and the store has its last state.
                Assert.Equal(run.Raft.Acknowledged, run.InPlace.Saved);
                return true;
            }

            revert?.Invoke();
            Continue(run, () => run.Plan().Step is Step.Nothing);
            run.Settle();

            var wasRestored = run.Raft.LostWrites.Count > 0;
            Assert.True(run.Raft.HasCommitted, "the writes are still paused");
            Assert.Empty(run.Raft.LostWrites.Except(run.InPlace.Saved ?? []));
            var wasDeclined = run.Timeline.Any(line => line.Contains("discard-current-state awaits approval", StringComparison.Ordinal));
            Assert.True(disturbance is Delete or LoseNode || wasRestored == (!wasDeclined && (disturbance != Cancel || wasFencing)));
            Assert.Null(run.InPlace.Job);
            return true;
        }
        catch (Xunit.Sdk.XunitException error)
        {
            throw new Xunit.Sdk.XunitException($"in second {second}: {error.Message}\n{string.Join('\n', run.Timeline.TakeLast(45))}");
        }
    }

    private static OperatorSimulation Begin(int seed)
    {
        var run = new OperatorSimulation(seed, TestResources.Cluster(configure: spec => spec.Recovery.ProposeAfterSeconds = 20));
        run.Settle();
        run.InPlace.Request();
        return run;
    }

    private static Action? Start(OperatorSimulation run, string disturbance)
    {
        switch (disturbance)
        {
            case Kill:
                run.Execute(run.Plan().Step, isInterrupted: true);
                run.RestartOperator();
                for (var second = 0; second < 30; second++)
                    run.Tick();
                return null;
            case Cancel:
                run.InPlace.Withdraw();
                return null;
            case LoseNode:
                run.Inject(VolumeFault.ClaimDeletedOnLostNode, 2);
                return null;
            case Delete:
                run.Reapply();
                run.Hide = WithEarlierBackups;
                return null;
            default:
                var revert = ClusterOperation.Named(disturbance).Start(run);
                return disturbance is "park" or "upgrade to a broken image" or "move to a missing class" ? revert : null;
        }
    }

    private static ClusterObservation WithEarlierBackups(ClusterObservation seen)
    {
        var schedule = new RaftBackupSchedule { Spec = new() { StoreRef = new() { Name = "offsite" } } };
        var store = new RaftBackupStore
        {
            Metadata = RestoreAgent.Store.Metadata,
            Spec = RestoreAgent.Store.Spec,
            Status = new()
            {
                Conditions = [new() { Type = BackupConditionTypes.Reachable, Status = "True" }],
                NewClusters = [new() { Uid = TestResources.ClusterUid, HasBackups = true }],
            },
        };
        return seen with { Backups = new([], [schedule]) { Stores = [store] } };
    }

    /// <summary>Runs the operator, with a user who approves each proposal that loses no write.</summary>
    private static void Continue(OperatorSimulation run, Func<bool> isDone) => run.RunUntil(
        () =>
        {
            var status = run.Cluster.Status;
            if (status.RestoreInPlace is { State: InPlaceStates.Proposed, SaveProblem: null })
                run.InPlace.Approve();
            else if (status.RestoreInPlace is { State: InPlaceStates.Proposed })
                run.InPlace.Withdraw();
            if (status.Recovery is { State: RecoveryStates.Proposed, Survivor: not null } recovery)
                run.Approve(recovery.Proposal!);
            return isDone();
        },
        secondsMax: 1500);
}
