// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Time.Testing;
using Raft.Server.Calls.Admission.Reads;

namespace Raft.Limits.Tests;

public sealed class ReadSchedulerTests
{
    [Fact]
    public async Task Rejects_a_response_with_more_than_two_million_pairs()
    {
        var reads = new ReadScheduler(TestLimits.Create(), new(TestLimits.Create(), TimeProvider.System), TimeProvider.System);

        Assert.Equal(10_000, await ReadAsync(10_000));
        var error = await Assert.ThrowsAsync<RpcException>(() => ReadAsync(2_000_001));

        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.Contains("2000000 key-value pairs", error.Status.Detail, StringComparison.Ordinal);

        async Task<int> ReadAsync(int pairs) => await reads.RunAsync(new DefaultHttpContext(), pairs, static (count, report) =>
        {
            for (var i = 0; i < count; i++)
                report.OnPart(1);
            return count;
        });
    }

    [Fact]
    public async Task Rejects_a_read_that_scans_for_more_than_thirty_seconds()
    {
        var time = new FakeTimeProvider();
        var reads = new ReadScheduler(TestLimits.Create(), new(TestLimits.Create(), time), time);

        Assert.Equal(30, await ScanAsync(seconds: 30));
        var error = await Assert.ThrowsAsync<RpcException>(() => ScanAsync(seconds: 31));

        Assert.Equal(StatusCode.ResourceExhausted, error.StatusCode);
        Assert.Contains("30 seconds", error.Status.Detail, StringComparison.Ordinal);

        async Task<int> ScanAsync(int seconds) => await reads.RunAsync(new DefaultHttpContext(), seconds, (duration, report) =>
        {
            report.OnWork();
            time.Advance(TimeSpan.FromSeconds(duration));
            report.OnWork();
            return duration;
        });
    }

    [Theory]
    [InlineData(1)]
    [InlineData(10_000)]
    public async Task Disposes_of_what_a_read_has_kept_even_if_the_read_fails(int pairs)
    {
        var reads = new ReadScheduler(TestLimits.Create(), new(TestLimits.Create(), TimeProvider.System), TimeProvider.System);
        using var kept = new MemoryStream();

        await Assert.ThrowsAsync<InvalidDataException>(async () => await reads.RunAsync(new DefaultHttpContext(), pairs, Read));

        Assert.False(kept.CanRead);

        int Read(int count, ReadProgress report)
        {
            Assert.True(report.Keep(() => kept).CanRead);
            for (var i = 0; i < count; i++)
                report.OnPart(1);
            throw new InvalidDataException();
        }
    }
}
