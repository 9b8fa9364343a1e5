// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Google.Protobuf.Collections;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.Protocol.Etcd.RequestOp;

namespace Raft.KeyValue.Requests;

/// <summary>
/// Estimates the cost of applying a command, measured in keys. Each operation counts as one key, as does each key that either branch reads
/// or deletes and each key attached to a revoked lease. Counting stops at the limit, so the estimate itself has a bounded cost. A
/// transaction that accesses only a few single keys is always cheap and needs no lookups (see <see cref="RequestShape.TouchesFewKeys"/>).
/// </summary>
/// <remarks>
/// <see cref="Exceeds"/> also counts work that depends on this member's files. <see cref="CheckReplicated"/> decides whether a log entry
/// takes effect (see <see cref="CostRecheck"/>), so a change to the costs changes how existing entries are applied.
/// </remarks>
internal ref struct CostEstimate
{
    /// <summary>The number of bytes that count as one key. Large key-value pairs cost more because the command has to copy them.</summary>
    private const int BytesPerKey = 1024;

    /// <summary>
    /// Maximum number of versions visited when a key is read at a historical revision (see <see cref="PairLookup.TryGetAsOf"/>).
    /// </summary>
    private const int VersionsPerKey = 2 * StoredVersion.IndexInterval;

    /// <summary>
    /// The number of skipped deleted entries that cost as much as reading one key. The ordered store keeps deleted entries for some time
    /// after a compaction and every scan has to iterate over them, so even an empty range can be expensive.
    /// </summary>
    private const int SkippedEntriesPerKey = 4;

    /// <summary>The cost of skipping the old values of a frequently overwritten key (see <see cref="VersionScan.Reseeks"/>).</summary>
    private const int KeysPerReseek = 32;

    /// <summary>
    /// The number of bytes that count as one key if the store loads them but the command does not copy them. Even a search that finds
    /// nothing loads the adjacent entries, which can be large.
    /// </summary>
    private const int LoadedBytesPerKey = 8 * 1024;

    /// <summary>
    /// The cost factor for a value returned by a range. The value is copied into the response, and copied again when the leader sends the
    /// response to the member that forwarded the request.
    /// </summary>
    private const int CopiesOfReturnedValue = 2;

    /// <summary>
    /// The cost factor for a replaced value. A put or delete reads the replaced value and writes it to the history, which takes about as
    /// long as two reads.
    /// </summary>
    private const int CopiesOfReplacedValue = 3;

    /// <summary>
    /// The cost factor for a put with <c>ignore_value</c>, which additionally reads the old value and writes it as the new version.
    /// </summary>
    private const int CopiesOfKeptValue = 5;

    private readonly IStateReader _reader;
    private readonly long _compacted;

    /// <summary>The revision at which the proposer checked the command. Set only by <see cref="CheckReplicated"/>.</summary>
    private readonly long? _checkedRevision;

    private bool _isOutdated;
    private long _remaining;
    private long _chargedLoadedBytes;

    /// <summary>
    /// The largest number of reseeks in any one range. These are not charged, so that they never prevent a client from deleting a range.
    /// The size of the write buffers limits their number.
    /// </summary>
    private long _freeReseeks;

    /// <summary>The transaction, or null if the sizes of single keys are ignored (see <see cref="RequestShape.TouchesFewKeys"/>).</summary>
    private TxnRequest? _transaction;

    /// <summary>The sizes of the transaction's puts. Computed on first use, because only reads and deletes need them.</summary>
    private PutSizes? _puts;

    private CostEstimate(IStateReader reader, long compacted, long max, long? checkedRevision = null)
    {
        (_reader, _compacted, _checkedRevision) = (reader, compacted, checkedRevision);
        (_remaining, _chargedLoadedBytes) = (max, reader.LoadedBytes);
    }

    /// <summary>Whether the command costs more than the given number of keys on this member.</summary>
    /// <param name="reader">The data before the command.</param>
    /// <param name="max">The cost limit, in keys.</param>
    public static bool Exceeds(Command command, IStateReader reader, long compacted, long max)
    {
        if (command.OperationCase == Command.OperationOneofCase.Put)
            return false;
        var estimate = new CostEstimate(reader, compacted, max);
        estimate.Add(command);
        return estimate._remaining < 0;
    }

    /// <summary>
    /// Returns an error if the command costs more than the given number of keys, counting only data that is identical on all members.
    /// </summary>
    /// <param name="checkedRevision">The revision at which the proposer checked the command.</param>
    public static StoreError? CheckReplicated(Command command, IStateReader reader, long compacted, int max, long checkedRevision)
    {
        var estimate = new CostEstimate(new ReplicatedReader(reader, compacted), compacted, max, checkedRevision);
        estimate.Add(command);
        return estimate._isOutdated ? StoreError.CostCheckOutdated : estimate._remaining < 0 ? StoreError.TooManyKeys(max) : null;
    }

    private void Add(Command command)
    {
        switch (command.OperationCase)
        {
            case Command.OperationOneofCase.DeleteRange:
                AddPairs(command.DeleteRange.Key, command.DeleteRange.RangeEnd, CopiesOfReplacedValue);
                break;
            case Command.OperationOneofCase.Txn:
                if (!RequestShape.TouchesFewKeys(command.Txn))
                    _transaction = command.Txn;
                Add(command.Txn);
                break;
            case Command.OperationOneofCase.LeaseRevoke when command.RevocationBatch is not null:
                _remaining -= LeaseTable.BatchCost;
                break;
            case Command.OperationOneofCase.LeaseRevoke:
                _remaining -= LeaseTable.GetRevocationCost(_reader, command.LeaseRevoke.ID, (int)Math.Min(_remaining + 1, int.MaxValue));
                break;
        }
    }

    private void Add(TxnRequest request)
    {
        foreach (var compare in request.Compare)
        {
            _remaining--;
            AddPairs(compare.Key, compare.RangeEnd);
            AddLoadedBytes();
        }

        Add(request.Success);
        Add(request.Failure);
    }

    private void Add(RepeatedField<RequestOp> operations)
    {
        for (var i = 0; i < operations.Count && _remaining >= 0; i++)
        {
            _remaining--;
            switch (operations[i].RequestCase)
            {
                case RequestOneofCase.RequestPut:
                    var put = operations[i].RequestPut;
                    AddPairs(put.Key, ByteString.Empty, put.IgnoreValue ? CopiesOfKeptValue : CopiesOfReplacedValue);
                    break;
                case RequestOneofCase.RequestRange:
                    var range = operations[i].RequestRange;
                    AddPuts(range.Key, range.RangeEnd);
                    if (range.Revision > 0)
                        AddHistoricalPairs(range.Key, range.RangeEnd, range.Revision);
                    else
                        AddPairs(range.Key, range.RangeEnd, CopiesOfReturnedValue);
                    break;
                case RequestOneofCase.RequestDeleteRange:
                    var delete = operations[i].RequestDeleteRange;
                    AddPuts(delete.Key, delete.RangeEnd);
                    AddPairs(delete.Key, delete.RangeEnd, CopiesOfReplacedValue);
                    break;
                case RequestOneofCase.RequestTxn:
                    Add(operations[i].RequestTxn);
                    break;
            }

            AddLoadedBytes();
        }
    }

    private void AddLoadedBytes()
    {
        var keys = (_reader.LoadedBytes - _chargedLoadedBytes) / LoadedBytesPerKey;
        _remaining -= keys;
        _chargedLoadedBytes += keys * LoadedBytesPerKey;
    }

    /// <summary>
    /// Advances a scan unless the limit has been reached. The store also loads overwritten values that it has not yet removed from its
    /// files, so a range of small values can be expensive.
    /// </summary>
    private bool MoveNext(VersionScan scan)
    {
        if (_checkedRevision is { } checkedRevision)
            return MoveNextReplicated(scan, checkedRevision);
        var hasEntry = _remaining >= scan.SkippedEntries / SkippedEntriesPerKey && scan.MoveNext();
        AddLoadedBytes();
        return hasEntry;
    }

    /// <summary>
    /// Advances the scan of a recheck. The proposer has counted the deleted and overwritten entries that existed at the time of its check.
    /// This method uses the history to count those added since then.
    /// </summary>
    private bool MoveNextReplicated(VersionScan scan, long checkedRevision)
    {
        if (checkedRevision + 1 < _compacted)
            (_isOutdated, _remaining) = (true, -1);
        while (_remaining >= 0 && scan.MoveNext())
        {
            if (StoredVersion.IsCompactedTombstone(scan.Version, _compacted))
                continue;
            for (var version = scan.Version; !version.IsEmpty && _remaining >= 0;)
            {
                var position = StoredVersion.PositionOf(version);
                if (position.Main <= checkedRevision)
                    break;
                version = PairLookup.GetReplaced(_reader, position).Span;
                _remaining -= version.IsEmpty ? 0 : 1 + (version.Length / LoadedBytesPerKey);
            }

            return true;
        }

        return false;
    }

    /// <summary>
    /// Adds the cost of the entries that a completed scan has read without returning them. The entry after the range matters only in a
    /// transaction, which can read many such entries.
    /// </summary>
    private void AddOverhead(VersionScan scan)
    {
        if (_checkedRevision is not null)
            return;
        _remaining -= (scan.SkippedEntries / SkippedEntriesPerKey) + (_transaction is null ? 0 : scan.EntryBytes / LoadedBytesPerKey);
        var reseeks = scan.Reseeks;
        _remaining -= KeysPerReseek * Math.Min(reseeks, _freeReseeks);
        _freeReseeks = Math.Max(reseeks, _freeReseeks);
    }

    /// <summary>Adds the cost of the transaction's own puts within the range. These keys are not in the store yet.</summary>
    private void AddPuts(ByteString key, ByteString end)
    {
        if (_transaction is not null)
            _remaining -= (_puts ??= new PutSizes(_transaction, BytesPerKey)).CostOf(new KeyRange(key, end));
    }

    private void AddPairs(ByteString key, ByteString end, int copies = 1)
    {
        var range = new KeyRange(key, end);
        if (_remaining < 0 || range.IsEmpty)
            return;
        if (range.IsSingleKey)
        {
            if (_transaction is not null && PairLookup.TryGetCurrentVersion(_reader, range.First, out var version))
                _remaining -= CostOf(version.Length, copies);
            return;
        }

        using var scan = new VersionScan(_reader, range);
        while (MoveNext(scan))
            _remaining -= 1 + CostOf(scan.EntryBytes, copies);
        AddOverhead(scan);
    }

    /// <summary>Returns the cost of copying a key-value pair, rounded to whole keys.</summary>
    private static long CostOf(int bytes, int copies) => (((long)copies * bytes) + (BytesPerKey / 2)) / BytesPerKey;

    /// <summary>
    /// Adds the cost of a historical read. The only way to learn the sizes of the versions is to read them. A read at a compacted revision
    /// costs nothing, because the command will be rejected.
    /// </summary>
    private void AddHistoricalPairs(ByteString key, ByteString end, long revision)
    {
        var range = new KeyRange(key, end);
        if (_remaining < 0 || range.IsEmpty || revision < _compacted)
            return;
        var reader = new MeasuringReader(_reader);
        if (range.IsSingleKey)
        {
            PairLookup.TryGetAt(reader, range.First, revision, out _);
            _remaining -= VersionsPerKey + (reader.Bytes / BytesPerKey);
            return;
        }

        using var scan = new VersionScan(_reader, range);
        while (MoveNext(scan))
        {
            reader.Bytes = scan.EntryBytes;
            if (StoredVersion.PositionOf(scan.Version).Main > revision)
                PairLookup.TryGetAsOf(reader, scan.Version.ToArray(), ChangePosition.EndOf(revision), out _);
            _remaining -= VersionsPerKey + (reader.Bytes / BytesPerKey);
        }

        AddOverhead(scan);
    }

    /// <summary>Hides member-specific state from lookups: the loaded bytes, and the tombstones that await deletion.</summary>
    private sealed class ReplicatedReader(IStateReader reader, long compacted) : IStateReader
    {
        public long LoadedBytes => 0;

        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            var exists = reader.TryGet(key, out value);
            if (exists && key[0] == KeyLayout.Current && StoredVersion.IsCompactedTombstone(value.Span, compacted))
                (exists, value) = (false, default);
            return exists;
        }

        public IForwardCursor OpenCursor() => reader.OpenCursor();

        public IForwardCursor OpenCursor(byte[] end) => reader.OpenCursor(end);
    }

    /// <summary>Measures the total size of the values that are read.</summary>
    private sealed class MeasuringReader(IStateReader reader) : IStateReader
    {
        public long Bytes { get; set; }

        public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
        {
            var found = reader.TryGet(key, out value);
            Bytes += value.Length;
            return found;
        }

        public IForwardCursor OpenCursor() => reader.OpenCursor();
    }
}
