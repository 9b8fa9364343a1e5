// SPDX-License-Identifier: Apache-2.0

using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.KeyValue.Tests;

public sealed class RaiseRevisionTests
{
    private readonly TestStore _store = new();

    [Fact]
    public void Raising_the_revision_compacts_the_store_and_is_idempotent()
    {
        _store.Put("a", "1");

        Assert.Equal(1000, _store.Do<CompactionResponse>(new RaiseRevisionRequest { Revision = 1000 }).Header.Revision);
        _store.Put("a", "2");
        _store.Do<CompactionResponse>(new RaiseRevisionRequest { Revision = 1000 });

        var restarted = new KeyValueStore(_store.Disk.Clone());
        Assert.Equal((1001, 1000), (restarted.Revision, restarted.CompactedRevision));
    }

    [Fact]
    public void Rejects_a_revision_that_could_overflow() =>
        Assert.Equal(StoreError.RevisionTooLarge, _store.GetError(new RaiseRevisionRequest { Revision = long.MaxValue }));
}
