// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using KubeOps.Abstractions.Reconciliation;
using Raft.Operator.Api;
using Raft.Operator.Extensions.Caching;
using Raft.Operator.Extensions.LeaderElection;
using Raft.Operator.Extensions.Reconciliation;
using Raft.Operator.Host.Options;

namespace Raft.Operator.Host.Controllers;

/// <summary>The work that is due for one cluster.</summary>
/// <param name="RunAsync">Returns false if something has failed.</param>
/// <param name="Inputs">If set, a trigger repeats the work early only if this value has changed.</param>
internal sealed record ClusterWork(Func<CancellationToken, Task<bool>> RunAsync, string? Inputs = null);

/// <summary>Applies the resources that refer to a cluster together: after each change, periodically, and sooner after a failure.</summary>
/// <remarks>Each service has its own caches, so that everything else works where its CRDs are not installed.</remarks>
/// <typeparam name="TState">Lives for as long as a cluster has work.</typeparam>
internal abstract class ClusterLoopService<TState>(IServiceProvider services, TimeSpan interval) : BackgroundService
    where TState : new()
{
    private readonly Informer<RaftCluster> _clusters = services.GetRequiredService<Informer<RaftCluster>>();
    private readonly Leadership _leadership = services.GetRequiredService<Leadership>();
    private readonly OperatorOptions _options = services.GetRequiredService<OperatorOptions>();
    private readonly TimeProvider _time = services.GetRequiredService<TimeProvider>();

    /// <summary>The informers that this service runs.</summary>
    protected abstract IInformer[] Informers { get; }

    /// <summary>Other informers whose changes are triggers.</summary>
    protected virtual IInformer[] Dependencies => [];

    protected static Informer<T> Watch<T>(IServiceProvider services, Func<T, string?> getCluster)
        where T : IKubernetesObject<V1ObjectMeta>
    {
        var scope = new ObjectScope(services.GetRequiredService<OperatorOptions>().Namespace);
        var source = new ObjectSource<T>(services.GetRequiredService<IKubernetes>(), scope);
        return ActivatorUtilities.CreateInstance<Informer<T>>(services, source, getCluster);
    }

    protected static List<T> ListLive<T>(Informer<T> informer, ObjectKey cluster)
        where T : IKubernetesObject<V1ObjectMeta> => [.. informer.Cache.List(cluster).Where(one => one.DeletionTimestamp() is null)];

    /// <summary>Returns null if only a change can cause work.</summary>
    protected abstract ClusterWork? FindWork(ObjectKey key, RaftCluster? cluster, TState state);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        var watching = Task.WhenAll(Informers.Select(informer => informer.RunAsync(stoppingToken)));

        // A user or a quota that is missing from an incomplete cache would be deleted.
        await Task.WhenAll(Informers.Append(_clusters).Select(informer => informer.Synchronized)).WaitAsync(stoppingToken);
        using var loops = new KeyedLoops<Loop>(ReconcileAsync, _options.Parallel, _time, stoppingToken);
        foreach (var informer in (IInformer[])[_clusters, .. Informers, .. Dependencies])
            informer.Changed += loops.Trigger;
        foreach (var cluster in Informers.Append(_clusters).SelectMany(informer => informer.Owners).Distinct())
            loops.Trigger(cluster);
        await watching;
    }

    /// <summary>Returns the delay until the next reconciliation, or null if only a change calls for one.</summary>
    private async Task<TimeSpan?> ReconcileAsync(ObjectKey key, Loop loop, CancellationToken stop)
    {
        await _leadership.WaitUntilHeldAsync().WaitAsync(stop);
        var cluster = _clusters.Cache.Find(key);
        if (FindWork(key, cluster, loop.State) is not { } work)
            return null;
        var remaining = loop.DueAt - _time.GetUtcNow();
        if (work.Inputs is not null && work.Inputs == loop.Inputs && remaining.Ticks > 0 && remaining <= loop.Delay)
            return remaining;

        var isComplete = false;
        using var deadline = new CancellationTokenSource(Watchdog.DurationMax, _time);
        using var combined = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        try
        {
            await _leadership.RunAsync(cluster ?? new(), ApplyAsync, combined.Token);
        }
        catch (Exception) when (deadline.IsCancellationRequested && !stop.IsCancellationRequested)
        {
            services.GetRequiredService<Recoveries>().Deadline(Informers[0].ObjectType, key);
        }

        loop.Failures = isComplete ? 0 : loop.Failures + 1;
        loop.Delay = isComplete ? interval : RetryBackoff.DelayAfter(loop.Failures);
        (loop.Inputs, loop.DueAt) = (work.Inputs, _time.GetUtcNow() + loop.Delay);
        return loop.Delay;

        async Task<ReconciliationResult<RaftCluster>> ApplyAsync(RaftCluster entity, CancellationToken leading)
        {
            isComplete = await work.RunAsync(leading);
            return ReconciliationResult<RaftCluster>.Success(entity);
        }
    }

    private sealed class Loop
    {
        public TState State { get; } = new();

        public string? Inputs { get; set; }

        public TimeSpan Delay { get; set; }

        public DateTimeOffset DueAt { get; set; }

        public int Failures { get; set; }
    }
}
