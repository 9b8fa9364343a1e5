// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Compacting;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Sessions;
using Raft.KeyValue.Tenants;
using Raft.Protocol.V1;
using Raft.Serving.Caching;

namespace Raft.Serving;

/// <summary>
/// A key-value store with one writer and any number of concurrent readers. Readers never wait for the writer. This class wraps a
/// <see cref="KeyValueStore"/>, which is not thread-safe.
/// </summary>
/// <remarks>
/// These members are reserved for the writer and must not be used concurrently: <see cref="Begin"/>, <see cref="Commit"/>,
/// <see cref="Reload"/>, <see cref="Revision"/>, <see cref="WritesRanges"/>, and those for compaction. Everything else is thread-safe.
/// </remarks>
public sealed class ConcurrentStore : IDisposable
{
    private const long DefaultCacheBytes = 1024 * 1024;

    private readonly IOrderedStore _ordered;
    private readonly StoreCache _cache;
    private readonly KeyValueStore _store;
    private volatile RangeCountCache _counts = new();
    private volatile KeySummaries _summaries;
    private volatile LiveSize _live;
    private AuthState _auth;
    private TaskCompletionSource _authChange = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private QuotaSet _quotas;
    private TaskCompletionSource _quotaChange = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile StandbyState _standby;
    private long _writtenBytes;
    private long _changes;

    /// <summary>
    /// The commit count, used to detect stale views. A view opened before the last commit must not be shared with new readers.
    /// </summary>
    private long _commits;

    /// <summary>The view that readers share until the next commit. Null until the first read after a commit.</summary>
    private SharedView? _view;

    private volatile bool _isDisposed;

    /// <summary>Opens the store. An empty store is at revision 1.</summary>
    /// <param name="ordered">The ordered store that holds the data. The caller is responsible for disposing of it.</param>
    /// <param name="cacheBytes">The approximate size of the cache of current versions, in bytes.</param>
    /// <exception cref="InvalidDataException">The data format is not supported.</exception>
    public ConcurrentStore(IOrderedStore ordered, long cacheBytes = DefaultCacheBytes, StoreSizes? sizes = null)
    {
        _ordered = ordered;
        sizes ??= StoreSizes.Default;
        var history = new RecentHistory(sizes.RecentHistoryBytes, StoreState.Read(ordered).Revision);
        _cache = new StoreCache(new VersionCache(cacheBytes), history);
        _store = new KeyValueStore(ordered, SessionLimits.Default, _cache, sizes);
        (_auth, _quotas, _standby) = (_store.Auth, _store.Quotas, _store.Standby);
        _summaries = new KeySummaries(Revision, Sizes, OpenView, RetireView);
        _live = new LiveSize(OpenView);
    }

    /// <summary>Raised once <see cref="Auth"/> includes the cause of the change. The writer waits for the handlers.</summary>
    public event Action<TokenChange>? TokensChanged;

    public StoreSizes Sizes => _store.Sizes;

    /// <summary>The current revision. Intended for the writer; readers use the revision of their view.</summary>
    public long Revision => _store.Revision;

    /// <summary>The oldest revision that can be read, or -1 before the first compaction. Intended for the writer.</summary>
    public long CompactedRevision => _store.CompactedRevision;

    /// <inheritdoc cref="KeyValueStore.HasCompactionWork"/>
    public bool HasCompactionWork => _store.HasCompactionWork;

    /// <inheritdoc cref="KeyValueStore.CompactionProgress"/>
    public long CompactionProgress => _store.CompactionProgress;

    /// <inheritdoc cref="KeyValueStore.NeedsMarking"/>
    public bool NeedsMarking => _store.NeedsMarking;

    /// <inheritdoc cref="KeyValueStore.WritesRanges"/>
    public bool WritesRanges
    {
        get => _store.WritesRanges;
        set => _store.WritesRanges = value;
    }

    /// <summary>The number of changes that commits have added to the history since startup.</summary>
    public long Changes => Volatile.Read(ref _changes);

    /// <summary>The current users and roles.</summary>
    public AuthState Auth => Volatile.Read(ref _auth);

    /// <summary>The current limits of the quotas.</summary>
    public QuotaSet Quotas => Volatile.Read(ref _quotas);

    /// <inheritdoc cref="KeyValueStore.Standby"/>
    public StandbyState Standby => _standby;

    /// <summary>Completes when <see cref="Quotas"/> changes next.</summary>
    public Task NextQuotaChange => Volatile.Read(ref _quotaChange).Task;

    /// <summary>Completes when <see cref="Auth"/> changes next.</summary>
    public Task NextAuthChange => Volatile.Read(ref _authChange).Task;

    /// <summary>The tokens of authenticated users.</summary>
    public TokenTable Tokens { get; } = new();

    /// <summary>The counts of executed operations, for metrics.</summary>
    public OperationCounters Operations { get; } = new();

    /// <summary>The number and size of the keys in each range. <see cref="Reload"/> replaces the object.</summary>
    public KeySummaries Summaries => _summaries;

    /// <summary>The size in use. <see cref="Reload"/> replaces the object.</summary>
    public LiveSize Live => _live;

    /// <summary>The disk space that commits have taken since startup, whether or not it has been reclaimed.</summary>
    public long WrittenBytes => Volatile.Read(ref _writtenBytes);

    /// <summary>Returns the caller that a token identifies, or null. See <see cref="TokenTable.FindUser"/>.</summary>
    public AuthIdentity? FindIdentity(string token, TimeSpan ttl)
    {
        // Read the users before the token. If the password changes in between, the request is rejected because its stamp is stale.
        var auth = Auth;
        return Tokens.FindUser(token, ttl) is not { } user ? null
            : auth.FindPasswordStamp(user) is { } stamp ? new() { User = user, AuthRevision = auth.Revision, PasswordStamp = stamp }
            : new() { User = user, AuthRevision = auth.Revision };
    }

    /// <inheritdoc cref="KeyValueStore.Begin"/>
    public StoreTransaction Begin() => _store.Begin();

    /// <summary>Writes all of the transaction's changes atomically. The changes are visible to all views opened afterwards.</summary>
    public void Commit(StoreTransaction transaction)
    {
        // Tokens change first. Otherwise, a reader could find a revoked token together with the password that has revoked it.
        for (var i = 0; i < transaction.TokenChanges.Count; i++)
            Tokens.Apply(transaction.TokenChanges[i]);

        var (growth, keyGrowth, obsoleteBytes) = (transaction.LiveGrowth, transaction.KeyGrowth, transaction.ObsoleteBytes);
        lock (_live.Gate)
        {
            lock (_summaries.Gate)
            {
                _summaries.Announce(transaction.Events, transaction.Revision);
                if (_store.Commit(transaction))
                    PublishState();
            }

            _live.Add(growth, keyGrowth, obsoleteBytes);
            Volatile.Write(ref _writtenBytes, _writtenBytes + Math.Max(0, growth + obsoleteBytes));
        }

        Volatile.Write(ref _changes, _changes + transaction.Events.Count);
        Operations.Add(transaction.Operations);
        for (var i = 0; i < transaction.TokenChanges.Count; i++)
            TokensChanged?.Invoke(transaction.TokenChanges[i]);
    }

    /// <inheritdoc cref="KeyValueStore.BeginMarking"/>
    public Action<Action> BeginMarking() => _store.BeginMarking();

    /// <inheritdoc cref="KeyValueStore.CompactStep"/>
    public void CompactStep(int recordsMax) => CompactStep(records => records >= recordsMax);

    /// <summary>Runs a step of a compaction until a function of the number of its records returns true.</summary>
    public CompactionStep CompactStep(Func<long, bool> shouldStop)
    {
        Commit(_store.PrepareCompactStep(shouldStop, out var step));
        return step;
    }

    /// <summary>Opens a view of the committed data. Readers share a single view of the ordered store until the next commit.</summary>
    public StoreView OpenView()
    {
        // Read the commit count before opening the view. If a commit happens concurrently, the view keeps the old count, so later readers
        // do not reuse a view that may be stale.
        var commits = Volatile.Read(ref _commits);
        var current = Volatile.Read(ref _view);
        if (current is not null && current.Commits == commits && current.TryAcquire())
            return new StoreView(current);

        var opened = new SharedView(_ordered.OpenView(), _cache, Auth, Sizes, commits) { Counts = _counts };
        opened.Summary = _summaries.Find(opened.State.Revision);
        var view = new StoreView(opened);
        Share(opened, current);
        return view;
    }

    /// <summary>Reloads the state after a snapshot has replaced the contents of the ordered store.</summary>
    /// <remarks>
    /// Removes all tokens, because the commands covered by the snapshot may have revoked some of them, and this member never applies those
    /// commands.
    /// </remarks>
    public void Reload()
    {
        _store.Reload();
        _counts = new();
        _summaries = new KeySummaries(Revision, Sizes, OpenView, RetireView);
        PublishState();
        _live = new LiveSize(OpenView);
        Tokens.Clear();
        TokensChanged?.Invoke(new TokenChange.AllRevoked());
    }

    /// <summary>Releases the shared view. Open views remain usable.</summary>
    public void Dispose()
    {
        _isDisposed = true;
        Interlocked.Exchange(ref _view, null)?.Release();
    }

    /// <summary>Makes the new state visible to readers.</summary>
    private void PublishState()
    {
        if (Interlocked.Exchange(ref _auth, _store.Auth) != _store.Auth)
            Interlocked.Exchange(ref _authChange, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        RetireView();
        _standby = _store.Standby;
        if (Interlocked.Exchange(ref _quotas, _store.Quotas) != _store.Quotas)
            Interlocked.Exchange(ref _quotaChange, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
    }

    private void RetireView()
    {
        Interlocked.Increment(ref _commits);
        Interlocked.Exchange(ref _view, null)?.Release();
    }

    /// <summary>
    /// Shares a new view with other readers, unless another reader or a commit has replaced the shared view in the meantime.
    /// </summary>
    private void Share(SharedView opened, SharedView? current)
    {
        if (!opened.TryAcquire())
            return;
        if (Interlocked.CompareExchange(ref _view, opened, current) != current)
            opened.Release();
        else
            current?.Release();

        // A commit or Dispose may have run before the exchange. Release the view in that case, because a stale view retains deleted data.
        var isStale = _isDisposed || opened.Commits != Volatile.Read(ref _commits);
        if (isStale && Interlocked.CompareExchange(ref _view, null, opened) == opened)
            opened.Release();
    }
}
