// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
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
/// Gives each member a fault, and lets the operator work. Whenever it has stopped, a person reads <c>status</c>, and follows only its
/// advice. A cluster that serves must keep serving, and must return with all writes that an intact copy holds.
/// </summary>
internal sealed class EmergencyRun
{
    private const int QuietSeconds = 200, ElectionSeconds = 10, ActionsMax = 15;

    private readonly OperatorSimulation _run;
    private readonly List<string> _reasons = [];
    private bool _isServing, _hasStopped, _mayLoseWrites;
    private int _silentSeconds;

    public EmergencyRun(int replicas, int seed)
    {
        _run = new(seed, TestResources.Cluster(replicas, configure: static spec =>
            (spec.Recovery, spec.DisruptionBudget.Enabled) = (new() { ProposeAfterSeconds = 60, LostPodSeconds = 60 }, false)));
        _run.Settle();
    }

    public OperatorSimulation Simulation => _run;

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

    /// <summary>The corruption check comes first, because the operator cannot act on corruption that no comparison has shown.</summary>
    private void Inject(IReadOnlyList<MemberFault> faults, int leader)
    {
        if (_run.Raft.Voters.FirstOrDefault(voter => voter.Ordinal == leader) is { } first)
            _run.Raft.TransferLeadership(first.Id);
        _run.Tick();
        _run.Plan();
        var hit = faults.Index().Select(one => (Fault: one.Item, Pod: _run.Kubernetes.Pods.GetValueOrDefault(one.Index)))
            .Where(one => one.Pod is { Running: true, Claim.Disk.LastLogTerm: > 0 }).ToLookup(one => one.Fault.Name == MemberFault.Corrupt);
        foreach (var isCorrupt in new[] { true, false })
        {
            foreach (var (fault, pod) in hit[isCorrupt])
                fault.Inject(_run, pod!);
            _run.Raft.CompareHashes();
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

    /// <summary>Acts on the first problem for which the status names an action. Returns false if that leads to a new cluster.</summary>
    private bool FollowAdvice()
    {
        foreach (var problem in Remedies.FindProblems(_run.Cluster.Status).Where(problem => problem.Runbook is not null))
        {
            Assert.True(File.Exists(Repository.Find($"docs/runbooks/{problem.Runbook}.md")));
            if (TryFollow(problem.Message!, problem.Reason) is not { } continues)
                continue;
            _run.Log($"a person has acted on {problem.Reason}");
            _reasons.Add(problem.Reason);
            _run.Tick(); // the members that have returned elect a leader
            return continues;
        }

        Assert.Fail("the operator has stopped, and the status names nothing that helps");
        return false;
    }

    /// <summary>Returns null if the message has no action.</summary>
    private bool? TryFollow(string message, string reason)
    {
        if (Regex.Matches(message, @"store-(\d)").Any(name => MemberFault.Repair(_run, int.Parse(name.Groups[1].Value, null))))
            return true;
        if (Regex.Match(message, @"no acknowledged write is lost: `kubectl raft replace -n space store-(\d)`") is { Success: true } replace)
            return Request(int.Parse(replace.Groups[1].Value, null)) ? true : null;
        if (Regex.IsMatch(message, "discards the data of the other members.*endpoint hashkv"))
            return ChooseData();
        if (Regex.Match(message, $@"will be lost.*kubectl annotate .* {Labels.ApproveRecovery}=(\S+)") is { Success: true } approval)
            return Recover(approval.Groups[1].Value);
        if (Regex.IsMatch(message, "Salvage.*can lose.*kubectl patch.*hibernated"))
            return Salvage();
        if (reason != "NoBackup")
            return null;
        Assert.DoesNotContain(_run.Kubernetes.Claims.Values, claim => claim.Disk.LastLogTerm > 0);
        return false;
    }

    private bool Request(int ordinal) =>
        _run.Kubernetes.Pods[ordinal] is { ReplacementRequested: false } pod && (pod.ReplacementRequested = true);

    /// <summary>The steps of the runbook RaftDataCorrupt.</summary>
    private bool ChooseData()
    {
        var candidates = _run.Raft.Voters.Where(_run.Raft.IsRunning).Select(voter => _run.Kubernetes.Claims[voter.Ordinal])
            .Where(claim => !MemberFault.IsDamaged(claim.Disk)).ToList();
        var correct = candidates.MinBy(claim => claim.Disk.Variant)!.Disk;
        _run.Raft.TransferLeadership(correct.Member!.Value);
        foreach (var wrong in candidates.Where(claim => claim.Disk.Variant != correct.Variant))
            Request(wrong.Ordinal);
        _run.Raft.Corrupt.Remove(Consensus.MemberId.None);
        return true;
    }

    private bool Recover(string proposal)
    {
        var held = IntactDisks.SelectMany(disk => disk.Writes).ToHashSet();
        _run.Approve(proposal);
        _run.RunUntil(() => _run.Cluster.GetAnnotation(Labels.ApproveRecovery) is null && _run.Raft.HasQuorum);
        Assert.DoesNotContain(_run.Raft.LostWrites, held.Contains);
        return _mayLoseWrites = true;
    }

    /// <summary>The guide continues with the stopped volumes, so all of them must still exist.</summary>
    private bool Salvage()
    {
        Assert.Empty(IntactDisks);
        var volumes = _run.Kubernetes.Claims.Values.Where(claim => claim.Disk.LastLogTerm > 0).ToList();
        _run.ChangeSpec(spec => spec.Hibernated = true);
        _run.RunUntil(() => _run.Kubernetes.Pods.Values.All(pod => pod.NodeLost));
        Assert.Contains("Salvage", Remedies.FindProblems(_run.Plan().Status).First().Message);
        Assert.NotEmpty(volumes);
        Assert.All(volumes, claim => Assert.False(claim.Terminating));
        return false;
    }
}
