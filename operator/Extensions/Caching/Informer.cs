// SPDX-License-Identifier: Apache-2.0

using System.Net;
using k8s;
using k8s.Autorest;
using k8s.Models;
using Microsoft.Extensions.Logging;
using Raft.Client;

namespace Raft.Operator.Extensions.Caching;

/// <summary>The non-generic operations of an informer.</summary>
internal interface IInformer
{
    Type ObjectType { get; }

    /// <inheritdoc cref="ObjectCache{T}.Owners"/>
    IEnumerable<ObjectKey> Owners { get; }

    /// <summary>Completes when the cache contains all existing objects.</summary>
    Task Synchronized { get; }

    /// <summary>The error of a watch that keeps failing, or null.</summary>
    string? Problem { get; }

    /// <summary>The start time of the last completed list request, as a <see cref="TimeProvider"/> timestamp.</summary>
    long ListedAt { get; }

    /// <summary>Raised for each owner whose objects have changed. Handlers block the watch, so they must return quickly.</summary>
    event Action<ObjectKey>? Changed;

    Task RunAsync(CancellationToken cancellationToken);

    /// <summary>Relists all objects, for example when the watch is lagging. Concurrent calls share one list request.</summary>
    Task RefreshAsync(CancellationToken cancellationToken);

    /// <inheritdoc cref="ObjectCache{T}.HasSeen"/>
    bool HasSeen(ObjectKey owner, string name, string version);

    /// <inheritdoc cref="ObjectCache{T}.HasSeenDeletion"/>
    bool HasSeenDeletion(ObjectKey owner, string name, string uid);
}

/// <summary>
/// Keeps a cache synchronized with the API server. It lists all objects and then watches for changes. An interrupted watch resumes from the
/// last resource version received. If the server no longer has this version (410 Gone), the informer lists the objects again.
/// </summary>
internal sealed class Informer<T>(
    ObjectSource<T> source, Func<T, string?> getOwner, TimeProvider time, CacheMetrics metrics, ILogger<Informer<T>> logger) : IInformer
    where T : IKubernetesObject<V1ObjectMeta>
{
    /// <summary>The number of consecutive failures, over about ten seconds, after which the problem is reported.</summary>
    private const int PersistentFailures = 7;

    private static readonly ExponentialBackoff Backoff = new(TimeSpan.FromMilliseconds(200), TimeSpan.FromSeconds(30));

    /// <summary>
    /// Client-side watch timeout. The server closes each watch after 290 seconds, so a watch that lasts longer indicates a dead connection.
    /// </summary>
    private static readonly TimeSpan WatchTimeout = TimeSpan.FromSeconds(350);

    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _synchronized = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenSource? _watch;
    private TaskCompletionSource? _refreshed;
    private long _listedAt;
    private volatile string? _problem;

    public event Action<ObjectKey>? Changed;

    /// <summary>Raised when the API server is reachable again after repeated failures.</summary>
    public event Action? Reconnected;

    public string? Problem => _problem;

    public long ListedAt => Volatile.Read(ref _listedAt);

    public ObjectCache<T> Cache { get; } = new(getOwner, time);

    public Type ObjectType => typeof(T);

    public IEnumerable<ObjectKey> Owners => Cache.Owners;

    public Task Synchronized => _synchronized.Task;

    public bool HasSeen(ObjectKey owner, string name, string version) => Cache.HasSeen(owner, name, version);

    public bool HasSeenDeletion(ObjectKey owner, string name, string uid) => Cache.HasSeenDeletion(owner, name, uid);

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var failures = 0;
        string? version = null;
        while (!cancellationToken.IsCancellationRequested)
        {
            using var watch = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            try
            {
                version = BeginWatch(watch) ? null : version;
                version ??= await ListAsync(cancellationToken).ConfigureAwait(false);
                if (failures > 1)
                    Reconnected?.Invoke();
                watch.CancelAfter(WatchTimeout);
                await foreach (var (type, target) in source.WatchAsync(version, watch.Token).ConfigureAwait(false))
                {
                    if (type != WatchEventType.Bookmark)
                        Report(Cache.Apply(type, target));
                    version = target.Metadata.ResourceVersion;
                    (failures, _problem) = (0, null); // an idle watch receives a bookmark every minute
                }
            }
            catch (OperationCanceledException) when (watch.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                // The watch timed out or was canceled by RefreshAsync. The next iteration restarts it.
            }
            catch (HttpOperationException error) when (error.Response?.StatusCode == HttpStatusCode.Gone)
            {
                version = null;
                metrics.WatchRestarted(typeof(T).Name, "gone");
            }
            catch (Exception error) when (!cancellationToken.IsCancellationRequested)
            {
                // Retry after any error. Without a running watch, the operator would appear healthy but miss all changes.
                var delay = Backoff.GetRandomDelay(failures++);
                _problem = failures >= PersistentFailures ? $"cannot watch {typeof(T).Name}: {error.Message}" : null;
                metrics.WatchRestarted(typeof(T).Name, "failure");
                logger.LogWarning("Failed to watch {Type}; retrying in {Delay}: {Error}", typeof(T).Name, delay, error.Message);
                await Task.Delay(delay, time, cancellationToken).ConfigureAwait(false);
                // Relist after repeated failures, in case they are caused by the resource version that the watch resumes from.
                if (failures > 1)
                    version = null;
            }
            finally
            {
                lock (_lock)
                    _watch = null;
            }
        }
    }

    public Task RefreshAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_refreshed is null)
            {
                _refreshed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
                _ = _watch?.CancelAsync();
            }

            return _refreshed.Task.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Registers the watch so that a refresh can cancel it. Returns whether a relist has been requested.</summary>
    private bool BeginWatch(CancellationTokenSource watch)
    {
        lock (_lock)
        {
            _watch = watch;
            return _refreshed is not null;
        }
    }

    private async Task<string> ListAsync(CancellationToken cancellationToken)
    {
        TaskCompletionSource? refreshed;
        lock (_lock)
            refreshed = _refreshed;
        var started = time.GetTimestamp();
        var (objects, version) = await source.ListAsync(cancellationToken).ConfigureAwait(false);
        var changed = Cache.Replace(objects);
        Volatile.Write(ref _listedAt, started);
        Report(changed);
        _synchronized.TrySetResult();
        lock (_lock)
        {
            // A refresh requested while this list request was in flight stays pending, because the result may predate that refresh.
            if (refreshed is not null)
                _refreshed = null;
        }

        refreshed?.TrySetResult();
        return version;
    }

    private void Report(IEnumerable<ObjectKey> owners)
    {
        foreach (var owner in owners)
            Changed?.Invoke(owner);
    }
}
