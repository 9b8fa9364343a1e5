// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Calls.Reports;

namespace Raft.ServerComponents.Tests;

public sealed class LoadTableTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Reports_rates_by_the_first_two_segments_and_forgets_them_but_not_open_watches()
    {
        var table = new LoadTable(_time);
        table.AddWatches(Row("a", "/t/pods/"), 1);
        for (var i = 0; i < 40; i++)
        {
            table.Add(Row("a", $"/t/pods/default/{i}"), requests: 1, bytes: 100, TimeSpan.FromSeconds(0.5));
            _time.Advance(TimeSpan.FromSeconds(1));
        }

        var row = Assert.Single(table.Read());
        Assert.Equal("/t/pods/", row.Prefix.ToStringUtf8());
        Assert.Equal((1, 100, 0.5), (row.RequestsPerSecond, row.BytesPerSecond, row.SecondsPerSecond));
        _time.Advance(2 * LoadTable.PeriodLength);
        Assert.Equal((0, 1), table.Read().Select(one => (one.RequestsPerSecond, one.Watches)).Single());
    }

    [Fact]
    public void Stays_bounded_and_keeps_the_total_and_a_later_client()
    {
        var table = new LoadTable(_time);
        for (var i = 0; i < 20_000; i++)
            table.Add(Row("many prefixes", $"{i}/"), requests: 1, bytes: 0, TimeSpan.Zero);
        table.Add(Row("later", "a/"), requests: 1, bytes: 0, TimeSpan.Zero);
        Assert.Contains(table.Read(), row => row.Client == "later");
        for (var i = 0; i < 20_000; i++)
            table.Add(Row($"client {i}", "a/"), requests: 1, bytes: 0, TimeSpan.Zero);

        Assert.InRange(table.Read().Count(), 1, (2 * LoadTable.RowsMax) + 1);
        Assert.Equal(40_001, table.Read().Sum(row => row.RequestsPerSecond));
    }

    private static LoadKey Row(string client, string key) => LoadKey.Of(client, "Put", ByteString.CopyFromUtf8(key));
}
