// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Raft.AgentApi;
using Raft.Operator.Api;
using Raft.Operator.Planning.Agents;
using Raft.Operator.Planning.Backups;
using Raft.Operator.Planning.Backups.Full;
using Raft.Operator.Planning.Backups.Jobs;
using Raft.Operator.Planning.Backups.Rollbacks;
using Raft.Operator.Planning.Backups.Schedules;
using Raft.Operator.Planning.Backups.Stores;
using Raft.Operator.Planning.Reporting;

namespace Raft.Operator.Planning.Tests.Backups;

/// <summary>A namespace with one healthy cluster, in which the planners of backups and rollbacks run against simulated Jobs.</summary>
internal sealed class BackupWorld
{
    public static readonly AgentImage Image = new("raft-agent:1");

    /// <summary>The clusters that wait for a probe before they form.</summary>
    public List<RaftCluster> NewClusters { get; } = [];

    private readonly List<IKubernetesObject<V1ObjectMeta>> _objects = [];
    private readonly Dictionary<string, AgentResult?> _results = [];
    private int _uids;

    public BackupWorld()
    {
        Cluster!.Status = new RaftClusterStatus
        {
            Bootstrapped = true,
            ClusterId = "c1",
            Leader = "store-0",
            Members = [Member("store-0", "Leader"), Member("store-1", "Follower"), Member("store-2", "Follower")],
        };
        Store = AddStore("primary");

        static MemberStatus Member(string name, string role) => new() { Name = name, Role = role, Health = "Healthy" };
    }

    public DateTime Now { get; set; } = TestResources.Start.UtcDateTime;

    public RaftCluster? Cluster { get; set; } = TestResources.Cluster();

    public List<RaftCluster> OtherClusters { get; } = [];

    public RaftBackupStore Store { get; }

    /// <summary>The tasks of all Jobs that were ever created.</summary>
    public List<AgentTask> Tasks { get; } = [];

    public List<string> Events { get; } = [];

    /// <summary>Selects which new Jobs hang instead of finishing.</summary>
    /// <summary>The clusters that a probe finds. If null, it returns no list.</summary>
    public List<StoredCluster>? Stored { get; set; }

    public Func<AgentTask, bool> Hangs { get; set; } = _ => false;

    public Func<AgentTask, AgentFailureReason?> Fails { get; set; } = _ => null;

    /// <summary>Whether the operator stops after it has written a status and before it executes the step.</summary>
    public Func<bool> Crashes { get; set; } = () => false;

    /// <summary>Selects the steps that the API server rejects, for example because of a quota.</summary>
    public Func<BackupStep, bool> Rejects { get; set; } = _ => false;

    public AgentProblem? StartProblem { get; set; }

    public string? LogDamage { get; set; }

    /// <summary>The folder of the cluster ID that the agent finds for a backup.</summary>
    public int HistoryNumber { get; set; } = 1;

    public string? Rival { get; set; }

    public AgentStatus? ArchiverStatus { get; set; }

    public RollbackReport? RollbackProgress { get; set; }

    public static AgentTask TaskOf(V1PodTemplateSpec template) => AgentProtocol.DecodeTask(template.Spec.Containers[0].Env[0].Value);

    public static (bool?, string?) Condition(JobOwnerStatus status, string type) =>
        Finding.Read(status.Conditions, type) is { } finding ? (finding.Status, finding.Reason) : default;

    public List<T> All<T>() => [.. _objects.OfType<T>()];

    public RaftBackupStore AddStore(string name) =>
        Add(new RaftBackupStore { Metadata = { Name = name }, Spec = { S3 = new() { Bucket = name } } });

    public RaftBackup AddBackup(Action<RaftBackupSpec>? configure = null)
    {
        var spec = new RaftBackupSpec { ClusterRef = { Name = "store" }, StoreRef = { Name = "primary" } };
        configure?.Invoke(spec);
        return Add(new RaftBackup { Metadata = { Name = "manual" }, Spec = spec });
    }

    public RaftBackupSchedule AddSchedule(Action<RaftBackupScheduleSpec>? configure = null)
    {
        var spec = new RaftBackupScheduleSpec { ClusterRef = { Name = "store" }, StoreRef = { Name = "primary" }, Schedule = "@hourly" };
        configure?.Invoke(spec);
        return Add(new RaftBackupSchedule { Metadata = { Name = "hourly" }, Spec = spec });
    }

    public RaftRollback AddRollback(Action<RaftRollbackSpec>? configure = null)
    {
        var spec = new RaftRollbackSpec
        {
            ClusterRef = { Name = "store" },
            ClusterId = "c1",
            Prefix = "/app/",
            Target = new() { Revision = 5 },
            RequestedRevision = 9,
        };
        configure?.Invoke(spec);
        return Add(new RaftRollback { Metadata = { Name = "undo" }, Spec = spec });
    }

    /// <summary>Recreates the backups in reverse order, without their UIDs and their status.</summary>
    public void RestoreBackups(Action<RaftBackup>? change = null)
    {
        foreach (var backup in Enumerable.Reverse(All<RaftBackup>()))
        {
            _objects.Remove(backup);
            var copy = Add(new RaftBackup { Metadata = backup.Metadata, Spec = backup.Spec });
            change?.Invoke(copy);
        }
    }

    public void Delete(string uid)
    {
        var target = _objects.Single(each => each.Uid() == uid);
        target.Metadata.DeletionTimestamp ??= Now;
        if (target.Finalizers() is null or [])
            _objects.RemoveAll(each => each == target || each.GetController()?.Uid == uid);
    }

    /// <summary>Advances the simulated time. The planners run only after a change and at the times that they request.</summary>
    public void Run(int minutes = 0, int seconds = 0)
    {
        var end = Now.AddMinutes(minutes).AddSeconds(seconds);
        while (Settle() is { } next && next <= end)
            Now = next;
        Now = Now > end ? Now : end;
    }

    private BackupStoreView View(RaftBackupStore store) => new(store, Observe(store, store.Status)) { NewClusters = NewClusters };

    private DateTime? Settle()
    {
        for (var round = 0; round < 500; round++)
        {
            List<DateTime?> times =
            [
                .. All<RaftBackupStore>().Select(store => Apply(store, StorePlanner.Plan(View(store)))),
                .. All<RaftBackup>().Select(backup => Apply(backup, BackupPlanner.Plan(View(backup)))),
                .. All<RaftBackupSchedule>().Select(schedule => Apply(schedule, SchedulePlanner.Plan(View(schedule)))),
                .. All<RaftRollback>().Select(rollback => Apply(rollback, RollbackPlanner.Plan(View(rollback)))),
            ];
            if (!times.Any(time => time <= Now))
                return times.Min();
        }

        throw new InvalidOperationException("the planners do not settle");
    }

    private BackupView View(RaftBackup backup) =>
        new(backup, Observe(backup, backup.Status)) { Cluster = Cluster, Schedule = All<RaftBackupSchedule>().FirstOrDefault() };

    private ScheduleView View(RaftBackupSchedule schedule) => new(schedule, All<RaftBackup>(), Observe(schedule, schedule.Status))
    {
        Cluster = Cluster,
        StoresInUseByRestores = new(() => [.. ActiveRestores.FindStores(OtherClusters, name => Find(name) as RaftBackup, Now)]),
        Zone = schedule.Spec.TimeZone == "Etc/UTC" ? TimeZoneInfo.Utc : null,
        Archiver = All<V1Deployment>().Select(deployment => AgentDeploymentView.From(deployment, [])).SingleOrDefault(),
        ArchiverStatus = ArchiverStatus,
    };

    private RollbackView View(RaftRollback rollback) =>
        new(rollback, new(All<RaftBackup>(), All<RaftBackupSchedule>()), Observe(rollback, rollback.Status))
        {
            Cluster = Cluster,
            Report = RollbackStatus.IsProgressDue(rollback.Status, Now) ? RollbackProgress : null,
        };

    private JobObservation Observe(IKubernetesObject<V1ObjectMeta> owner, JobOwnerStatus status)
    {
        var jobs = All<V1Job>().Where(job => job.GetController().Uid == owner.Uid()).Select(job => new AgentJobView(job.Name(), job.Uid())
        {
            OwnerUid = owner.Uid(),
            Result = _results[job.Uid()],
            Failure = _results[job.Uid()]?.Failure is { } failure ? AgentProblem.Of(failure) : null,
            StartProblem = _results[job.Uid()] is null ? StartProblem : null,
            FinishedAt = _results[job.Uid()] is null ? null : Now,
        }).ToList();
        Assert.True(jobs.Count(job => job.Result is null) <= 1, $"{owner.Name()} runs several Jobs");
        var active = jobs.Find(job => job.Name == status.Jobs?.Active?.Name);
        return new JobObservation(Image, Now) { ActiveJob = active, OwnedJobs = jobs, Stores = All<RaftBackupStore>() };
    }

    /// <summary>Returns the time of the next reconciliation.</summary>
    private DateTime? Apply<T, TStatus>(T resource, BackupPlan<TStatus> plan)
        where T : IKubernetesObject<V1ObjectMeta>, IStatus<TStatus>
        where TStatus : JobOwnerStatus
    {
        var hasChanged = KubernetesJson.Serialize((object)resource.Status) != KubernetesJson.Serialize((object)plan.Status);
        resource.Status = plan.Status;
        Events.AddRange(plan.Events.Select(each => each.Reason));
        var accepted = plan.Steps.Where(step => !Rejects(step)).ToList();
        foreach (var step in accepted.Where(_ => !Crashes()))
            Execute(resource, step);
        return hasChanged || accepted.Count > 0 ? Now : plan.RequeueAt;
    }

    private void Execute(IKubernetesObject<V1ObjectMeta> resource, BackupStep step)
    {
        switch (step)
        {
            case BackupStep.CreateJob(var job):
                Tasks.Add(TaskOf(job.Spec.Template));
                _results[Add(job).Uid()] = Perform(Tasks[^1]);
                break;
            case BackupStep.ApplyArchiver(var deployment):
                _objects.RemoveAll(each => each is V1Deployment);
                Add(deployment);
                break;
            case BackupStep.RemoveFinalizer(var name):
                if (resource.RemoveFinalizer(name) && resource.DeletionTimestamp() is not null)
                    Delete(resource.Uid());
                break;
            case BackupStep.RecordResult(var value): resource.SetAnnotation(BackupAnnotations.Result, value); break;
            case BackupStep.AddFinalizer(var name): resource.AddFinalizer(name); break;
            case BackupStep.CreateBackup(var backup): Add(backup); break;
            case BackupStep.DeleteJob(_, var uid): Delete(uid); break;
            case BackupStep.DeleteBackup(_, var uid): Delete(uid); break;
            case BackupStep.DeleteArchiver(_, var uid): Delete(uid); break;
            case BackupStep.RequestProbe(var name, var value): Find(name)!.SetAnnotation(BackupAnnotations.Probe, value); break;
            case BackupStep.RequestVerification(var name, var value): Find(name)!.SetAnnotation(BackupAnnotations.Verify, value); break;
        }
    }

    private AgentResult? Perform(AgentTask task) => task switch
    {
        _ when Hangs(task) => null,
        RollbackTask => new()
        {
            Failure = Fails(task) is { } cause ? new(cause, "simulated failure") : null,
            Rollback = new(RollbackStage.Writing) { Source = RollbackSource.History, RequestedRevision = 9, Counts = new(10, Modified: 1) },
        },
        _ when Fails(task) is { } reason => new() { Failure = new(reason, "simulated failure") },
        ProbeTask probe when Stored is not null => new()
        {
            Contents = new([.. Stored.Where(one => probe.NewClusters is null || one.Cluster.Namespace == probe.Namespace)], Omitted: 0)
            {
                HasBackups = probe.NewClusters?.ToDictionary(one => one.Key, _ => false),
            },
        },
        BackupTask backup => new()
        {
            Backup = new()
            {
                Uri = $"s3://primary/{backup.Backup with { Cluster = backup.Backup.Cluster.WithNumber(HistoryNumber) }}",
                Rival = Rival,
                StartedAt = Now,
                CompletedAt = Now,
                LogIndex = Tasks.Count,
                Sha256 = "9c1e",
                Member = backup.Members.Endpoints[0].Name,
                SoftwareVersion = "1",
            },
        },
        VerifyTask => new() { Verification = new(Now, Seconds: 1.5, LogIndex: 1) { LogDamage = LogDamage } },
        RetentionTask run when run.KnownBackupIds.SkipLast(run.Policy.Last).Except(run.ProtectedBackupIds).ToList() is var absent =>
            new() { Retention = new(absent.Count, DeletedSegments: 0, absent, PendingBackupIds: []) },
        _ => new(),
    };

    private IKubernetesObject<V1ObjectMeta>? Find(string? name) => _objects.Find(each => each.Name() == name);

    private T Add<T>(T target)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        Assert.Null(Find(target.Name()));
        // Advance the clock, so that an object's creation time is later than the event that caused it, as in a real cluster.
        Now = Now.AddMilliseconds(1);
        target.Metadata = target.Metadata with { NamespaceProperty = "space", Uid = $"{++_uids}", Generation = 1, CreationTimestamp = Now };
        _objects.Add(target);
        return target;
    }
}
