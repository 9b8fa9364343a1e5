// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Reading;

/// <summary>
/// Measures the cost of one request, including records that add nothing to the response, such as tombstones and history. The server uses
/// the progress reports to move an expensive read off the thread pool, and to cancel it.
/// </summary>
/// <param name="observer">Learns whenever the cost has grown by <see cref="ReportInterval"/>.</param>
internal sealed class MeteredReader(IStateReader reader, IReadObserver? observer) : IStateReader
{
    public const int ReportInterval = 2_048;

    private const int BytesPerRecord = 2_048;
    private const int SkippedEntriesPerRecord = 4;

    /// <summary>A large value costs less per byte, because it is copied only once and fills a block of its own.</summary>
    private const int LargeValueDiscount = 4;

    private long _nextReport = ReportInterval;

    /// <summary>The cost so far. Visiting a small record costs 1.</summary>
    public long Cost { get; private set; }

    public StoreSizes Sizes => reader.Sizes;

    public bool TryGet(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value)
    {
        var exists = reader.TryGet(key, out value);
        Charge(key[0] == Layout.KeyLayout.Values ? value.Length / LargeValueDiscount : value.Length, skippedEntries: 0);
        return exists;
    }

    public IForwardCursor OpenCursor() => new MeteredCursor(this, reader.OpenCursor());

    public IForwardCursor OpenCursor(byte[] end) => new MeteredCursor(this, reader.OpenCursor(end));

    public IForwardCursor OpenHistoryCursor() => new MeteredCursor(this, reader.OpenHistoryCursor());

    /// <summary>Adds a cost, such as that of lookups that the request makes later.</summary>
    public void Charge(long cost)
    {
        Cost += cost;
        if (Cost < _nextReport)
            return;
        _nextReport = Cost + ReportInterval;
        observer?.OnWork();
    }

    /// <summary>Reports work before it begins. The server then moves the read before it has done anything that it must repeat.</summary>
    public void AnnounceWork() => observer?.OnWork();

    private void Charge(int bytes, long skippedEntries) =>
        Charge(1 + (bytes / BytesPerRecord) + (skippedEntries / SkippedEntriesPerRecord));

    private sealed class MeteredCursor(MeteredReader meter, IForwardCursor cursor) : IForwardCursor
    {
        public ReadOnlySpan<byte> Key => cursor.Key;

        public ReadOnlySpan<byte> Value => cursor.Value;

        public long SkippedEntries { get; private set; }

        public bool SeekAtOrAfter(ReadOnlySpan<byte> key) => ChargeMove(cursor.SeekAtOrAfter(key));

        public bool MoveNext() => ChargeMove(cursor.MoveNext());

        public void Dispose() => cursor.Dispose();

        private bool ChargeMove(bool hasCurrent)
        {
            var skippedBefore = SkippedEntries;
            SkippedEntries = cursor.SkippedEntries;
            meter.Charge(hasCurrent ? cursor.Value.Length : 0, SkippedEntries - skippedBefore);
            return hasCurrent;
        }
    }
}
