// SPDX-License-Identifier: Apache-2.0

using Raft.Consensus;
using Raft.InMemory;
using Raft.Node.Ports;
using Raft.Storage.Log;

namespace Raft.Storage.Tests;

/// <summary>Compiles and runs the examples in the documentation of <see cref="DataDirectory"/> and <see cref="WriteAheadLog"/>.</summary>
[Collection("Locked files")]
public sealed class ExampleTests
{
    [Fact]
    public void A_new_directory_has_an_empty_log()
    {
        using var folder = new TemporaryFolder();
        var path = Path.Combine(folder.Path, "data");
        var options = new LogOptions { SegmentBytes = 64 * 1024 };
        var identity = new MemberIdentity { ClusterId = 1, MemberId = 1, Name = "raft-0", FormedCluster = false, InitialMembers = [] };

        using var directory = DataDirectory.Open(path);
        if (directory.Identity is null)
            directory.Initialize(identity, options); // only on the first start

        using var store = directory.OpenStore(new());
        var (log, recovered) = directory.OpenLog(options);
        log.Dispose(); // close the log and the store before the directory

        Assert.Empty(recovered.Entries);
    }

    [Fact]
    public void A_write_is_recovered_when_the_log_is_opened_again()
    {
        var (disk, options, identity) = (new InMemoryDisk(), new LogOptions { SegmentBytes = 64 * 1024 }, new LogIdentity(1, new(1)));
        var hardState = default(HardState) with { Term = new(2) };
        var isDurable = false;

        SegmentedLog.Create(disk, options, identity); // only on the first start
        var (log, recovered) = WriteAheadLog.Open(disk, options, identity);

        var write = new LogWrite(Sequence: 1, hardState, Entries: [], Snapshot: null);
        log.Append(write, (_, error) => isDurable = error is null); // the callback runs after the sync
        log.Dispose(); // completes the pending writes

        Assert.True(isDurable);
        (log, recovered) = WriteAheadLog.Open(disk, options, identity);
        log.Dispose();
        Assert.Equal(hardState, recovered.HardState);
    }

    [Theory]
    [InlineData("datastore/Storage/DataDirectory.cs")]
    [InlineData("datastore/Storage/Log/WriteAheadLog.cs")]
    public void The_documented_example_matches_the_test_code(string file) =>
        DocumentationExample.AssertTested(file, "tests/Unit/Datastore/Storage/ExampleTests.cs");
}
