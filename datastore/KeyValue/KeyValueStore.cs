// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Auth;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Sessions;
using Raft.KeyValue.Standby;
using Raft.KeyValue.Tenants;
using Raft.KeyValue.Writing;
using Raft.Protocol.V1;

namespace Raft.KeyValue;

/// <summary>
/// A multi-version key-value store with etcd's data model: a deterministic state machine on top of an ordered store. Members that
/// apply the same commands in the same order have the same data. Not thread-safe; <c>datastore/Serving</c> adds concurrent reads and
/// watches.
/// </summary>
/// <example>
/// <c>tests/Unit/Datastore/KeyValue/ExampleTests.cs</c> compiles and runs this example.
/// <code>
/// var store = new KeyValueStore(new InMemoryOrderedStore());
///
/// var transaction = store.Begin();
/// transaction.Apply(new Command { Put = new PutRequest { Key = key, Value = value } });
/// transaction.Apply(new Command { DeleteRange = new DeleteRangeRequest { Key = key } });
/// store.Commit(transaction); // one atomic write, two revisions
///
/// using var view = store.OpenView();
/// var current = view.Range(new RangeRequest { Key = key }).Response!;
/// var historical = view.Range(new RangeRequest { Key = key, Revision = 2 }).Response!;
/// </code>
/// </example>
public sealed class KeyValueStore
{
    private readonly IOrderedStore _ordered;
    private readonly IVersionCache? _cache;
    private readonly SessionLimits _sessionLimits;
    private readonly Overlay _overlay = new();
    private WriteMoment _latest;

    /// <summary>Opens the store. An empty store is at revision 1.</summary>
    /// <param name="ordered">The ordered store that holds the data. The caller is responsible for disposing of it.</param>
    /// <exception cref="InvalidDataException">The data format is not supported.</exception>
    public KeyValueStore(IOrderedStore ordered)
        : this(ordered, SessionLimits.Default)
    {
    }

    internal KeyValueStore(IOrderedStore ordered, SessionLimits sessionLimits, IVersionCache? cache = null, StoreSizes? sizes = null)
    {
        (_ordered, _sessionLimits, _cache, Sizes) = (ordered, sessionLimits, cache, sizes ?? StoreSizes.Default);
        State = StoreState.Read(ordered);
        (Auth, Quotas, Standby) = (AuthState.Load(Reader, State.Auth), QuotaSet.Load(Reader), StandbyTable.Load(Reader));
        _latest = RevisionTimes.ReadBack(Reader, Revision).FirstOrDefault();
    }

    public long Revision => State.Revision;

    /// <summary>The oldest revision that can be read, or -1 before the first compaction (as in etcd).</summary>
    public long CompactedRevision => State.CompactedRevision;

    /// <summary>
    /// Whether compacted versions still occupy disk space. Call <see cref="StoreTransaction.CompactStep"/> until this is false.
    /// </summary>
    public bool HasCompactionWork => State.HasCompactionWork;

    /// <summary>
    /// The progress of the compaction steps: the compaction to this revision is complete. It lags behind
    /// <see cref="CompactedRevision"/> while <see cref="HasCompactionWork"/> is true.
    /// </summary>
    public long CompactionProgress => HasCompactionWork ? State.NextCompaction.Main - 1 : CompactedRevision;

    /// <summary>The current users and roles.</summary>
    public AuthState Auth { get; private set; }

    public QuotaSet Quotas { get; private set; }

    /// <summary>The state of a standby or of a frozen source. Do not modify it.</summary>
    public StandbyState Standby { get; private set; }

    internal StoreState State { get; private set; }

    internal StoreSizes Sizes { get; }

    private CommittedReader Reader => new(_ordered, _cache, State.Revision) { Sizes = Sizes };

    /// <summary>Starts a transaction. Only one transaction can be open at a time, so any uncommitted transaction is discarded.</summary>
    public StoreTransaction Begin() => new(_overlay, Reader, State, Auth, Quotas, _sessionLimits, _latest, Standby);

    /// <summary>Writes all of the transaction's changes atomically. The transaction does not accept commands afterwards.</summary>
    /// <returns>Whether there were any changes.</returns>
    public bool Commit(StoreTransaction transaction)
    {
        var batch = transaction.Complete(State, out var state);
        if (batch is null)
            return false;

        // Update the cache first, so that a concurrent reader that already sees the new data cannot find a stale version in the cache.
        if (transaction.HasMovedVersions)
            _cache?.Reset(state.Revision);
        else
            _cache?.Update(batch, state.Revision);
        _ordered.Write(batch);
        (State, Auth, Quotas, _latest) = (state, transaction.Auth, transaction.Quotas, transaction.LatestMoment);
        Standby = transaction.Standby;
        _overlay.Begin(Reader); // releases the batch, which can be large
        return true;
    }

    /// <summary>Opens a view of the committed data.</summary>
    public StoreView OpenView() => new(new CommittedState(_ordered.OpenView(), _cache, Auth, Sizes));

    /// <summary>Reloads the state after a snapshot has replaced the contents of the ordered store.</summary>
    public void Reload()
    {
        State = StoreState.Read(_ordered);
        _cache?.Reset(State.Revision);
        (Auth, Quotas, Standby) = (AuthState.Load(Reader, State.Auth), QuotaSet.Load(Reader), StandbyTable.Load(Reader));
        _latest = RevisionTimes.ReadBack(Reader, Revision).FirstOrDefault();
    }
}
