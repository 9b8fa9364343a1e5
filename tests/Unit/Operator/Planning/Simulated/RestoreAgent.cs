// SPDX-License-Identifier: Apache-2.0

using System.Collections.Immutable;
using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Observation;

namespace Raft.Operator.Planning.Tests.Simulated;

/// <summary>Simulates a backup store, and a restore Job that sends one message per second to the first member.</summary>
internal sealed class RestoreAgent(Kubernetes kubernetes, RaftGroup raft, StandbyAgent standby)
{
    public const int Messages = 5;

    public static readonly RaftBackupStore Store = new()
    {
        Metadata = new() { Name = "offsite" },
        Spec = new() { Volume = new() { ClaimName = "backups" } },
    };

    private int _sent;
    private bool _isImport;

    public List<RaftBackup> Backups { get; } = [];

    /// <summary>The writes in the newest backup and in the log that was archived after it.</summary>
    public ImmutableList<int> Stored { get; set; } = [];

    /// <summary>The failure with which each attempt ends, or null if the stored data is usable.</summary>
    public AgentFailureReason? Defect { get; set; }

    /// <summary>The states that a restore in place has verified or saved, by their log indexes.</summary>
    public Dictionary<long, ImmutableList<int>> States { get; } = [];

    public bool HasSuccessor { get; set; }

    /// <summary>Whether a ResourceQuota demands limits from the check for a successor.</summary>
    public bool HasQuota { get; set; }

    public long? ReachableIndex { get; set; }

    public string? Warning { get; set; }

    public string? BumpWarning { get; set; }

    public DateTimeOffset? StateAt { get; set; }

    public AgentJobView? Job { get; private set; }

    public List<RestoreTask> Attempts { get; } = [];

    public BootstrapView Observe() => new() { Image = new("agent"), Backup = Backups.FirstOrDefault(), Store = Store, Job = Job };

    public void AddBackup(string name, string clusterId, ImmutableList<int> writes, string result = BackupVerificationStatus.Verified)
    {
        Stored = writes;
        Backups.Add(new RaftBackup
        {
            Metadata = new() { Name = name },
            Status = new()
            {
                Phase = BackupPhases.Completed,
                Store = Store.Name(),
                Path = $"space/store/{clusterId}/full/{name}",
                Position = new() { ClusterId = clusterId, LogIndex = writes.Count },
                Verification = new() { Result = result },
            },
        });
    }

    public void Start(V1Job job)
    {
        if (Job is not null)
            return;
        var cached = job with { Spec = null };
        Job = AgentJobView.From(cached, pod: null, isNodeLost: false, kubernetes.Now) with { Uid = kubernetes.NextUid() };
        var task = AgentProtocol.DecodeTask(job.Spec.Template.Spec.Containers[0].Env[0].Value);
        Attempts.Add(task is ImportTask import
            ? new(null!, null!, import.Member, import.ClusterId, import.MemberId, BumpRevision: 0)
            : (RestoreTask)task);
        (_sent, _isImport) = (0, task is ImportTask);
    }

    /// <summary>Runs the check for a successor to its end.</summary>
    public void Check(V1Job job)
    {
        var cached = job with { Spec = null };
        Job ??= AgentJobView.From(cached, pod: null, isNodeLost: false, kubernetes.Now) with { Uid = kubernetes.NextUid() };
        if (HasQuota && job.Spec.Template.Spec.Containers[0].Resources.Limits is null)
            Job = Job with { StartProblem = AgentProblem.OfRejection(job, "must specify limits.cpu") };
        else if (Defect is { } defect)
            Fail(defect);
        else
            Job = Job with { Result = new() { IsReplaced = HasSuccessor } };
    }

    public void Delete(string uid) => Job = Job?.Uid == uid ? null : Job;

    public void Fail(AgentFailureReason reason)
    {
        var failure = new AgentFailure(reason, "simulated failure") { ReachableIndex = ReachableIndex };
        if (Job is { Result: null })
            Job = Job with { Result = new() { Failure = failure }, Failure = AgentProblem.Of(failure), FinishedAt = kubernetes.Now };
    }

    public void Tick()
    {
        if (Job is not { Result: null, StartProblem: null })
            return;
        var task = Attempts[^1];
        if (Defect is { } defect)
            Fail(defect);
        else if (kubernetes.Pods.GetValueOrDefault(0) is not { Running: true } pod)
            Fail(AgentFailureReason.MemberUnavailable);
        else if (pod.Claim!.Disk.Cluster?.Value == task.ClusterId)
            Job = Job with { Result = new() { Restore = Describe(task) } };
        else if (pod.Claim.Disk.Cluster is not null)
            Fail(AgentFailureReason.MemberRejected);
        else if (++_sent == Messages)
            Complete(pod, task);
    }

    private void Complete(Pod pod, RestoreTask task)
    {
        var index = (task.Origin as RestoreOrigin.NamedBackup)?.Target?.LogIndex;
        raft.Form(pod, new ClusterId(task.ClusterId), new MemberId(task.MemberId), States.GetValueOrDefault(index ?? -1, Stored));
        raft.Pause = null;
        if (_isImport)
            standby.Import();
    }

    private RestoreResult Describe(RestoreTask task) =>
        new("file:///backup", Stored.Count, task.BumpRevision ?? 0, Warning) { BumpWarning = BumpWarning, StateAt = StateAt };
}
