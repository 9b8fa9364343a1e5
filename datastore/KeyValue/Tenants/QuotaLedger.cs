// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue.Reading;
using Raft.KeyValue.Writing;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tenants;

/// <summary>
/// Changes and enforces the quotas within one transaction. Their counters are replicated state, so all members reach the same decisions.
/// </summary>
internal sealed class QuotaLedger(Overlay overlay, QuotaSet quotas)
{
    private const int QuotasMax = 10_000;
    private const int NameBytesMax = 1_024;

    /// <summary>
    /// The part of a quota by which updates may exceed it. Kubernetes deletes objects and renews its leases through updates, so a full
    /// tenant could otherwise not recover.
    /// </summary>
    private const int UpdateMarginDivisor = 10;

    private static readonly StoreError InvalidQuota = new(
        StoreErrorKind.InvalidArgument,
        "raftserver: the limits of a quota must not be negative, and its prefix and owner must not exceed 1,024 bytes");

    private static readonly StoreError TooManyQuotas = new(
        StoreErrorKind.ResourceExhausted, "raftserver: a cluster has at most 10,000 quotas; remove unused ones");

    /// <summary>The records that this transaction has used. <see cref="Flush"/> writes them.</summary>
    private Dictionary<ByteString, QuotaStatus>? _records;

    public QuotaSet Quotas { get; private set; } = quotas;

    /// <summary>Creates, replaces or removes a quota. Creating one scans its keys.</summary>
    public StoreError? Set(Quota quota)
    {
        if (quota.Bytes < 0 || quota.Keys < 0 || quota.WriteRate < 0 || Math.Max(quota.Prefix.Length, quota.Owner.Length) > NameBytesMax)
            return InvalidQuota;

        if (quota is { HasBytes: false, HasKeys: false, WriteRate: 0 })
        {
            _records?.Remove(quota.Prefix);
            overlay.Delete(QuotaSet.KeyOf(quota.Prefix));
            Quotas = Quotas.With(quota.Prefix, null);
            return null;
        }

        if (Quotas.Find(quota.Prefix) is null)
        {
            if (Quotas.Count == QuotasMax)
                return TooManyQuotas;

            var (first, end) = Prefixes.RangeOf(quota.Prefix);
            var totals = RangeTotals.Scan(overlay, new KeyRange(first, end));
            (_records ??= new(KeyComparer.Instance))[quota.Prefix] = new() { Bytes = totals.Bytes, Keys = totals.Keys };
        }

        GetRecord(quota).Quota = quota;
        Quotas = Quotas.With(quota.Prefix, quota);
        return null;
    }

    /// <summary>Replaces all quotas.</summary>
    /// <exception cref="InvalidDataException">A quota is invalid.</exception>
    public void Replace(IReadOnlyList<Quota> wanted)
    {
        var prefixes = QuotaSet.ReadAll(overlay).Select(static status => status.Quota.Prefix);
        var removals = prefixes.Except(wanted.Select(static quota => quota.Prefix)).Select(static prefix => new Quota { Prefix = prefix });
        foreach (var quota in removals.Concat(wanted).ToList())
        {
            if (Set(quota) is { } error)
                throw new InvalidDataException($"A quota is invalid: {error.Message}.");
        }
    }

    /// <summary>Rejects writes that would exceed a quota. As no alarm is raised, other prefixes are not affected.</summary>
    /// <param name="operations">The operations that are about to run, in order.</param>
    public StoreError? Check(IReadOnlyList<RequestOp> operations) =>
        // Deletes only help, and they can need a long scan, so try without them first.
        Fits(operations.Where(static operation => operation.RequestPut is not null)) || Fits(operations) ? null : StoreError.NoSpace;

    /// <summary>Counts the changes of a command.</summary>
    public void Count(ReadOnlySpan<StoreEvent> changes)
    {
        foreach (var change in Quotas.Count == 0 ? default : changes)
        {
            var growth = RangeTotals.GrowthOf(change);
            var written = change.Type == Event.Types.EventType.Put ? RangeTotals.Of(new(change.Pair.Span)).Bytes : 0;
            foreach (var quota in Quotas.Covering(change.Key))
            {
                var record = GetRecord(quota);
                record.Keys += growth.Keys;
                record.Bytes += growth.Bytes;
                record.WrittenBytes += written;
            }
        }
    }

    public void Flush()
    {
        if (_records is null)
            return;

        foreach (var (prefix, record) in _records)
            overlay.Put(QuotaSet.KeyOf(prefix), record.ToByteArray());
    }

    private bool Fits(IEnumerable<RequestOp> operations) => WriteGrowth.Predict(overlay, Quotas, operations).All(growth =>
    {
        var (quota, used) = (growth.Quota, GetRecord(growth.Quota));
        var margin = growth.CreatesKey ? 0 : quota.Bytes / UpdateMarginDivisor;
        return (!quota.HasKeys || growth.Keys <= 0 || used.Keys + growth.Keys <= quota.Keys)
            && (!quota.HasBytes || growth.Bytes <= 0 || used.Bytes + growth.Bytes - margin <= quota.Bytes);
    });

    private QuotaStatus GetRecord(Quota quota)
    {
        if (!(_records ??= new(KeyComparer.Instance)).TryGetValue(quota.Prefix, out var record))
            _records[quota.Prefix] = record = QuotaSet.Read(overlay, quota.Prefix) ?? throw new InvalidDataException("A quota is missing.");
        return record;
    }
}
