// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Abstractions.Reconciliation;
using KubeOps.Abstractions.Reconciliation.Controller;
using KubeOps.Abstractions.Reconciliation.Finalizer;
using KubeOps.KubernetesClient;
using KubeOps.Operator.Queue;
using KubeOps.Operator.Reconciliation;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Raft.Operator.KubeOps.Tests.Reconciliation;

public sealed class ReconcilerTests : IDisposable
{
    private static readonly EntityKey Key = new("space", "a");

    private readonly OneObjectClient _client = new();
    private readonly ScriptedController _controller = new();

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Retries_failures_indefinitely_with_exponential_backoff()
    {
        Exists();
        _controller.Next = entity => ReconciliationResult<V1ConfigMap>.Failure(entity, "failed");
        var reconciler = NewReconciler();
        var delays = new List<double>();
        for (var attempt = 0; attempt < 12; attempt++)
            delays.Add((await reconciler.ReconcileAsync(Key, Stop))!.Value.TotalSeconds);
        Assert.Equal([1, 2, 4, 8, 16, 32, 60, 60, 60, 60, 60, 60], delays);
    }

    [Fact]
    public async Task Exceptions_count_as_failures_and_a_success_resets_the_backoff()
    {
        Exists();
        var reconciler = NewReconciler();
        _controller.Next = _ => throw new InvalidOperationException("bug");
        await reconciler.ReconcileAsync(Key, Stop);
        Assert.Equal(2, (await reconciler.ReconcileAsync(Key, Stop))!.Value.TotalSeconds);
        _controller.Next = entity => ReconciliationResult<V1ConfigMap>.Success(entity);
        Assert.Null(await reconciler.ReconcileAsync(Key, Stop));
        _controller.Next = _ => throw new InvalidOperationException("bug");
        Assert.Equal(1, (await reconciler.ReconcileAsync(Key, Stop))!.Value.TotalSeconds);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Uses_the_delay_that_the_controller_returns(bool success)
    {
        Exists();
        var delay = TimeSpan.FromSeconds(17);
        _controller.Next = entity => success
            ? ReconciliationResult<V1ConfigMap>.Success(entity, delay)
            : ReconciliationResult<V1ConfigMap>.Failure(entity, "later", requeueAfter: delay);
        Assert.Equal(delay, await NewReconciler().ReconcileAsync(Key, Stop));
    }

    [Fact]
    public async Task Notifies_the_controller_of_a_deletion_only_once()
    {
        var reconciler = NewReconciler();
        reconciler.MarkDeleted(Object());
        Assert.Null(await reconciler.ReconcileAsync(Key, Stop));
        Assert.Null(await reconciler.ReconcileAsync(Key, Stop));
        Assert.Equal(1, _controller.Deleted);
    }

    [Fact]
    public async Task Runs_and_removes_its_own_finalizer_even_if_another_one_precedes_it()
    {
        var entity = Object();
        entity.Metadata.Finalizers = ["other/finalizer", "own/finalizer"];
        entity.Metadata.DeletionTimestamp = DateTime.UnixEpoch;
        Exists(entity);
        await NewReconciler().ReconcileAsync(Key, Stop);
        Assert.Equal(["other/finalizer"], _client.Updates.Single().Metadata.Finalizers);
        Assert.Equal(0, _controller.Reconciled);
    }

    [Fact]
    public async Task Attaches_finalizers_before_the_first_reconciliation_and_keeps_existing_finalizers()
    {
        var entity = Object();
        entity.Metadata.Finalizers = ["other/finalizer"];
        Exists(entity);
        _controller.Next = entity => ReconciliationResult<V1ConfigMap>.Success(entity);
        await NewReconciler().ReconcileAsync(Key, Stop);
        Assert.Equal(["other/finalizer", "own/finalizer"], _client.Updates.Single().Metadata.Finalizers);
        Assert.Equal(1, _controller.Reconciled);
    }

    private Reconciler<V1ConfigMap> NewReconciler()
    {
        var services = new ServiceCollection()
            .AddSingleton<IEntityController<V1ConfigMap>>(_controller).AddSingleton<DoneFinalizer>().BuildServiceProvider();
        var settings = new OperatorSettingsBuilder { Name = "test" }.Build();
        return new Reconciler<V1ConfigMap>(
            services.GetRequiredService<IServiceScopeFactory>(),
            _client,
            new Finalizers<V1ConfigMap>(_client, settings, [new FinalizerRegistration<V1ConfigMap>("own/finalizer", typeof(DoneFinalizer))]),
            new Backoff(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(60), () => 1),
            NullLogger<Reconciler<V1ConfigMap>>.Instance);
    }

    private void Exists(V1ConfigMap? entity = null)
    {
        entity ??= Object();
        _client.Entity = entity;
    }

    private static V1ConfigMap Object() => new()
    {
        Metadata = new V1ObjectMeta
        {
            Name = "a",
            NamespaceProperty = "space",
            Uid = "1",
            ResourceVersion = "1",
            Finalizers = ["own/finalizer"],
        },
    };

    private sealed class ScriptedController : IEntityController<V1ConfigMap>
    {
        public Func<V1ConfigMap, ReconciliationResult<V1ConfigMap>> Next { get; set; } = entity => ReconciliationResult<V1ConfigMap>.Success(entity);

        public int Reconciled { get; private set; }

        public int Deleted { get; private set; }

        public Task<ReconciliationResult<V1ConfigMap>> ReconcileAsync(V1ConfigMap entity, CancellationToken cancellationToken)
        {
            Reconciled++;
            return Task.FromResult(Next(entity));
        }

        public Task<ReconciliationResult<V1ConfigMap>> DeletedAsync(V1ConfigMap entity, CancellationToken cancellationToken)
        {
            Deleted++;
            return Task.FromResult(ReconciliationResult<V1ConfigMap>.Success(entity));
        }
    }

    private sealed class DoneFinalizer : IEntityFinalizer<V1ConfigMap>
    {
        public Task<ReconciliationResult<V1ConfigMap>> FinalizeAsync(V1ConfigMap entity, CancellationToken cancellationToken) =>
            Task.FromResult(ReconciliationResult<V1ConfigMap>.Success(entity));
    }

    /// <summary>A fake client that serves a single object and records updates.</summary>
    private sealed class OneObjectClient : IKubernetesClient
    {
        public V1ConfigMap? Entity { get; set; }

        public ConcurrentQueue<V1ConfigMap> Updates { get; } = new();

        public IKubernetes ApiClient => throw new NotSupportedException();

        public Task<TEntity?> GetAsync<TEntity>(string name, string? @namespace = null, CancellationToken cancellationToken = default)
            where TEntity : IKubernetesObject<V1ObjectMeta> => Task.FromResult((TEntity?)(object?)Entity);

        public Task<TEntity> PatchAsync<TEntity>(
            V1Patch patch, string name, string? @namespace = null, string? fieldManager = null, bool? force = null, string? dryRun = null,
            CancellationToken cancellationToken = default)
            where TEntity : IKubernetesObject<V1ObjectMeta> => throw new NotSupportedException();

        public Task<IList<TEntity>> ListAsync<TEntity>(
            string? @namespace = null, string? labelSelector = null, string? fieldSelector = null, CancellationToken cancellationToken = default)
            where TEntity : IKubernetesObject<V1ObjectMeta> => throw new NotSupportedException();

        public Task<TEntity> CreateAsync<TEntity>(TEntity entity, CancellationToken cancellationToken = default)
            where TEntity : IKubernetesObject<V1ObjectMeta> => throw new NotSupportedException();

        public Task<TEntity> UpdateAsync<TEntity>(TEntity entity, CancellationToken cancellationToken = default)
            where TEntity : IKubernetesObject<V1ObjectMeta>
        {
            Updates.Enqueue((V1ConfigMap)(object)entity);
            return Task.FromResult(entity);
        }

        public Task<TEntity> UpdateStatusAsync<TEntity>(TEntity entity, CancellationToken cancellationToken = default)
            where TEntity : IKubernetesObject<V1ObjectMeta> => throw new NotSupportedException();

        public Task<TEntity> SaveAsync<TEntity>(TEntity entity, CancellationToken cancellationToken = default)
            where TEntity : IKubernetesObject<V1ObjectMeta> => throw new NotSupportedException();

        public Task DeleteAsync<TEntity>(string name, string? @namespace = null, CancellationToken cancellationToken = default)
            where TEntity : IKubernetesObject<V1ObjectMeta> => throw new NotSupportedException();

        public IAsyncEnumerable<(WatchEventType Type, TEntity Entity)> WatchAsync<TEntity>(
            string? @namespace = null, string? resourceVersion = null, string? labelSelector = null, string? fieldSelector = null,
            bool? allowWatchBookmarks = null, CancellationToken cancellationToken = default)
            where TEntity : IKubernetesObject<V1ObjectMeta> => throw new NotSupportedException();

        public void Dispose()
        {
        }
    }
}
