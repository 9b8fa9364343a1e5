// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.KeyValue.Layout;
using Raft.KeyValue.Migration;
using Raft.KeyValue.Ports;
using Raft.Protocol;
using Raft.Protocol.V1;
using Raft.Serving;

namespace Raft.KeyValue.Tests;

/// <summary>A store that follows a log, and can crash or install a snapshot.</summary>
/// <param name="upgradeAt">The index of the log from which on the cluster has the latest version. Before, it has format 4.</param>
internal sealed class SweptMember(List<Command> log, StoreSizes sizes, int upgradeAt, bool mayWriteRanges) : IOrderedStore
{
    private readonly List<(InMemoryOrderedStore Disk, int Applied)> _durable = [];
    private ConcurrentStore? _store;
    private int _applied;

    public InMemoryOrderedStore Disk { get; } = new();

    public ConcurrentStore Store => _store ??= new(this, sizes: sizes) { WritesRanges = false };

    /// <summary>The keyspaces in which ranges have been deleted.</summary>
    public HashSet<char> RangeKeyspaces { get; } = [];

    /// <summary>The keyspace in which a fault extends each range by one key.</summary>
    public char? TooLongIn { get; init; }

    /// <summary>The size of the records of keys and their history, as the store reports it. Null before it has been measured.</summary>
    public long? ReportedBytes => Store.Live.Bytes;

    public long ActualBytes => Disk.Content.Sum(record => RecordSize.OfRecord(record.Key, record.Value));

    /// <summary>Applies the rest of the log in one batch.</summary>
    public void CatchUp()
    {
        var transaction = Store.Begin();
        for (; _applied < log.Count; _applied++)
            Assert.Null(transaction.Apply(log[_applied]).Error);
        transaction.UpgradeFormat(_applied >= upgradeAt ? ClusterVersion.Latest : FormerVersions.Unrecorded);
        Store.Commit(transaction);
        Store.WritesRanges = mayWriteRanges && _applied >= upgradeAt;
    }

    public bool Convert(int keysMax)
    {
        var transaction = Store.Begin();
        var step = transaction.ConvertStep(keysMax);
        Store.Commit(transaction);
        return step is not null;
    }

    public void MeasureSize() => Store.Live.Scan(static () => { });

    /// <summary>Loses the memory and the latest batches.</summary>
    public void Crash(int lostBatches)
    {
        var kept = Math.Max(1, _durable.Count - lostBatches);
        _durable.RemoveRange(kept, _durable.Count - kept);
        (var disk, _applied) = _durable[^1];
        Disk.ReplaceWith(disk);
        _store = null;
        CatchUp();
    }

    public void Install(SweptMember source)
    {
        Disk.ReplaceWith(source.Disk);
        _applied = source._applied;
        _durable.Clear();
        _durable.Add((Disk.Clone(), _applied));
        Store.Reload();
    }

    public void Write(OrderedBatch batch)
    {
        var written = new OrderedBatch();
        foreach (var write in batch.Writes)
        {
            var keyspace = (char)write.Key.Span[0];
            var isRange = write.Kind == OrderedWriteKind.DeleteRange;
            RangeKeyspaces.UnionWith(isRange ? [keyspace] : []);
            written.Add(isRange && keyspace == TooLongIn ? write with { Value = IncludeNextKey(write.Value.Span) } : write);
        }

        Disk.Write(written);
        _durable.Add((Disk.Clone(), _applied));
    }

    public IOrderedReader OpenView() => Disk.OpenView();

    public byte[]? Get(ReadOnlySpan<byte> key) => Disk.Get(key);

    public IOrderedCursor OpenCursor() => Disk.OpenCursor();

    public void Dispose() => _store?.Dispose();

    private byte[] IncludeNextKey(ReadOnlySpan<byte> end)
    {
        using var cursor = Disk.OpenCursor();
        return cursor.SeekAtOrAfter(end) && cursor.Key[0] == end[0] ? [.. cursor.Key, 0] : end.ToArray();
    }
}
