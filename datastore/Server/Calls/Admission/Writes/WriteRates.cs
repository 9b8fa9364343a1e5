// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using Google.Protobuf;
using Raft.KeyValue.Requests;
using Raft.KeyValue.Tenants;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Limits;
using Raft.Serving;

namespace Raft.Server.Calls.Admission.Writes;

/// <summary>Delays puts to the write rates of their quotas, with one <see cref="RateBucket"/> for each prefix.</summary>
internal sealed class WriteRates(Limit limit, TimeProvider time)
{
    private readonly ConcurrentDictionary<ByteString, RateBucket> _buckets = [];
    private QuotaSet? _quotas;

    /// <summary>Returns what a write has to pay, or null if no rate applies.</summary>
    public Charge? Find(ConcurrentStore store, Command command)
    {
        var quotas = store.Quotas;
        if (quotas != _quotas)
        {
            _quotas = quotas;
            foreach (var prefix in _buckets.Keys.Where(prefix => quotas.Find(prefix) is not { WriteRate: > 0 }))
            {
                _buckets.TryRemove(prefix, out _);
            }
        }

        if (!quotas.HasWriteRates)
        {
            return null;
        }

        // Inner quotas come first, so that a tenant that waits for its own rate has not drained an enclosing one.
        List<RateBucket> buckets =
        [
            .. PutsOf(command).SelectMany(put => quotas.Covering(put.Key.Span)).Where(static quota => quota.WriteRate > 0)
                .Select(static quota => quota.Prefix).Distinct().OrderByDescending(static prefix => prefix.Length)
                .Select(prefix => _buckets.GetOrAdd(prefix, key => new(key, limit, time))),
        ];
        return buckets is [] || IsDenied(store, command) ? null : new(store, command, buckets);
    }

    private static IEnumerable<PutRequest> PutsOf(Command command) =>
        (command.Txn is { } txn ? RequestShape.Operations(txn).Select(static op => op.RequestPut) : [command.Put]).OfType<PutRequest>();

    private static IEnumerable<PutRequest> ExecutedPutsOf(TxnRequest txn, TxnResponse response) =>
        (response.Succeeded ? txn.Success : txn.Failure).Zip(response.Responses).SelectMany(static pair => pair switch
        {
            ({ RequestTxn: { } nested }, { ResponseTxn: { } result }) => ExecutedPutsOf(nested, result),
            ({ RequestPut: { } put }, _) => [put],
            _ => [],
        });

    /// <summary>A caller without permission must neither delay the tenant nor learn about its writes.</summary>
    private static bool IsDenied(ConcurrentStore store, Command command)
    {
        using var view = store.OpenView();
        return view.CheckAccess(command) is not null;
    }

    /// <summary>The payment for all puts of a write. Those that are rejected or skipped are in every member's log, too.</summary>
    internal sealed class Charge(ConcurrentStore store, Command command, List<RateBucket> buckets)
    {
        private WriteCost _cost;
        private int _paid;

        /// <summary>A name for the innermost quota.</summary>
        public string Tenant => $"/{buckets[0].Prefix.ToBase64()}";

        /// <summary>Pays as far as that needs no wait. Returns whether everything is paid.</summary>
        public bool TryPay(WriteCost cost)
        {
            _cost = cost;
            while (_paid < buckets.Count && buckets[_paid].TryPay(store, SizeIn(buckets[_paid], PutsOf(command))))
            {
                _paid++;
            }

            return _paid == buckets.Count;
        }

        /// <summary>Pays what <see cref="TryPay"/> has left.</summary>
        public async Task PayAsync(Caller caller, CancellationToken ended)
        {
            for (; _paid < buckets.Count; _paid++)
            {
                await buckets[_paid].PayAsync(store, caller, SizeIn(buckets[_paid], PutsOf(command)), ended);
            }
        }

        /// <summary>Takes back the payment for a write that has not entered the log.</summary>
        public void Refund() => Refund(PutsOf(command));

        /// <summary>Takes back the payment for the puts that the replicated counts now include.</summary>
        public void Settle(IMessage? response) =>
            Refund(response is TxnResponse txn ? ExecutedPutsOf(command.Txn, txn) : response is null ? [] : PutsOf(command));

        private void Refund(IEnumerable<PutRequest> puts)
        {
            for (; _paid > 0; _paid--)
            {
                buckets[_paid - 1].Refund(SizeIn(buckets[_paid - 1], puts));
            }
        }

        private long SizeIn(RateBucket bucket, IEnumerable<PutRequest> puts) =>
            puts.Where(put => put.Key.Span.StartsWith(bucket.Prefix.Span)).Sum(put => (long)_cost.SizeOf(put));
    }
}
