// SPDX-License-Identifier: Apache-2.0

using Raft.Operator.Api;
using Raft.Operator.Planning.Lineage;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests.Histories;

/// <summary>Makes the moves of a history, and checks the promises of <c>docs/explanation/starting.md</c> after each.</summary>
internal sealed class HistoryRun
{
    private const int ActionsMax = 3;

    private readonly ClusterOwner _owner;
    private readonly List<string> _moves = [];

    public HistoryRun(int seed, int replicas = 1)
    {
        Clusters = new(replicas, seed);
        _owner = new(Clusters) { Time = 1 };
    }

    public ClusterSet Clusters { get; }

    /// <summary>The cases in which the operator has started a superseded cluster, because it could not know.</summary>
    public HashSet<BlindSpot> BlindSpots { get; } = [];

    /// <summary>The kinds of the actions that a person has needed to start a cluster in the last move.</summary>
    public List<string> Actions { get; } = [];

    public List<string> ListMoves() => [.. _owner.ListMoves().Select(move => move.Name)];

    public HistoryRun Make(params IEnumerable<string> moves)
    {
        foreach (var name in moves)
        {
            _moves.Add(name);
            try
            {
                Make(_owner.ListMoves().Single(move => move.Name == name));
            }
            catch (Exception error)
            {
                var states = Clusters.All.Where(one => one.Exists).SelectMany(one => one.Run.Timeline.TakeLast(6)
                    .Prepend($"{one} ({one.Standing}): {one.Run.Steps.LastOrDefault()?.Reason}"));
                throw new InvalidOperationException($"{string.Join("; ", _moves)}: {error.Message}\n{string.Join('\n', states)}", error);
            }
        }

        return this;
    }

    /// <summary>Ends a history as Git would: every cluster that has ever had a manifest is deleted and applied again.</summary>
    public void ReinstallAll() => Make(Clusters.All.Where(one => one.HasManifest).Select(one => $"reinstall {one}").ToList());

    private static bool ShouldServe(Installation one) =>
        one is { Standing: Standing.Rightful or Standing.Unrelated, Exists: true, IsParked: false, IsLost: false };

    /// <summary>Pods that Velero has started are not enough.</summary>
    private static bool IsOperated(Installation one) => one.Runs && one.Run.Cluster.Status.Bootstrapped == true;

    private static bool WarnsOfSuccessor(Installation one) =>
        Finding.Read(one.Run.Cluster.Status.Conditions, ConditionTypes.SecondWriter) is { Status: true, Reason: StartObstacle.Replaced };

    private void Make(Move move)
    {
        var serving = Clusters.All.Where(one => one.AcceptsWrites).Select(one => (one, one.Run.Raft.Id)).ToList();
        foreach (var one in Clusters.All)
            (one.WasStopped, one.WasStarted) = (false, false);
        Actions.Clear();

        move.Make();
        Clusters.Settle();

        foreach (var (one, id) in serving.Where(each => !each.one.WasStopped))
            Assert.True(one.AcceptsWrites && one.Run.Raft.Id == id, $"{one} was running, and has stopped");
        Verify();
        foreach (var one in Clusters.All)
            Start(one);
        _owner.Time++;
    }

    private void Verify()
    {
        foreach (var one in Clusters.All.Where(one => one.Exists))
        {
            var status = one.Run.Cluster.Status;
            AdviceCheck.Verify(status, [.. Remedies.FindProblems(status)]);
            if (one.Standing == Standing.Superseded)
                VerifySuperseded(one);
            else if (status.FindAction(ActionKinds.ApproveStart) is not null && one.Standing != Standing.Standby)
                Assert.True(one.DoubtedAt > one.CoveredUntil, $"{one} needs an approval, although no new promotion concerns it");
        }
    }

    private void VerifySuperseded(Installation one)
    {
        Assert.True(!one.WasFrozen || one.Run.Standby.Freeze is not null, $"the record of the freeze of {one} is gone");
        if (!one.AcceptsWrites)
            return;

        var hasSuccessor = Clusters.Local.Any(other => other.Replaced.GetValueOrDefault(one) > one.CoveredUntil);
        if (hasSuccessor || one.WasFrozen || one.HasLostFailback)
        {
            Assert.False(one.WasStarted, $"the operator has started the superseded {one}");
            Assert.True(WarnsOfSuccessor(one), $"the superseded {one} runs without a warning");
        }
        else if (one.WasStarted)
        {
            BlindSpots.Add(one.BlindSpot);
        }
    }

    /// <summary>Takes the listed actions until a cluster that should serve does so.</summary>
    private void Start(Installation one)
    {
        for (var count = 0; ShouldServe(one) && !IsOperated(one); count++)
        {
            var action = one.Run.Cluster.Status.Actions?
                .FirstOrDefault(each => each.Kind is not (ActionKinds.FailBack or ActionKinds.RepairMember));
            Assert.True(action is not null && count < ActionsMax, $"{one} does not start, and no listed action helps");
            Actions.Add(action.Kind);
            Take(one, action);
            Clusters.Settle();
            Verify();
        }
    }

    private void Take(Installation one, ClusterAction action)
    {
        if (action.Kind == ActionKinds.ApproveStart)
        {
            _owner.Approve(one);
            return;
        }

        var isDiscarded = action.Kind == ActionKinds.DiscardVolumes;
        Assert.False(isDiscarded && one.Run.Raft.Id is not null, $"{one} can start only by discarding its data");
        CommandRunner.Run(one.Run, action.Command);
        if (!isDiscarded)
            return;
        one.ForgetVolumes();
        one.Apply(one.Run.Cluster.Spec.Bootstrap);
    }
}
