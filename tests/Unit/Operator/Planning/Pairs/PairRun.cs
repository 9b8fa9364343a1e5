// SPDX-License-Identifier: Apache-2.0

using System.Text.RegularExpressions;
using k8s.Models;
using Raft.Operator.Api;
using Raft.Operator.Planning.Reporting;
using Raft.Operator.Planning.Tests.Simulated;

namespace Raft.Operator.Planning.Tests.Pairs;

/// <summary>Nodes in three zones, and the placement of three members on them.</summary>
internal sealed record NodePool(int Nodes, string? RequireSpread, bool HasZonalVolumes)
{
    public static readonly NodePool[] All =
        [new(3, null, false), new(6, null, true), new(3, PlacementSpec.Zones, true), new(6, PlacementSpec.Zones, true)];
}

internal enum Reverted
{
    Neither,
    First,
    Second,
}

/// <summary>Starts one operation during another, and then acts as a user who follows the status until the cluster has its spec.</summary>
internal sealed class PairRun
{
    private readonly OperatorSimulation _run;
    private readonly ImagePermits _images;
    private readonly List<MemberId> _founders;

    /// <summary>False after a cordon, scaling, a lost volume or a recreation. Only a finished move promises the spread.</summary>
    private bool _canSpread = true;

    private bool _hasChangedSource;

    public PairRun(NodePool pool, int seed, bool isStandby = false)
    {
        _run = new(seed, TestResources.Cluster(configure: spec =>
        {
            (spec.Storage.StorageClassName, spec.Placement) = ("fast", new() { RequireSpread = pool.RequireSpread });
            spec.Bootstrap = isStandby ? ClusterOperation.Follow("http://source:2379") : null;
        }));
        _run.Kubernetes.Scheduler.HasZonalVolumes = pool.HasZonalVolumes;
        _run.Standby.IsSourceEtcd = seed % 2 == 1;
        AddNodes(pool.Nodes);
        _run.Settle();
        _run.Timeline.Clear();
        (_images, _founders) = (new(_run), _run.Raft.Members.ConvertAll(member => member.Id));
    }

    public IReadOnlyList<string> Timeline => _run.Timeline;

    private RaftClusterSpec Spec => _run.Cluster.Spec;

    private string? Remedy => Finding.Read(_run.Cluster.Status.Conditions, ConditionTypes.Stalled)?.Message;

    /// <summary>Longer than the operator waits for a pod. Once it has stalled, shorter than the pause before it tries again.</summary>
    private TimeSpan Patience => TimeSpan.FromMinutes(Remedy is null && _run.Cluster.Status.Withdrawal is null ? 12 : 4);

    /// <summary>A promoted cluster that is recreated with another source waits for its user.</summary>
    private bool HasExistingData =>
        Finding.Read(_run.Cluster.Status.Conditions, ConditionTypes.BootstrapFailed) is { Status: true, Reason: "ExistingData" };

    private List<WorkerNode> Nodes => _run.Kubernetes.Scheduler.Nodes;

    private IEnumerable<Pod> VoterPods =>
        _run.Raft.Voters.Select(voter => _run.Kubernetes.Pods.GetValueOrDefault(voter.Ordinal)).OfType<Pod>();

    public int CountSteps(ClusterOperation operation)
    {
        Start(operation);
        return Advance() + (TryApprove() ? Advance() : 0);
    }

    /// <param name="step">The number of steps after which the second operation starts.</param>
    public void Run(ClusterOperation first, int step, ClusterOperation second, Reverted reverted)
    {
        var revertFirst = Start(first);
        if (step - Advance(step) is > 0 and var remaining && TryApprove())
            Advance(remaining);
        var revertSecond = Start(second);
        if (reverted != Reverted.Neither)
        {
            Advance(_run.Random.Next(12));
            _run.Log($"user: reverts the {reverted} operation");
            (reverted == Reverted.First ? revertFirst : revertSecond)?.Invoke();
        }

        Advance();
        for (var round = 0; TryUnblock(); round++)
        {
            Assert.True(round < 8, "the remedies do not work");
            Advance();
        }

        Assert.True(_run.Plan().Step is Step.Nothing, $"the cluster neither converges nor is stalled: {_run.Plan().Step.Reason}");
        _run.Settle();
        Assert.All(VoterPods, pod => Assert.Equal(ImageName.Of(Spec), pod.Image));
        Assert.True(!_canSpread || VoterPods.DistinctBy(pod => pod.Node!.Zone).Count() == 3, "two members have ended in one zone");
        if (_run.Standby.View?.Status is { } standby)
            AssertSettled(standby);
    }

    private void AssertSettled(FollowStatus standby)
    {
        Assert.Equal(standby.Phase, _run.Cluster.Status.Standby?.Phase);
        Assert.True(_run.Cluster.GetAnnotation(Labels.Promote) is null, "a request could take effect later");
        Assert.True(standby.Phase == StandbyPhases.Promoted || !_run.Standby.IsSourceFrozen, "neither cluster accepts writes");
        var watchesOldSource = _run.Standby.View?.Source?.WasForced == true;
        Assert.Equal((standby.IsStandby() || watchesOldSource) && Spec.Bootstrap is not null, _run.Standby.Deployment is not null);
    }

    private Action? Start(ClusterOperation operation)
    {
        _run.Log($"user: {operation}");
        var revert = operation.Start(_run);
        _hasChangedSource |= operation.Name == "change the source";
        _canSpread &= Spec.Replicas == 3 && !Nodes.Exists(node => node.IsCordoned) && _run.Cluster.Status.Bootstrapped == true;
        _canSpread &= _run.Raft.Voters.All(voter =>
            _run.Kubernetes.Claims.GetValueOrDefault(voter.Ordinal)?.Disk is { Member: not null, ExitCode: 0 });
        return revert;
    }

    /// <summary>Runs until the operator has taken the given number of steps, or rests. Returns the number of its steps.</summary>
    private int Advance(int stepsMax = int.MaxValue)
    {
        var (steps, waits, lastStep) = (0, 0, _run.Kubernetes.Now);
        while (steps < stepsMax && _run.Kubernetes.Now - lastStep < Patience)
        {
            var step = _run.Plan().Step;
            _run.Execute(step);
            if (step.Changes)
            {
                // As in one reconciliation, the next step follows at once.
                Assert.True(++steps < 400, "the operator never comes to rest");
                (waits, lastStep) = (0, _run.Kubernetes.Now);
                _images.Check();
                continue;
            }

            if (++waits > 2 && step is Step.Nothing && !_run.Standby.IsBusy)
                break;
            if (waits > 20)
            {
                _run.Kubernetes.Now += TimeSpan.FromSeconds(20);
                _run.Agent.Backups.ForEach(backup => backup.Status.CompletedAt ??= _run.Kubernetes.Now.UtcDateTime);
            }

            _run.Tick();
            _images.Check();
        }

        return steps;
    }

    /// <summary>Ends one wait that the user has caused, or applies the remedy of a stalled cluster.</summary>
    private bool TryUnblock()
    {
        _run.Log($"user: reads {_run.Plan().Step.Reason}; {Remedy}");
        if (_run.Standby.AwaitsStop)
            StopEtcd();
        else if (_run.Cluster.Status.Bootstrapped == true && _run.Standby.IsInterrupted)
            RepairStandby();
        else if (Spec.Hibernated == true)
            _run.ChangeSpec(spec => spec.Hibernated = false);
        else if (Nodes.Exists(node => node.IsCordoned))
            Nodes.ForEach(node => node.IsCordoned = false);
        else if (Spec.Updates.Hold)
            _run.ChangeSpec(spec => spec.Updates.Hold = false);
        else
            return AssertNothingIsBlocked() is { } remedy && Apply(remedy);
        return true;
    }

    private void StopEtcd()
    {
        _run.Standby.IsSourceRunning = false;
        _run.Standby.Request(PromotionAction.Confirm);
    }

    private void RepairStandby()
    {
        if (!_run.Standby.View!.Status.SourceResponds && _run.Random.Next(2) == 0)
        {
            _run.Standby.Request(PromotionAction.Force);
            return;
        }

        (_run.Standby.IsSourceRunning, _run.Standby.IsStalled) = (true, false);
        _run.ChangeSpec(spec => (spec.Bootstrap, spec.Hibernated) = (ClusterOperation.Follow("http://source:2379"), false));
    }

    private bool Apply(string remedy)
    {
        var isUntouched = Spec is { Replicas: 3, Version: "1", Storage: { StorageClassName: "fast", Size: "8Gi" } }
            && !HasExistingData && _founders.TrueForAll(id => _run.Raft.Members.Exists(member => member.Id == id))
            && _run.Kubernetes.Claims.Values.All(claim => !claim.Terminating && claim.Size.Equals(_run.Desired.StorageSize));
        Assert.False(isUntouched, $"reverting has not ended the change: {remedy}");
        if (Regex.Match(remedy, @"set spec.version to (\w+)") is { Success: true } version)
            _run.ChangeSpec(spec => spec.Version = version.Groups[1].Value);
        else if (remedy.Contains("correct spec.version", StringComparison.Ordinal))
            _run.ChangeSpec(spec => spec.Version = "1");
        else if (remedy.Contains("remove spec.bootstrap to start from it", StringComparison.Ordinal) && _hasChangedSource)
            _run.ChangeSpec(spec => spec.Bootstrap = null);
        else if (remedy.Contains("check the storage class", StringComparison.Ordinal))
            _run.ChangeSpec(spec => spec.Storage.StorageClassName = "fast");
        else if (_run.Random.Next(2) == 0 && TryApprove())
            return true;
        else if (remedy.Contains("add a node", StringComparison.Ordinal))
            AddNodes(3);
        else
            Assert.Fail($"the status has no remedy: {remedy}");
        return true;
    }

    /// <summary>Tries a drain, an update and a repair while a change waits. Returns the message of the condition Stalled.</summary>
    private string? AssertNothingIsBlocked()
    {
        var voters = _run.Raft.Voters.Count();
        if (_run.Plan().Step is not Step.Nothing && voters >= 3 && Spec.Version != "bad" && !HasExistingData
            && VoterPods.Count(pod => pod is { Ready: true, Claim.Terminating: false }) == voters)
        {
            Assert.True(_run.Kubernetes.TryEvict(VoterPods.ElementAt(_run.Random.Next(voters))), "a waiting change blocks a drain");
            AssertHealthy("an evicted member", _ => true);

            _run.ChangeSpec(spec => spec.PriorityClassName += "-next");
            AssertHealthy("an update", pod => pod.Template.Spec.PriorityClassName == Spec.PriorityClassName);

            ClusterOperation.Damage(_run);
            AssertHealthy("a repair", _ => true);
        }

        return Remedy;

        void AssertHealthy(string work, Func<Pod, bool> isDone)
        {
            _run.Log($"user: waits for {work}");
            Advance();
            Assert.True(VoterPods.Count(pod => pod.Ready && isDone(pod)) >= Math.Min(voters, Spec.Replicas), $"a change blocks {work}");
        }
    }

    private bool TryApprove()
    {
        if (Regex.Match(Remedy ?? "", @"kubectl annotate .* (\S+)=(\S+)") is not { Success: true } command)
            return false;
        _run.Log($"user: {command}");
        _run.Cluster.SetAnnotation(command.Groups[1].Value, command.Groups[2].Value);
        return true;
    }

    private void AddNodes(int count) =>
        Nodes.AddRange(Enumerable.Range(Nodes.Count, count).Select(number => new WorkerNode($"node-{number}", $"zone-{number % 3}")));
}
