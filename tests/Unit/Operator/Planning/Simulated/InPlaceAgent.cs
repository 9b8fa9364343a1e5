// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>Simulates the Jobs of a restore in place, and verifies what the user was promised before the members are fenced.</summary>
internal sealed class InPlaceAgent(OperatorSimulation run)
{
    public const string AccessObject = "space/store/access";

    private const int Seconds = 2;

    private AgentTask? _task;
    private int _elapsed;
    private bool _hasSeenPause;

    public AgentJobView? Job { get; private set; }

    /// <summary>The state that the latest request names.</summary>
    public ImmutableList<int> Target { get; private set; } = [];

    /// <summary>The state that the latest Job has saved.</summary>
    public ImmutableList<int>? Saved { get; private set; }

    public AgentFailureReason? PreviewDefect { get; set; }

    /// <summary>The failure that follows the pause.</summary>
    public AgentFailureReason? SaveDefect { get; set; }

    public List<string> Standbys { get; } = [];

    private RaftClusterStatus Status => run.Cluster.Status;

    public InPlaceView Observe() => !Status.RestoreInPlace.IsOpen() ? new() : new()
    {
        Image = new("agent"),
        Job = Job,
        Progress = new() { AwaitsPause = _task is SaveTask && Job is { Result: null } && _elapsed > 0 && !_hasSeenPause },
        Standbys = Standbys,
    };

    /// <summary>Requests the state before the last writes, and returns the annotation.</summary>
    public string Request(int writesBack = 5)
    {
        Target = [.. run.Raft.Acknowledged.SkipLast(writesBack)];
        var backup = new BackupBootstrapSpec { StoreRef = new() { Name = "offsite" }, Target = new() { LogIndex = Target.Count + 1 } };
        var request = new InPlaceRequest(Status.ClusterId!, backup).ToString();
        run.Cluster.SetAnnotation(Labels.RestoreInPlace, request);
        return request;
    }

    public void Approve() => run.Cluster.SetAnnotation(Labels.ApproveRestore, Status.RestoreInPlace!.Proposal);

    public void Withdraw() => run.Cluster.SetAnnotation(Labels.RestoreInPlace, null);

    public void DeleteWithOwner() => Job = null;

    public void Execute(InPlaceStep step)
    {
        switch (step)
        {
            case InPlaceStep.RecordInPlace record:
                Status.RestoreInPlace = record.Next;
                break;
            case InPlaceStep.StartPreparation start:
                Start(start.Job);
                break;
            case InPlaceStep.EndPreparation end when end.Uid == Job?.Uid:
                Job = null;
                Start(end.Next);
                break;
            case InPlaceStep.PauseWrites pause when run.Raft.HasQuorum:
                AssertApproved(Status.RestoreInPlace!);
                run.Raft.Pause ??= pause.Pause;
                break;
            case InPlaceStep.ResumeWrites resume when run.Raft.HasQuorum && run.Raft.Pause == resume.Pause:
                run.Raft.Pause = null;
                break;
            case InPlaceStep.EndRestoreRequest:
                Withdraw();
                run.Cluster.SetAnnotation(Labels.ApproveRestore, null);
                break;
        }
    }

    /// <returns>The approval.</returns>
    public string BeginFencing(InPlaceStatus restore, RecoveryStatus recovery)
    {
        AssertApproved(restore);
        if (!restore.Proposal!.EndsWith("/discard-current-state", StringComparison.Ordinal))
        {
            Assert.True(run.Raft.Pause is not null, "the members are fenced while they accept writes");
            Assert.True(Saved?.SequenceEqual(run.Raft.Acknowledged), "the members are fenced before all their writes are in the store");
            Assert.True(recovery.Backup!.Access == AccessObject, "the restore brings back earlier access");
        }

        Status.RestoreInPlace = restore;
        return restore.Proposal;
    }

    public void Tick()
    {
        if (Job is not { Result: null })
            return;

        var isAwaitingPause = _task is SaveTask save && !(_hasSeenPause |= run.Raft.Pause == save.Pause);
        _elapsed = isAwaitingPause ? 1 : _elapsed + 1;
        if (_elapsed <= Seconds)
            return;

        var defect = _task is SaveTask ? SaveDefect ?? (run.Raft.HasQuorum ? null : AgentFailureReason.MemberUnavailable) : PreviewDefect;
        var failure = defect is { } reason ? new AgentFailure(reason, "simulated failure") : null;
        var result = failure is not null ? new() { Failure = failure } : _task is SaveTask ? Save() : Preview();
        Job = Job with { Result = result, Failure = failure is null ? null : AgentProblem.Of(failure) };
    }

    private void Start(V1Job? job)
    {
        if (job is null || Job is not null)
            return;

        Job = AgentJobView.From(job with { Spec = null }, pod: null, isNodeLost: false, run.Kubernetes.Now) with
        {
            Uid = run.Kubernetes.NextUid(),
        };
        (_task, _elapsed, _hasSeenPause) = (AgentProtocol.DecodeTask(job.Spec.Template.Spec.Containers[0].Env[0].Value), 0, false);
    }

    private AgentResult Preview()
    {
        var later = run.Raft.HasQuorum ? run.Raft.Acknowledged.Count - Target.Count : (long?)null;
        var preview = new RestorePreview($"file:///{Locate()}", Store(Target), Revision: Target.Count, TestResources.Start)
        {
            Writes = later,
            Keys = later,
            SaveProblem = later is null ? "The cluster cannot be read." : null,
        };
        return new() { Preview = preview };
    }

    private AgentResult Save()
    {
        Saved = run.Raft.Acknowledged;
        return new() { Saved = new(Locate(), Store(Saved), AccessObject) };
    }

    private BackupLocation Locate() => new(new("space", "store", Status.ClusterId!), "first");

    private long Store(ImmutableList<int> state)
    {
        run.Agent.States[state.Count + 1] = state;
        return state.Count + 1;
    }

    private void AssertApproved(InPlaceStatus restore)
    {
        Assert.True(restore.Target is not null && restore.TriedVolumes is not null, "the writes stop before the target is verified");
        Assert.True(run.Cluster.GetAnnotation(Labels.ApproveRestore) == restore.Proposal, "the writes stop without an approval");
    }
}
