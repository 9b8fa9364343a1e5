// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using KubeOps.Abstractions.Builder;
using KubeOps.Abstractions.Entities;
using KubeOps.Operator.Queue;
using KubeOps.Operator.Reconciliation;
using Microsoft.Extensions.Logging;

namespace KubeOps.Operator.Watching;

/// <summary>Watches the entities of one type and enqueues those that have changed.</summary>
/// <remarks>Like KubeOps, it misses deletions that occur while the watch is interrupted.</remarks>
internal sealed class EntityWatcher<TEntity>(
    KubernetesClient.KubernetesClient client,
    IEntityLabelSelector<TEntity> selector,
    WorkQueue<EntityKey> queue,
    Reconciler<TEntity> reconciler,
    OperatorSettings settings,
    TimeProvider time,
    ILogger<EntityWatcher<TEntity>> logger)
    where TEntity : IKubernetesObject<V1ObjectMeta>
{
    /// <summary>
    /// Client-side watch timeout. The server closes each watch after 290 seconds, so a watch that lasts longer indicates a dead connection.
    /// </summary>
    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(350);

    private readonly Backoff _backoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(30), Random.Shared.NextDouble);
    private readonly Dictionary<string, string?> _enqueuedVersions = new(StringComparer.Ordinal);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        _enqueuedVersions.Clear();
        var failures = 0;
        string? version = null;
        while (!cancellationToken.IsCancellationRequested)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            timeout.CancelAfter(WatchTimeout);
            try
            {
                var labels = await selector.GetLabelSelectorAsync(cancellationToken).ConfigureAwait(false);
                if (version is null)
                {
                    // List first, because some API servers cannot serve a watch that starts with the existing entities.
                    (var entities, version) = await client.ListWithVersionAsync<TEntity>(settings.Namespace, labels, null, timeout.Token)
                        .ConfigureAwait(false);
                    entities.ForEach(entity => OnChanged(WatchEventType.Added, entity));
                }

                var changes = client.WatchAsync<TEntity>(
                    settings.Namespace, version, labels, allowWatchBookmarks: true, cancellationToken: timeout.Token);
                await foreach (var (type, entity) in changes.ConfigureAwait(false))
                {
                    version = entity.Metadata.ResourceVersion;
                    failures = 0;
                    if (type != WatchEventType.Bookmark)
                        OnChanged(type, entity);
                }
            }
            catch (HttpOperationException error) when (error.Response?.StatusCode == HttpStatusCode.Gone)
            {
                version = null;
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                var delay = _backoff.GetDelay(failures++);
                logger.LogWarning("Failed to watch {Type}; retrying in {Delay}: {Error}", typeof(TEntity).Name, delay, error.Message);
                await Task.Delay(delay, time, cancellationToken).ConfigureAwait(false);
                version = null;
            }
        }
    }

    private void OnChanged(WatchEventType type, TEntity entity)
    {
        var uid = entity.Metadata.Uid;
        if (type == WatchEventType.Deleted)
        {
            _enqueuedVersions.Remove(uid);
            reconciler.MarkDeleted(entity);
        }
        else if (entity.Metadata.DeletionTimestamp is null)
        {
            var version = settings.ReconcileStrategy == ReconcileStrategy.ByGeneration
                ? entity.Metadata.Generation?.ToString(System.Globalization.CultureInfo.InvariantCulture)
                : entity.Metadata.ResourceVersion;
            if (_enqueuedVersions.TryGetValue(uid, out var enqueued) && enqueued == version)
                return;
            _enqueuedVersions[uid] = version;
        }

        queue.Enqueue(EntityKey.Of(entity));
    }
}
