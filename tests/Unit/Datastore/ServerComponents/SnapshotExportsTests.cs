// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Microsoft.Extensions.Time.Testing;
using Raft.InMemory;
using Raft.Limits.Tests;
using Raft.Server.Api.Administration;
using Raft.Server.Limits.Pacing;
using Raft.Serving;

namespace Raft.ServerComponents.Tests;

public sealed class SnapshotExportsTests
{
    [Fact]
    public async Task Clients_that_stop_reading_block_further_snapshots_only_until_a_timeout()
    {
        var time = new FakeTimeProvider();
        using var store = new ConcurrentStore(new InMemoryOrderedStore());
        var pace = new StorePace(() => false, TestLimits.Create().StoreWork, time);
        var exports = new SnapshotExports(TestLimits.Create(), new(), time);
        var stalled = Task.WhenAll(ExportAsync(Timeout.Infinite), ExportAsync(Timeout.Infinite));

        Assert.Equal(StatusCode.ResourceExhausted, (await Assert.ThrowsAsync<RpcException>(() => ExportAsync(0))).StatusCode);
        await Until.TrueAsync("the stalled exports are canceled", () =>
        {
            time.Advance(TimeSpan.FromMinutes(1));
            return stalled.IsCanceled;
        });
        await ExportAsync(0);

        Task ExportAsync(int delayMs) => exports.SendAsync(
            TestLimits.CallerOf("a"), store, () => pace.Begin(StorePace.YieldTime, CancellationToken.None),
            (_, ended) => Task.Delay(delayMs, ended), CancellationToken.None, CancellationToken.None);
    }
}
