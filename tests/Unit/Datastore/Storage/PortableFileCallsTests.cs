// SPDX-License-Identifier: Apache-2.0

using Raft.Storage.Disk;

namespace Raft.Storage.Tests;

public sealed class PortableFileCallsTests
{
    [Fact]
    public void A_failed_sync_is_reported()
    {
        using var unsyncable = File.OpenHandle("/dev/null", FileMode.Open, FileAccess.Write, FileShare.ReadWrite);

        var error = Assert.Throws<IOException>(() => new PortableFileCalls().SyncData(unsyncable, "/dev/null"));

        Assert.Contains("fsync of '/dev/null' failed", error.Message, StringComparison.Ordinal);
    }
}
