// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.InMemory;
using Raft.Serving;

namespace Raft.KeyValue.Tests;

/// <summary>One key gets 100 values of 10,000 bytes, one each minute. The first has revision 2.</summary>
public sealed class OldestHistoryTests : IDisposable
{
    private const long Start = 1_800_000_000_000, Minute = 60_000;

    private readonly ConcurrentStore _store = new(new InMemoryOrderedStore());

    public OldestHistoryTests()
    {
        _store.Live.Scan(static () => { });
        for (var minute = 0; minute < 100; minute++)
        {
            var transaction = _store.Begin();
            transaction.Apply(new()
            {
                TimeUnixMs = Start + (minute * Minute),
                Put = new() { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFrom(new byte[10_000]) },
            });
            _store.Commit(transaction);
        }
    }

    [Theory]
    [InlineData(95_000, 1_000, 12, 10)]
    [InlineData(950_000, 40, 42, 40)]
    [InlineData(5_000_000, 1_000, 101, 99)]
    [InlineData(95_000, -1, -1, 0)]
    public void The_measurement_ends_at_a_size_or_at_a_time(long bytesMax, long lastMinute, long revision, long values)
    {
        using var view = _store.OpenView();

        var found = view.MeasureOldestHistory(bytesMax, Start + (lastMinute * Minute));

        Assert.Equal((revision, values), (found.Revision, found.Bytes / 10_000));
    }

    [Fact]
    public void The_size_of_the_keys_excludes_their_history()
    {
        Assert.InRange(_store.Live.KeyBytes!.Value, 10_000, 10_100);

        var transaction = _store.Begin();
        transaction.Apply(new() { DeleteRange = new() { Key = ByteString.CopyFromUtf8("key") } });
        _store.Commit(transaction);

        Assert.Equal(0, _store.Live.KeyBytes);
        Assert.InRange(_store.Live.Bytes!.Value, 1_000_000, 1_020_000);
    }

    public void Dispose() => _store.Dispose();
}
