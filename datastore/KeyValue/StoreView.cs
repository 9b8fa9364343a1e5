// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Auth;
using Raft.KeyValue.History;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Maintenance;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Requests;
using Raft.KeyValue.Sessions;
using Raft.KeyValue.Standby;
using Raft.KeyValue.Tenants;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue;

/// <summary>
/// A point-in-time view of the committed data. Multiple threads can read from the same view. Dispose of the view promptly, because the
/// ordered store cannot reclaim disk space while an open view still references the data.
/// </summary>
public sealed class StoreView : IDisposable
{
    private readonly CommittedState _committed;
    private bool _isDisposed;

    /// <param name="committed">The state to read. The view releases it.</param>
    internal StoreView(CommittedState committed) => _committed = committed;

    public long Revision => State.Revision;

    /// <summary>The oldest revision that this view can read, or -1 before the first compaction.</summary>
    public long CompactedRevision => State.CompactedRevision;

    /// <inheritdoc cref="KeyValueStore.HasCompactionWork"/>
    public bool HasCompactionWork => State.HasCompactionWork;

    /// <summary>The replicated clock: the latest timestamp of any applied command.</summary>
    public long ClockUnixMs => State.Sessions.ClockUnixMs;

    /// <summary>The users and roles visible in this view.</summary>
    public AuthState Auth => _committed.Auth;

    /// <summary>Whether a CORRUPT alarm is active. The store then rejects all writes.</summary>
    public bool IsCorrupt => State.Alarms.HasFlag(ActiveAlarms.Corrupt);

    public bool HasNoSpaceAlarm => State.Alarms.HasFlag(ActiveAlarms.NoSpace);

    /// <summary>Whether <see cref="StoreTransaction.ConvertStep"/> has work to do.</summary>
    public bool IsConverting => Reader.TryGet(KeyLayout.Conversion.Span, out _);

    public DowngradeInfo Downgrade => DowngradeRecord.Read(Reader);

    /// <summary>The state of a standby or of a frozen source.</summary>
    public StandbyState Standby => StandbyTable.Load(Reader);

    internal CommittedReader Reader
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _committed.Reader;
        }
    }

    internal IOrderedReader Ordered
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _committed.Ordered;
        }
    }

    /// <inheritdoc cref="CommittedState.BulkReader"/>
    internal CommittedReader BulkReader => _committed.BulkReader;

    internal KeySummary? Summary => _committed.Summary;

    private StoreState State => _committed.State;

    /// <summary>Reads a range at the current or a historical revision. As in etcd, alarms do not prevent reads.</summary>
    /// <param name="identity">The caller, or null if anonymous. Anonymous callers are rejected while authentication is enabled.</param>
    public StoreResult<RangeResponse> Range(RangeRequest request, AuthIdentity? identity = null, IReadObserver? read = null)
    {
        if (Check(request, identity) is { } error)
            return error;
        if (request.RangeEnd.IsEmpty)
            return RangeQuery.Run(Reader, request, Revision, CompactedRevision, read);

        var metered = new MeteredReader(Reader, read);
        return RangeQuery.Run(metered, request, Revision, CompactedRevision, read, CreateCounter(metered));
    }

    /// <summary>Executes a read-only transaction (see <see cref="RequestShape.IsReadOnly"/>).</summary>
    /// <param name="identity">The caller, as in <see cref="Range"/>.</param>
    /// <exception cref="ArgumentException">The transaction contains writes, so it must be replicated.</exception>
    public StoreResult<TxnResponse> Txn(TxnRequest request, AuthIdentity? identity = null, IReadObserver? read = null)
    {
        if (!RequestShape.IsReadOnly(request))
            throw new ArgumentException("The transaction contains writes.", nameof(request));
        var metered = new MeteredReader(Reader, read);
        return RequestValidator.ValidateOperations(request, int.MaxValue) is { } invalid ? invalid
            : ChecksAccess(identity) && new RequestAccess(Auth, identity, Reader).Check(request) is { } denied ? denied
            : TransactionExecutor.ReadOnly(metered, State, read, CreateCounter(metered)).Run(request);
    }

    /// <summary>Returns the number and the size of the keys under a prefix, which the caller must be permitted to read.</summary>
    public StoreResult<UsageResponse> Usage(UsageRequest request, AuthIdentity? identity = null, IReadObserver? read = null)
    {
        var (first, end) = Prefixes.RangeOf(request.Prefix);
        if (Auth.CheckRead(identity, first, end) is { } denied)
            return denied;

        var response = new UsageQuery(new MeteredReader(Reader, read), Summary ?? KeySummary.Unscanned(Revision), request).Run();
        response.Header = new ResponseHeader { Revision = Revision };
        return response;
    }

    /// <summary>Returns one page of the changes to a range, which the caller must be permitted to read.</summary>
    public StoreResult<ListChangesResponse> ListChanges(
        ListChangesRequest request, AuthIdentity? identity = null, IReadObserver? read = null, long nowUnixMs = 0)
    {
        if (Check(new() { Key = request.Key, RangeEnd = request.RangeEnd }, identity) is { } error)
            return error;

        var response = new ChangeQuery(new MeteredReader(Reader, read), State, request, read, nowUnixMs).Run();
        response.Header = new ResponseHeader { Revision = Revision };
        return response;
    }

    /// <summary>Returns the revision for a time, or the time of a revision. Does not check permissions.</summary>
    /// <param name="nowUnixMs">The current time, if it is known.</param>
    public LocateResponse Locate(LocateRequest request, IReadObserver? read = null, long nowUnixMs = 0)
    {
        var response = request.HasTimeUnixMs ? RevisionTimes.Find(new MeteredReader(Reader, read), State, request.TimeUnixMs, nowUnixMs)
            : request.Revision < Math.Max(1, CompactedRevision) || request.Revision > Revision ? new()
            : new() { Revision = request.Revision, TimeUnixMs = RevisionTimes.Of(Reader, request.Revision).KnownEnd };
        response.Header = new ResponseHeader { Revision = Revision };
        return response;
    }

    /// <summary>Returns the revision for a compaction of the oldest history, and about how much that would free.</summary>
    /// <param name="bytesMax">The measurement ends at the first revision that reaches this size.</param>
    /// <param name="writtenByUnixMs">It also ends before the first revision that was written after this time.</param>
    public (long Revision, long Bytes) MeasureOldestHistory(long bytesMax, long writtenByUnixMs) =>
        Compacting.OldestHistory.Measure(Reader, State, bytesMax, writtenByUnixMs);

    /// <summary>Enumerates the quotas, sorted by prefix. The view must stay open during the enumeration.</summary>
    public IEnumerable<QuotaStatus> Quotas() => QuotaSet.ReadAll(Reader);

    /// <summary>Returns all users, roles and quotas. Do not modify the records.</summary>
    public AccessRecords ReadAccess() => new()
    {
        IsAuthEnabled = Auth.IsEnabled,
        AuthRevision = Auth.Revision,
        Users = { Auth.UserRecords.Values },
        Roles = { Auth.RoleRecords.Values.Select(static role => new RoleRecord { Name = role.Name, Permissions = { role.Permissions } }) },
        Quotas = { Quotas().Select(static status => status.Quota) },
    };

    public QuotaStatus? FindQuota(ByteString prefix) => QuotaSet.Read(Reader, prefix);

    /// <summary>Checks the permissions of the command's caller.</summary>
    public StoreError? CheckAccess(Command command) =>
        ChecksAccess(command.Identity) ? new RequestAccess(Auth, command.Identity, Reader).Check(command) : null;

    /// <summary>Measures a write, until it exceeds a limit. Check permissions first, because the result reveals sizes.</summary>
    public WriteCost Measure(Command command, WriteLimits limits) =>
        WriteFootprint.Measure(command, Reader, State, limits, IsConverting ? null : Summary);

    /// <summary>Returns the error for a write that exceeds the limits, or null.</summary>
    public StoreError? CheckFootprint(Command command, WriteLimits limits) => Measure(command, limits).Check(limits);

    /// <inheritdoc cref="WriteFootprint.IsExpensive"/>
    public bool IsExpensive(Command command) => WriteFootprint.IsExpensive(command, Reader, State, WriteLimits.Cheap);

    /// <summary>The time for applying a write, or null if it needs more memory than a cheap one, or ten times the work.</summary>
    public TimeSpan? EstimateWork(Command command) =>
        WriteFootprint.EstimateWork(command, Reader, State, WriteLimits.Cheap with { Keys = 10 * WriteLimits.Cheap.Keys }, reportsMax: 10);

    /// <summary>Whether the command repeats a request that its session has completed. It will then never be executed.</summary>
    public bool IsRetry(Command command) => command.Session is { } stamp && SessionTable.HasCompleted(Reader, stamp);

    /// <summary>
    /// Returns a hash of all data that can be read from the compacted revision to the given revision; 0 selects the current revision.
    /// Members that have applied the same commands return the same hash, regardless of how much compacted data they have deleted from disk.
    /// </summary>
    /// <param name="read">As in <see cref="HashBetween"/>.</param>
    public StoreResult<HashKVResponse> HashKv(long revision, Action<int>? read = null)
    {
        if (RangeQuery.CheckRevision(revision, Revision, CompactedRevision) is { } error)
            return error;
        var hashed = revision > 0 ? revision : Revision;
        return new HashKVResponse
        {
            Header = new ResponseHeader { Revision = Revision },
            Hash = HistoryHash.Compute(ReadFromDisk(), CompactedRevision, hashed, read).Hash,
            CompactRevision = CompactedRevision,
            HashRevision = hashed,
        };
    }

    /// <summary>
    /// Returns the hash of the data between two revisions. This allows members to be compared even if their applied or compacted revisions
    /// differ.
    /// </summary>
    /// <param name="compacted">The first revision. It must not be less than <see cref="CompactedRevision"/>.</param>
    /// <param name="revision">The last revision. It must not exceed <see cref="Revision"/>.</param>
    /// <param name="read">
    /// Receives the size of each key-value pair, in bytes, so that the caller can throttle or cancel the computation.
    /// </param>
    public StateHashes HashBetween(long compacted, long revision, Action<int> read)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(compacted, CompactedRevision);
        ArgumentOutOfRangeException.ThrowIfLessThan(revision, compacted);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(revision, Revision);
        var (hash, keys) = HistoryHash.Compute(ReadFromDisk(), compacted, revision, read);
        return new StateHashes { Revision = revision, CompactRevision = compacted, HashKv = hash, Keys = keys };
    }

    /// <summary>Hashes all readable revisions, and also the leases, sessions, users, roles, alarms and quotas.</summary>
    /// <param name="read">As in <see cref="HashBetween"/>.</param>
    public StateHashes HashState(Action<int> read)
    {
        var hashes = HashBetween(CompactedRevision, Revision, read);
        hashes.StateHash = ByteString.CopyFrom(CompleteStateHash.Compute(Reader, State, hashes.HashKv, read));
        return hashes;
    }

    /// <summary>Lists all versions that can be read or watched, in the order of their creation.</summary>
    /// <param name="bytesMax">The approximate memory budget (see <see cref="VersionExport"/>).</param>
    /// <param name="onRead">Called for each scanned record. It can throw to cancel the enumeration.</param>
    /// <returns>The versions. Each pair is valid until the next one is read.</returns>
    public IEnumerable<KeyVersion> Versions(long bytesMax, Action onRead) => CreateExport(bytesMax, onRead).Read();

    /// <summary>Counts the <see cref="Versions"/>, which is much faster than listing them, and needs no memory.</summary>
    public VersionTotals MeasureVersions(Action onRead) => CreateExport(bytesMax: 0, onRead).Measure();

    /// <summary>Enumerates the current keys of a range, without checking permissions. The view must stay open in the meantime.</summary>
    public IEnumerable<Protocol.Etcd.KeyValue> Pairs(ByteString first, ByteString end)
    {
        var reader = BulkReader;
        using var scan = new CurrentScan(reader, new KeyRange(first, end));
        while (scan.MoveNext())
            yield return LargeValues.ToMessage(reader, new StoredPair(scan.Pair));
    }

    /// <summary>Returns the active alarms of one type, or all alarms if the type is NONE. They are sorted by type and member.</summary>
    public IReadOnlyList<AlarmMember> Alarms(AlarmType type = AlarmType.None) => AlarmRecords.List(Reader, type);

    /// <summary>Enumerates the leases, sorted by ID. The view must stay open during the enumeration.</summary>
    public IEnumerable<GrantedLease> Leases() => LeaseTable.List(Reader);

    /// <summary>Returns a lease, or null if it does not exist.</summary>
    public GrantedLease? FindLease(long id) => LeaseTable.Find(Reader, id);

    /// <summary>Enumerates the keys attached to a lease, sorted. The view must stay open during the enumeration.</summary>
    /// <inheritdoc cref="LeaseTable.Keys" path="/param"/>
    public IEnumerable<byte[]> LeaseKeys(long id, ByteString? after = null) => LeaseTable.Keys(Reader, id, after);

    /// <inheritdoc cref="LeaseAccess.CheckRenewal"/>
    public StoreError? CheckRenewal(AuthIdentity renewer, long lease) =>
        Auth.IsEnabled ? LeaseAccess.CheckRenewal(Auth, renewer, Reader, lease) : null;

    /// <summary>Returns the key of a node value in the ordered store.</summary>
    public static byte[] KeyOfNodeValue(ReadOnlySpan<byte> name) => KeyLayout.NodeKey(name);

    /// <summary>Returns a value that was stored with <see cref="StoreTransaction.PutNodeValue"/>, or null.</summary>
    public byte[]? GetNodeValue(ReadOnlySpan<byte> name) => _committed.Ordered.Get(KeyLayout.NodeKey(name));

    public void Dispose()
    {
        if (_isDisposed)
            return;
        _isDisposed = true;
        _committed.Release();
    }

    /// <summary>Validates a range request and checks the caller's read permission.</summary>
    internal StoreError? Check(RangeRequest request, AuthIdentity? identity) =>
        RequestValidator.Validate(request)
        ?? (ChecksAccess(identity) ? Auth.CheckRead(identity, request.Key, request.RangeEnd) : null);

    internal RangeCounter? CreateCounter(MeteredReader reader) =>
        _committed is { Summary: { } summary, Counts: { } pages } ? new RangeCounter(reader, summary, pages) : null;

    /// <summary>Returns the reader for a hash, which must find damage in the files even if the memory has an intact copy.</summary>
    private CommittedReader ReadFromDisk()
    {
        Ordered.EmptyCaches();
        return new(Ordered, cache: null, Revision) { Sizes = Reader.Sizes };
    }

    private VersionExport CreateExport(long bytesMax, Action onRead) => new(BulkReader, CompactedRevision, bytesMax, onRead);

    private bool ChecksAccess(AuthIdentity? identity) => State.Auth.IsEnabled || identity is not null;
}
