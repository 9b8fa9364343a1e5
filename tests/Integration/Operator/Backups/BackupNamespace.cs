// SPDX-License-Identifier: Apache-2.0

using System.Reflection;
using k8s;
using k8s.Models;
using KubeOps.Abstractions.Entities;
using Raft.AgentApi;
using Raft.Operator.Api;

namespace Raft.Operator.Host.Tests.Backups;

/// <summary>Acts as the user, the Job controller and the kubelet in one namespace.</summary>
internal sealed class BackupNamespace(IKubernetes admin, string @namespace)
{
    private readonly HashSet<string> _startedJobs = [];

    /// <summary>The tasks of all Jobs that <see cref="RunJobsAsync"/> has started.</summary>
    public List<AgentTask> Tasks { get; } = [];

    public Task<T> CreateAsync<T>(T resource) => admin.CustomObjects.CreateNamespacedCustomObjectAsync<T>(
        resource, TypeOf<T>().Group, TypeOf<T>().ApiVersion, @namespace, TypeOf<T>().PluralName);

    public Task<T> PatchAsync<T>(string name, string patch) => admin.CustomObjects.PatchNamespacedCustomObjectAsync<T>(
        new V1Patch(patch, V1Patch.PatchType.MergePatch), RaftCluster.Group, RaftCluster.Version, @namespace, TypeOf<T>().PluralName, name);

    public Task DeleteAsync<T>(string name) => admin.CustomObjects.DeleteNamespacedCustomObjectAsync(
        TypeOf<T>().Group, TypeOf<T>().ApiVersion, @namespace, TypeOf<T>().PluralName, name);

    public async Task<List<T>> ListAsync<T>() => (await admin.CustomObjects.ListNamespacedCustomObjectAsync<Page<T>>(
        TypeOf<T>().Group, TypeOf<T>().ApiVersion, @namespace, TypeOf<T>().PluralName)).Items;

    /// <summary>Creates the pod of each new Job.</summary>
    /// <param name="hangsOnNode">If set, the pods run on this node and never end. Otherwise, they have already succeeded.</param>
    public async Task RunJobsAsync(string? hangsOnNode = null)
    {
        foreach (var job in (await ListAsync<V1Job>()).Where(job => _startedJobs.Add(job.Uid())))
        {
            var template = job.Spec.Template;
            Tasks.Add(AgentProtocol.DecodeTask(template.Spec.Containers[0].Env[0].Value));
            var owner = (job with { ApiVersion = "batch/v1", Kind = V1Job.KubeKind }).MakeOwnerReference() with { Controller = true };
            var metadata = template.Metadata with { GenerateName = job.Name(), OwnerReferences = [owner] };
            var pod = await admin.CoreV1.CreateNamespacedPodAsync(
                new V1Pod { Metadata = metadata, Spec = template.Spec with { NodeName = hangsOnNode } }, @namespace);
            var state = hangsOnNode is null
                ? new V1ContainerState { Terminated = new() { Message = AgentProtocol.Encode(Succeed(Tasks[^1])) } }
                : new V1ContainerState { Running = new() };
            pod.Status.ContainerStatuses = [new() { Name = "agent", State = state }];
            await admin.CoreV1.ReplaceNamespacedPodStatusAsync(pod, pod.Name(), @namespace);
        }
    }

    /// <summary>Runs Jobs until the objects of a type meet a condition.</summary>
    public Task UntilAsync<T>(string condition, Func<List<T>, bool> isTrue) =>
        Until.NoProblemAsync(condition, TimeSpan.FromMinutes(3), async _ =>
        {
            await RunJobsAsync();
            var objects = await ListAsync<T>();
            return isTrue(objects) ? null : KubernetesJson.Serialize((object)objects);
        });

    private static AgentResult Succeed(AgentTask task) => task switch
    {
        BackupTask backup => new()
        {
            Backup = new()
            {
                Uri = $"file:///{backup.Backup}",
                StartedAt = DateTimeOffset.UtcNow,
                CompletedAt = DateTimeOffset.UtcNow,
                Revision = 42,
                Sha256 = "9c1e",
                Member = backup.Members.Endpoints[0].Name,
                SoftwareVersion = "1",
            },
        },
        VerifyTask => new() { Verification = new(DateTimeOffset.UtcNow, Seconds: 1, LogIndex: 1) },
        RetentionTask => new() { Retention = new(DeletedBackups: 0, DeletedSegments: 0, AbsentBackupIds: [], PendingBackupIds: ["next"]) },
        _ => new(),
    };

    private static KubernetesEntityAttribute TypeOf<T>() => typeof(T).GetCustomAttribute<KubernetesEntityAttribute>()!;

    private sealed record Page<T>(List<T> Items);
}
