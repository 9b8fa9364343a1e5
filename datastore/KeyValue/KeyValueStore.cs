// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Raft.KeyValue.Auth;
using Raft.KeyValue.Compacting;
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
    private readonly IStoreCache? _cache;
    private readonly SessionLimits _sessionLimits;
    private readonly Overlay _overlay = new();
    private WriteMoment _latest;

    /// <summary>Receives the result of the latest marking. Null once that has been swept, or if the contents have been replaced.</summary>
    private StrongBox<Garbage?>? _marked;

    /// <summary>Opens the store. An empty store is at revision 1.</summary>
    /// <param name="ordered">The ordered store that holds the data. The caller is responsible for disposing of it.</param>
    /// <exception cref="InvalidDataException">The data format is not supported.</exception>
    public KeyValueStore(IOrderedStore ordered)
        : this(ordered, SessionLimits.Default)
    {
    }

    internal KeyValueStore(IOrderedStore ordered, SessionLimits sessionLimits, IStoreCache? cache = null, StoreSizes? sizes = null)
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
    /// Whether compacted versions still occupy disk space. Call <see cref="CompactStep"/> until this is false.
    /// </summary>
    public bool HasCompactionWork => State.HasCompactionWork;

    /// <summary>
    /// The progress of the compaction steps: the compaction to this revision is complete. It lags behind
    /// <see cref="CompactedRevision"/> while <see cref="HasCompactionWork"/> is true.
    /// </summary>
    public long CompactionProgress => HasCompactionWork ? State.NextCompaction.Main - 1 : CompactedRevision;

    /// <summary>Whether the next step of a compaction would have to find garbage first, which is slow.</summary>
    public bool NeedsMarking => HasCompactionWork && _marked?.Value is null;

    /// <summary>Whether long runs of keys are deleted as ranges. This depends on the cluster version, and no response on it.</summary>
    public bool WritesRanges
    {
        get => _overlay.WritesRanges;
        set => _overlay.WritesRanges = value;
    }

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
        batch.Prepend(_overlay.Ranges);
        _ordered.Write(batch);
        (State, Auth, Quotas, _latest) = (state, transaction.Auth, transaction.Quotas, transaction.LatestMoment);
        Standby = transaction.Standby;
        _overlay.Begin(Reader); // releases the batch, which can be large
        return true;
    }

    /// <summary>Returns the work that finds garbage for the following steps of a compaction.</summary>
    /// <returns>
    /// Work for any thread. Commands can be applied in the meantime, but no steps. Its argument is called for each change, and can pause
    /// the work, or throw to cancel it.
    /// </returns>
    public Action<Action> BeginMarking()
    {
        var (marked, writesRanges) = (_marked = new(), WritesRanges);
        return onChange =>
        {
            using var view = _ordered.OpenView();
            var state = StoreState.Read(view);
            var reader = new CommittedReader(view, cache: null, state.Revision) { Sizes = Sizes };
            marked.Value = Marker.Mark(reader, state, writesRanges, onChange);
        };
    }

    /// <summary>
    /// Deletes compacted records from disk, in a transaction of its own. This step is not replicated: members perform it independently, and
    /// its progress does not affect responses.
    /// </summary>
    /// <param name="recordsMax">The number of records at which the step ends. A range can exceed it.</param>
    public void CompactStep(int recordsMax) => Commit(PrepareCompactStep(records => records >= recordsMax, out _));

    /// <summary>Opens a view of the committed data.</summary>
    public StoreView OpenView() => new(new CommittedState(_ordered.OpenView(), _cache, Auth, Sizes));

    /// <summary>Reloads the state after a snapshot has replaced the contents of the ordered store.</summary>
    public void Reload()
    {
        (State, _marked) = (StoreState.Read(_ordered), null);
        _cache?.Reset(State.Revision);
        (Auth, Quotas, Standby) = (AuthState.Load(Reader, State.Auth), QuotaSet.Load(Reader), StandbyTable.Load(Reader));
        _latest = RevisionTimes.ReadBack(Reader, Revision).FirstOrDefault();
    }

    /// <summary>Returns the transaction of a <see cref="CompactStep"/>. The caller must commit it.</summary>
    internal StoreTransaction PrepareCompactStep(Func<long, bool> shouldStop, out CompactionStep step)
    {
        if (NeedsMarking)
            BeginMarking()(static () => { });

        var transaction = Begin();
        step = default;
        if (_marked?.Value is { } garbage)
        {
            var sweep = new Sweep(garbage, _overlay, State, shouldStop);
            _marked = transaction.RunSweep(sweep) ? null : _marked;
            step = new(sweep.Records, transaction.ObsoleteBytes);
        }

        return transaction;
    }
}
