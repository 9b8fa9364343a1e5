// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;

namespace Raft.Serving;

/// <summary>Counts the operations that this member has executed since startup, for metrics. Thread-safe.</summary>
public sealed class OperationCounters
{
    private long _ranges;
    private long _puts;
    private long _deletes;
    private long _transactions;

    public long Ranges => Interlocked.Read(ref _ranges);

    public long Puts => Interlocked.Read(ref _puts);

    public long Deletes => Interlocked.Read(ref _deletes);

    /// <inheritdoc cref="OperationCounts.Transactions"/>
    public long Transactions => Interlocked.Read(ref _transactions);

    /// <inheritdoc cref="OperationCounts.Add"/>
    public void Count(IMessage? response)
    {
        var counts = default(OperationCounts);
        counts.Add(response);
        Add(counts);
    }

    internal void Add(OperationCounts counts)
    {
        Add(ref _ranges, counts.Ranges);
        Add(ref _puts, counts.Puts);
        Add(ref _deletes, counts.Deletes);
        Add(ref _transactions, counts.Transactions);
    }

    private static void Add(ref long counter, long count)
    {
        if (count > 0)
            Interlocked.Add(ref counter, count);
    }
}
