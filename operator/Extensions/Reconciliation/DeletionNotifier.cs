// SPDX-License-Identifier: Apache-2.0

using System.Threading.Channels;
using k8s;
using k8s.Models;
using KubeOps.Abstractions.Reconciliation.Controller;
using KubeOps.KubernetesClient;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Raft.Operator.Extensions.Caching;

namespace Raft.Operator.Extensions.Reconciliation;

/// <summary>
/// Notifies the controller of every deleted entity. KubeOps misses deletions while its watch is interrupted and while this replica does not
/// hold the lease. The controller can therefore be notified twice, and its <c>DeletedAsync</c> must be idempotent.
/// </summary>
internal sealed class DeletionNotifier<T>(
    Informer<T> entities, IKubernetesClient client, IServiceScopeFactory scopes, TimeProvider time, ILogger<DeletionNotifier<T>> logger)
    : BackgroundService
    where T : IKubernetesObject<V1ObjectMeta>
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);

    private readonly Channel<T> _removed = Channel.CreateUnbounded<T>();

    public override Task StartAsync(CancellationToken cancellationToken)
    {
        entities.Cache.Removed += entity => _removed.Writer.TryWrite(entity);
        return base.StartAsync(cancellationToken);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        await foreach (var entity in _removed.Reader.ReadAllAsync(stoppingToken).ConfigureAwait(false))
        {
            try
            {
                // The cache can lag behind. If the entity has been recreated, the controller's state belongs to the new entity.
                if (await client.GetAsync<T>(entity.Name(), entity.Namespace(), stoppingToken).ConfigureAwait(false) is not null)
                    continue;
                using var scope = scopes.CreateScope();
                await scope.ServiceProvider.GetRequiredService<IEntityController<T>>().DeletedAsync(entity, stoppingToken)
                    .ConfigureAwait(false);
            }
            catch (Exception error) when (!stoppingToken.IsCancellationRequested)
            {
                logger.LogWarning(
                    "Failed to process the deletion of {Entity}; retrying in {Delay}: {Error}",
                    ObjectKey.Of(entity), RetryDelay, error.Message);
                _removed.Writer.TryWrite(entity);
                await Task.Delay(RetryDelay, time, stoppingToken).ConfigureAwait(false);
            }
        }
    }
}
