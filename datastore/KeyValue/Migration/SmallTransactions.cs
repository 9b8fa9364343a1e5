// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;

namespace Raft.KeyValue.Migration;

/// <summary>The transactions that release 0.1.0 regarded as small. Unlike that of admission, this definition is frozen.</summary>
internal static class SmallTransactions
{
    /// <summary>Whether a transaction names at most this many single keys, and neither reads the history nor copies a value.</summary>
    public static bool TouchesAtMost(TxnRequest request, int keys) => CountKeys(request) <= keys;

    private static double CountKeys(TxnRequest request) =>
        request.Compare.Sum(compare => compare.RangeEnd.IsEmpty ? 1 : double.PositiveInfinity)
        + request.Success.Concat(request.Failure).Sum(operation => operation switch
        {
            { RequestTxn: { } nested } => CountKeys(nested),
            { RequestPut.IgnoreValue: true } or { RequestRange: { RangeEnd.IsEmpty: false } or { Revision: > 0 } }
                or { RequestDeleteRange.RangeEnd.IsEmpty: false } => double.PositiveInfinity,
            _ => 1,
        });
}
