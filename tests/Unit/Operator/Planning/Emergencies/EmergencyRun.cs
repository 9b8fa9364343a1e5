// SPDX-License-Identifier: Apache-2.0

using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests.Emergencies;

/// <param name="Reasons">The problems on which a person had to act, in order.</param>
/// <param name="HasStopped">Whether the faults have stopped the writes.</param>
/// <param name="MayLoseWrites">Whether the way out has warned of a loss.</param>
internal sealed record EmergencyOutcome(List<string> Reasons, bool HasStopped, bool MayLoseWrites);

/// <summary>
/// Gives each member a fault, and lets the operator work. Whenever it has stopped, a person takes any one of the listed actions, and that
/// action must work. A cluster that serves must keep serving, and must return with all writes that an intact copy holds.
/// </summary>
internal sealed class EmergencyRun
{
    private const int QuietSeconds = 200, ElectionSeconds = 10, ActionsMax = 15;

    private readonly OperatorSimulation _run;
    private readonly List<string> _reasons = [];
    private bool _isServing, _hasStopped, _mayLoseWrites;
    private int _silentSeconds;

    /// <summary>The member whose replacement the person has last requested.</summary>
    private MemberId? _requested;

    public EmergencyRun(int replicas, int seed)
    {
        _run = new(seed, TestResources.Cluster(replicas, configure: static spec =>
            (spec.Recovery, spec.DisruptionBudget.Enabled) = (new() { ProposeAfterSeconds = 60, LostPodSeconds = 60 }, false)));
        _run.Settle();
    }

    public OperatorSimulation Simulation => _run;

    /// <summary>Whether the person takes the first of the listed actions, as the manual assumes, instead of a random one.</summary>
    public bool TakesFirstAction { get; init; }

    /// <summary>The problems as the plugin prints them. Tests replace this to confirm that they detect wrong advice.</summary>
    public Func<RaftClusterStatus, IEnumerable<ProblemSummary>> FindProblems { get; set; } = Remedies.FindProblems;

    /// <summary>The volumes of the voters that have correct data, wherever their pods are.</summary>
    private IEnumerable<Disk> IntactDisks =>
        from claim in _run.Kubernetes.Claims.Values
        where !claim.Terminating && claim.Disk.Variant == 0 && !MemberFault.IsDamaged(claim.Disk)
        where _run.Raft.Voters.Any(voter => voter.Id == claim.Disk.Member)
        select claim.Disk;

    public EmergencyOutcome Run(IReadOnlyList<MemberFault> faults, int leader)
    {
        try
        {
            Inject(faults, leader);
            var hadIntactCopy = IntactDisks.Any();
            for (var action = 0; !RunOperator(); action++)
            {
                Assert.True(action < ActionsMax, "the advice leads in a circle");
                if (!FollowAdvice())
                    return new(_reasons, _hasStopped, MayLoseWrites: true);
            }

            _run.Settle();
            AssertReplaced();
            Assert.Null(_run.Cluster.Status.Actions);
            Assert.True(!hadIntactCopy || IntactDisks.Count() == _run.Cluster.Spec.Replicas, "wrong data has replaced an intact copy");
            Assert.True(_mayLoseWrites || _run.Raft.LostWrites.Count == 0, "writes were lost without a warning");
            return new(_reasons, _hasStopped, _mayLoseWrites);
        }
        catch (Exception error)
        {
            var problems = Remedies.FindProblems(_run.Cluster.Status);
            throw new InvalidOperationException(
                $"[{string.Join(", ", faults)}] with leader {leader}: {error.Message}\n{string.Join('\n', problems)}\n"
                + $"{_run.Steps[^1]}\n{string.Join('\n', _run.Timeline.TakeLast(12))}", error);
        }
    }

    /// <summary>
    /// The corruption check comes first, because the operator cannot act on corruption that no comparison has shown. Members that are
    /// behind then miss some writes, so that the choice of a survivor matters.
    /// </summary>
    private void Inject(IReadOnlyList<MemberFault> faults, int leader)
    {
        if (_run.Raft.Voters.FirstOrDefault(voter => voter.Ordinal == leader) is { } first)
            _run.Raft.TransferLeadership(first.Id);
        _run.Tick();
        _run.Plan();
        var hit = faults.Index().Select(one => (Fault: one.Item, Pod: _run.Kubernetes.Pods.GetValueOrDefault(one.Index)))
            .Where(one => one.Pod is { Running: true, Claim.Disk.LastLogTerm: > 0 }).ToLookup(one => one.Fault.Stage);
        foreach (var stage in Enum.GetValues<FaultStage>())
        {
            foreach (var (fault, pod) in hit[stage])
                fault.Inject(_run, pod!);
            _run.Raft.CompareHashes();
            if (stage == FaultStage.Lag && hit[stage].Any())
                _run.Tick();
        }

        _run.Tick();
        _hasStopped = !_run.Raft.HasCommitted || _run.Raft.Corrupt.Count > 0;
    }

    /// <summary>Returns true if the cluster has settled, and false if the operator has stopped acting.</summary>
    private bool RunOperator()
    {
        for (var (quiet, total) = (0, 0); quiet < QuietSeconds;)
        {
            var step = _run.Plan().Step;
            if (step is Step.Nothing)
                return true;
            var isQuorumLost = Finding.Read(_run.Cluster.Status.Conditions, ConditionTypes.QuorumLost)?.Status == true;
            Assert.False(isQuorumLost && _run.Raft.HasCommitted, "the status reports a lost quorum, but the cluster accepts writes");
            Assert.True(total++ < 2_000, "the operator never stops acting");
            _run.Execute(step);
            var seconds = step.Changes ? 1 : Math.Clamp(quiet, 2, 40);
            quiet = step.Changes ? 0 : quiet + seconds;
            for (var second = 0; second < seconds; second++)
                Tick();
        }

        _run.Plan();
        return false;
    }

    private void Tick()
    {
        _run.Tick();
        _isServing |= _run.Raft.HasCommitted;
        _silentSeconds = _run.Raft.HasCommitted ? 0 : _silentSeconds + 1;
        Assert.False(_isServing && _silentSeconds > ElectionSeconds, "a cluster that was serving has stopped");
    }

    /// <summary>Takes one of the listed actions. Returns false if it leads to a new cluster.</summary>
    private bool FollowAdvice()
    {
        AssertReplaced();
        var actions = _run.Cluster.Status.Actions ?? [];
        Assert.True(actions.Count > 0, "the operator has stopped, and the status lists no action");
        AdviceCheck.Verify(_run.Cluster.Status, [.. FindProblems(_run.Cluster.Status)]);

        var action = actions[TakesFirstAction ? 0 : _run.Random.Next(actions.Count)];
        _run.Log($"a person takes {action.Kind} {action.Member}");
        _reasons.Add(action.Reason!);

        // This person always chooses the correct data, which has all writes.
        _mayLoseWrites |= action.CanLoseWrites && action.Kind != ActionKinds.ChooseData;
        var continues = Take(action);
        _run.Tick(); // the members that have returned elect a leader
        return continues;
    }

    private bool Take(ClusterAction action)
    {
        switch (action.Kind)
        {
            case ActionKinds.RepairMember:
                Assert.Equal($"kubectl describe pod -n space {action.Member}", action.Command);
                Assert.True(MemberFault.Repair(_run, _run.Names.PodOrdinal(action.Member!)!.Value), $"{action.Member} needs no repair");
                return true;
            case ActionKinds.ReplaceMember:
                Replace(action);
                return true;
            case ActionKinds.ChooseData:
                Assert.Matches(@"^kubectl raft ctl -n space store --member store-\d -- endpoint hashkv ", action.Command);
                ChooseData();
                return true;
            case ActionKinds.ApproveRecovery:
                Recover(action);
                return true;
            case ActionKinds.Salvage:
                Salvage(action);
                return false;
            default:
                Assert.Equal((ActionKinds.RestoreBackup, true), (action.Kind, action.CanLoseWrites));
                Assert.DoesNotContain(IntactDisks, disk => disk.LastLogTerm > 0);
                return false;
        }
    }

    private void Replace(ClusterAction action)
    {
        var member = _run.Raft.Voters.Single(voter => _run.Names.Pod(voter.Ordinal) == action.Member);
        var disk = _run.Kubernetes.Claims[member.Ordinal].Disk;
        var isHealthy = _run.Raft.IsRunning(member) && disk is { Ailment: Consensus.Ailment.None, Variant: 0 };
        Assert.False(isHealthy && !_run.Raft.Corrupt.Contains(member.Id), $"the status advises replacing the healthy {action.Member}");
        _requested = member.Id;
        CommandRunner.Run(_run, action.Command);
    }

    private void AssertReplaced() =>
        Assert.False(_run.Raft.Members.Exists(member => member.Id == _requested), "a listed replacement has not happened");

    /// <summary>The steps of the runbook RaftDataCorrupt.</summary>
    private void ChooseData()
    {
        var candidates = _run.Raft.Voters.Where(_run.Raft.IsRunning).Select(voter => _run.Kubernetes.Claims[voter.Ordinal])
            .Where(claim => !MemberFault.IsDamaged(claim.Disk)).ToList();
        var correct = candidates.MinBy(claim => claim.Disk.Variant)!.Disk;
        _run.Raft.TransferLeadership(correct.Member!.Value);
        foreach (var wrong in candidates.Where(claim => claim.Disk.Variant != correct.Variant))
            _run.Kubernetes.Pods[wrong.Ordinal].ReplacementRequested = true;
        _run.Raft.Corrupt.Remove(MemberId.None);
    }

    private void Recover(ClusterAction approval)
    {
        var held = IntactDisks.SelectMany(disk => disk.Writes).ToHashSet();
        CommandRunner.Run(_run, approval.Command);
        _run.RunUntil(() => _run.Cluster.GetAnnotation(Labels.ApproveRecovery) is null && _run.Raft.HasQuorum);
        Assert.False(_run.Raft.LostWrites.Exists(held.Contains), "the recovery has lost writes that an intact member had");
    }

    /// <summary>The guide continues with the stopped volumes, so all of them must still exist.</summary>
    private void Salvage(ClusterAction salvage)
    {
        Assert.Empty(IntactDisks);
        var volumes = _run.Kubernetes.Claims.Values.Where(claim => claim.Disk.LastLogTerm > 0).ToList();
        Assert.True(salvage.CanLoseWrites);
        CommandRunner.Run(_run, salvage.Command);
        _run.RunUntil(() => _run.Kubernetes.Pods.Values.All(pod => pod.NodeLost));
        Assert.Equal(ActionKinds.Salvage, _run.Plan().Status.Actions?[0].Kind);
        Assert.NotEmpty(volumes);
        Assert.All(volumes, claim => Assert.False(claim.Terminating));
    }
}
