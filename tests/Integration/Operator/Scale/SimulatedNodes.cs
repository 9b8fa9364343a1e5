// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Threading.Channels;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Host.Tests.Kubernetes;
using Raft.Operator.Planning;

namespace Raft.Operator.Host.Tests.Scale;

/// <summary>Simulates the StatefulSet controller and the kubelets: creates and deletes pods, and reports which of them are ready.</summary>
internal sealed class SimulatedNodes : IAsyncDisposable
{
    private const int Workers = 8;

    /// <summary>
    /// The delay before the first pods of a StatefulSet start. Real pods need at least this long, so they never start during the
    /// reconciliation that creates the StatefulSet.
    /// </summary>
    private static readonly TimeSpan StartDelay = TimeSpan.FromSeconds(3);

    private readonly ConcurrentDictionary<ObjectKey, Task> _startDelays = new();
    private readonly CancellationTokenSource _stop = new();
    private readonly IKubernetes _kubernetes;
    private readonly Informer<V1StatefulSet> _statefulSets;
    private readonly Informer<V1Pod> _pods;
    private readonly Informer<RaftCluster> _clusters;
    private readonly ConcurrentDictionary<ObjectKey, RaftCluster> _latest = new();

    /// <summary>The UID and readiness of each cluster's pods. They are tracked here because the caches can be stale.</summary>
    private readonly ConcurrentDictionary<ObjectKey, Dictionary<string, (string Uid, bool Ready)>> _created = new();

    /// <summary>Pods that have stopped, but whose final deletion the API server has not confirmed yet.</summary>
    private readonly ConcurrentDictionary<ObjectKey, bool> _stopped = new();

    /// <summary>One queue per worker. A cluster always maps to the same queue, so its changes are processed in order.</summary>
    private readonly Channel<ObjectKey>[] _queues = [.. Enumerable.Range(0, Workers).Select(_ => Channel.CreateUnbounded<ObjectKey>())];
    private Task _running = Task.CompletedTask;

    private SimulatedNodes(ApiServer server, string @namespace)
    {
        _kubernetes = server.NewAdminClient();
        Members = new SimulatedMembers(_kubernetes);
        _statefulSets = NewInformer<V1StatefulSet>(@namespace);
        _pods = NewInformer<V1Pod>(@namespace, trim: pod => (pod.Spec, pod.Status) = (null, null));
        _clusters = NewInformer<RaftCluster>(@namespace);
    }

    public SimulatedMembers Members { get; }

    /// <summary>The latest version of each RaftCluster that the watch has delivered.</summary>
    public IEnumerable<RaftCluster> Clusters => _latest.Values;

    public static async Task<SimulatedNodes> StartAsync(ApiServer server, string @namespace)
    {
        var nodes = new SimulatedNodes(server, @namespace);
        await nodes.Members.StartAsync();
        nodes._statefulSets.Changed += nodes.Enqueue;
        nodes._clusters.Changed += key => nodes._latest[key] = nodes._clusters.Cache.Get(key, key.Name)!;
        nodes._pods.Changed += nodes.Enqueue;
        nodes._running = Task.WhenAll(
            nodes._queues.Select(queue => nodes.ProcessAsync(queue.Reader))
                .Append(nodes._statefulSets.RunAsync(nodes._stop.Token)).Append(nodes._pods.RunAsync(nodes._stop.Token))
                .Append(nodes._clusters.RunAsync(nodes._stop.Token)));
        return nodes;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Members.DisposeAsync();
        _kubernetes.Dispose();
        _stop.Dispose();
    }

    private Informer<T> NewInformer<T>(string @namespace, Action<T>? trim = null)
        where T : IKubernetesObject<V1ObjectMeta> => new(
            new ObjectSource<T>(_kubernetes, new ObjectScope(@namespace)) { Trim = trim },
            target => target.GetLabel(Labels.Cluster) ?? target.Metadata.Name,
            TimeProvider.System,
            new CacheMetrics(new()),
            NullLogger<Informer<T>>.Instance);

    private void Enqueue(ObjectKey cluster) => _queues[(uint)cluster.GetHashCode() % Workers].Writer.TryWrite(cluster);

    private async Task ProcessAsync(ChannelReader<ObjectKey> queue)
    {
        await foreach (var cluster in queue.ReadAllAsync(_stop.Token))
        {
            try
            {
                await SynchronizeAsync(cluster);
            }
            catch (Exception error) when (error is HttpOperationException or HttpRequestException or IOException or TaskCanceledException)
            {
                _ = Task.Delay(500).ContinueWith(_ => Enqueue(cluster), TaskScheduler.Default);
            }
        }
    }

    private async Task SynchronizeAsync(ObjectKey key)
    {
        if (_statefulSets.Cache.List(key).FirstOrDefault() is not { Metadata.DeletionTimestamp: null } statefulSet)
            return;
        if (!_startDelays.GetOrAdd(key, DelayStart).IsCompleted)
            return;
        var cluster = Members.GetOrAdd(key, () => Enqueue(key));
        var created = _created.GetOrAdd(key, _ => []);
        foreach (var pod in _pods.Cache.List(key))
        {
            if (pod.Metadata.DeletionTimestamp is null || !created.TryGetValue(pod.Metadata.Name, out var known) || known.Uid != pod.Metadata.Uid)
                continue;
            cluster.StopPod(pod.Metadata.Name);
            _stopped[ObjectKey.Of(pod)] = true;
            created.Remove(pod.Metadata.Name);
        }

        for (var ordinal = 0; ordinal < statefulSet.Spec.Replicas; ordinal++)
        {
            var name = $"{key.Name}-{ordinal}";
            if (_stopped.ContainsKey(key with { Name = name }))
            {
                await EnsureAsync(_kubernetes.CoreV1.DeleteNamespacedPodAsync(
                    name, key.Namespace, gracePeriodSeconds: 0, cancellationToken: _stop.Token));
                _stopped.TryRemove(key with { Name = name }, out _);
            }

            if (!created.TryGetValue(name, out var pod))
            {
                await CreatePodAsync(statefulSet, name, key.Namespace);
                created[name] = pod = ((await ReportAsync(name, key.Namespace, ready: false)).Uid(), false);
                cluster.StartPod(name);
            }

            var ready = cluster.IsReady(name);
            if (ready != pod.Ready)
            {
                await ReportAsync(name, key.Namespace, ready);
                created[name] = (pod.Uid, ready);
            }
        }
    }

    private Task DelayStart(ObjectKey cluster)
    {
        var delay = Task.Delay(StartDelay);
        _ = delay.ContinueWith(_ => Enqueue(cluster), TaskScheduler.Default);
        return delay;
    }

    private async Task CreatePodAsync(V1StatefulSet statefulSet, string name, string @namespace)
    {
        var template = KubernetesJson.Deserialize<V1PodTemplateSpec>(KubernetesJson.Serialize(statefulSet.Spec.Template));
        var claim = KubernetesJson.Deserialize<V1PersistentVolumeClaim>(KubernetesJson.Serialize(statefulSet.Spec.VolumeClaimTemplates[0]));
        var volume = claim.Metadata.Name;
        claim.Metadata.Name = $"{volume}-{name}";
        claim.Status = null;
        await EnsureAsync(_kubernetes.CoreV1.CreateNamespacedPersistentVolumeClaimAsync(claim, @namespace, cancellationToken: _stop.Token));

        template.Spec.NodeName = "node";
        template.Spec.Volumes ??= [];
        template.Spec.Volumes.Add(new V1Volume
        {
            Name = volume,
            PersistentVolumeClaim = new V1PersistentVolumeClaimVolumeSource { ClaimName = claim.Metadata.Name },
        });
        template.Metadata.Name = name;
        await EnsureAsync(_kubernetes.CoreV1.CreateNamespacedPodAsync(
            new V1Pod { Metadata = template.Metadata, Spec = template.Spec }, @namespace, cancellationToken: _stop.Token));
    }

    /// <summary>Awaits a create or delete request, ignoring the error if the object was already created or deleted.</summary>
    private static async Task EnsureAsync(Task request)
    {
        try
        {
            await request;
        }
        catch (HttpOperationException error) when (error.Response.StatusCode is HttpStatusCode.Conflict or HttpStatusCode.NotFound)
        {
        }
    }

    private Task<V1Pod> ReportAsync(string pod, string @namespace, bool ready)
    {
        var now = DateTime.UtcNow.ToString("yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture);
        var condition = $$"""{"type":"Ready","status":"{{ready}}","lastTransitionTime":"{{now}}"}""";
        var patch = $$$"""{"status":{"phase":"Running","podIP":"{{{SimulatedMembers.Address}}}","conditions":[{{{condition}}}]}}""";
        return _kubernetes.CoreV1.PatchNamespacedPodStatusAsync(
            new V1Patch(patch, V1Patch.PatchType.MergePatch), pod, @namespace, cancellationToken: _stop.Token);
    }
}
