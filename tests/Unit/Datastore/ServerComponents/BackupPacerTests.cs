// SPDX-License-Identifier: Apache-2.0

using Microsoft.Extensions.Time.Testing;
using Raft.Server.Archiving;

namespace Raft.ServerComponents.Tests;

public sealed class BackupPacerTests
{
    [Theory]
    [InlineData(100, false, 0, 0)]
    [InlineData(100, true, 250, 190)]
    [InlineData(5_000, false, 250, 190)]
    public void A_backup_pauses_only_while_the_member_is_busy(long requestsPerSecond, bool isUnderLoad, int sendingMs, int hashingMs)
    {
        var time = new FakeTimeProvider();
        var load = (Requests: 1_000_000L, IsUnderLoad: false);
        var pacer = new BackupPacer(() => load, processors: 2, time);

        load = (load.Requests + requestsPerSecond, isUnderLoad);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(sendingMs, pacer.GetPauseAfterSending(1 << 20).TotalMilliseconds);
        Assert.Equal(hashingMs, pacer.GetPauseAfterHashing(TimeSpan.FromMilliseconds(10)).TotalMilliseconds);

        load.IsUnderLoad = false;
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.Zero, pacer.GetPauseAfterSending(1 << 20));
    }

    [Fact]
    public void Pacing_ends_after_twenty_minutes()
    {
        var time = new FakeTimeProvider();
        var pacer = new BackupPacer(() => (0, IsUnderLoad: true), processors: 2, time);

        time.Advance(TimeSpan.FromMinutes(20));

        Assert.Equal(TimeSpan.Zero, pacer.GetPauseAfterSending(1 << 20));
    }
}
