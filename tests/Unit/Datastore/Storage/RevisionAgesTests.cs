// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;

namespace Raft.Storage.Tests;

public sealed class RevisionAgesTests
{
    private readonly InMemoryDisk _disk = new();

    [Fact]
    public void The_ages_apply_only_to_the_data_for_which_they_were_written()
    {
        Assert.Empty(RevisionAgesFile.Read(_disk, directoryId: 7));
        RevisionAgesFile.Write(_disk, directoryId: 7, [new(Revision: 5, Milliseconds: 9)]);

        Assert.Equal([new(5, 9)], RevisionAgesFile.Read(_disk, directoryId: 7));
        Assert.Empty(RevisionAgesFile.Read(_disk, directoryId: 8));
    }

    [Fact]
    public void A_damaged_file_is_ignored()
    {
        Disk.AtomicFile.Write(_disk, RevisionAgesFile.Name, "{"u8);
        Assert.Empty(RevisionAgesFile.Read(_disk, directoryId: 7));
    }
}
