// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Leases;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Reading;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Migration;

/// <summary>
/// Enforces <see cref="Command.CostLimit"/>, which only release 0.1.0 proposes. The formula decides whether the entries in that
/// release's logs and archives take effect, so it must never change. Costs are measured in keys, and sizes are those of format 4.
/// </summary>
internal sealed class CostLimitReplay(IStateReader reader, long compacted, CostLimit limit) : IStateReader
{
    private const int BytesPerKey = 1024;
    private const int OverwrittenBytesPerKey = 8 * 1024;
    private const int KeysPerHistoricalRead = 32;
    private const int FewKeys = 8;
    private const int CopiesOfReturnedValue = 2;
    private const int CopiesOfReplacedValue = 3;
    private const int CopiesOfKeptValue = 5;

    private static readonly StoreError Outdated = new(
        StoreErrorKind.ResourceExhausted, "raftserver: the history was compacted while the request was pending; retry");

    private long _remaining = limit.Keys;
    private long _readBytes;
    private bool _isOutdated;

    /// <summary>The transaction's puts, or null if the sizes of single keys do not count.</summary>
    private PutSizes? _puts;

    public StoreSizes Sizes => reader.Sizes;

    /// <summary>Returns the error with which the release rejects the command, or null. Its members recognize the errors by text.</summary>
    public static StoreError? Check(Command command, IStateReader reader, in StoreState state)
    {
        if (command.CostLimit is not { } limit || limit.CheckedRevision == state.Revision)
            return null;
        var replay = new CostLimitReplay(reader, state.CompactedRevision, limit);
        replay.Add(command);
        return replay._isOutdated ? Outdated : replay._remaining >= 0 ? null : new(
            StoreErrorKind.ResourceExhausted,
            $"raftserver: the request would read or delete more than {limit.Keys} keys or KiB; use smaller ranges, or raise "
            + "--max-request-keys");
    }

    /// <summary>Counts the bytes read, and hides compacted tombstones, which only some members still store.</summary>
    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var exists = reader.TryGet(key, out value);
        if (exists && key[0] != KeyLayout.Changes && StoredVersion.IsCompactedTombstone(value.Span, compacted))
            (exists, value) = (false, default);
        var version = exists && key[0] == KeyLayout.Changes ? new StoredChange(value.Span).Replaced : value.Span;
        _readBytes += value.Length - version.Length + StoredVersion.CompleteLengthOf(version);
        return exists;
    }

    public IForwardCursor OpenCursor() => reader.OpenCursor();

    private void Add(Command command)
    {
        if (command.DeleteRange is { } delete)
        {
            AddPairs(delete.Key, delete.RangeEnd, CopiesOfReplacedValue);
        }
        else if (command.Txn is { } txn)
        {
            _puts = SmallTransactions.TouchesAtMost(txn, FewKeys) ? null : new PutSizes(txn, BytesPerKey);
            Add(txn);
        }
        else if (command.LeaseRevoke is { } revoke)
        {
            foreach (var key in LeaseTable.Keys(reader, revoke.ID).TakeWhile(_ => _remaining >= 0))
                _remaining -= RevocationBatches.CostOf(reader, key);
        }
    }

    private void Add(TxnRequest request)
    {
        foreach (var compare in request.Compare)
        {
            _remaining--;
            AddPairs(compare.Key, compare.RangeEnd, copies: 1);
        }
        foreach (var operation in request.Success.Concat(request.Failure).TakeWhile(_ => _remaining >= 0))
        {
            _remaining--;
            switch (operation)
            {
                case { RequestPut: { } put }:
                    AddPairs(put.Key, ByteString.Empty, put.IgnoreValue ? CopiesOfKeptValue : CopiesOfReplacedValue);
                    break;
                case { RequestRange: { } range }:
                    _remaining -= _puts?.CostOf(new(range.Key, range.RangeEnd)) ?? 0;
                    if (range.Revision > 0)
                        AddHistoricalPairs(new(range.Key, range.RangeEnd), range.Revision);
                    else
                        AddPairs(range.Key, range.RangeEnd, CopiesOfReturnedValue);
                    break;
                case { RequestDeleteRange: { } delete }:
                    _remaining -= _puts?.CostOf(new(delete.Key, delete.RangeEnd)) ?? 0;
                    AddPairs(delete.Key, delete.RangeEnd, CopiesOfReplacedValue);
                    break;
                case { RequestTxn: { } nested }:
                    Add(nested);
                    break;
            }
        }
    }

    private void AddPairs(ByteString key, ByteString end, int copies)
    {
        var range = new KeyRange(key, end);
        if (_remaining < 0 || range.IsEmpty)
            return;
        if (range.IsSingleKey)
        {
            if (_puts is not null && PairLookup.TryGetCurrentVersion(this, range.First, out var version))
                _remaining -= CostOf(StoredVersion.CompleteLengthOf(version.Span));
            return;
        }
        using var scan = new VersionScan(reader, range);
        while (MoveNext(scan))
            _remaining -= 1 + CostOf(StoredVersion.CompleteLengthOf(scan.Version));

        long CostOf(long bytes) => ((copies * bytes) + (BytesPerKey / 2)) / BytesPerKey;
    }

    private void AddHistoricalPairs(KeyRange range, long revision)
    {
        if (_remaining < 0 || range.IsEmpty || revision < compacted)
            return;
        if (range.IsSingleKey)
        {
            _readBytes = 0;
            PairLookup.TryGetAt(this, range.First, revision, latest: 0, out _);
            _remaining -= KeysPerHistoricalRead + (_readBytes / BytesPerKey);
            return;
        }
        using var scan = new VersionScan(reader, range);
        while (MoveNext(scan))
        {
            _readBytes = StoredVersion.CompleteLengthOf(scan.Version);
            if (StoredVersion.PositionOf(scan.Version).Main > revision)
                PairLookup.TryGetAsOf(this, scan.Version.ToArray(), ChangePosition.EndOf(revision), out _);
            _remaining -= KeysPerHistoricalRead + (_readBytes / BytesPerKey);
        }
    }

    /// <summary>Advances a scan, and adds the versions of the key that were replaced after the proposer's check.</summary>
    private bool MoveNext(VersionScan scan)
    {
        if (limit.CheckedRevision + 1 < compacted)
            (_isOutdated, _remaining) = (true, -1);
        while (_remaining >= 0 && scan.MoveNext())
        {
            if (StoredVersion.IsCompactedTombstone(scan.Version, compacted))
                continue;
            for (var version = scan.Version; !version.IsEmpty && _remaining >= 0;)
            {
                var position = StoredVersion.PositionOf(version);
                if (position.Main <= limit.CheckedRevision)
                    break;
                version = PairLookup.GetReplaced(reader, position).Span;
                _remaining -= version.IsEmpty ? 0 : 1 + (StoredVersion.CompleteLengthOf(version) / OverwrittenBytesPerKey);
            }
            return true;
        }
        return false;
    }
}
