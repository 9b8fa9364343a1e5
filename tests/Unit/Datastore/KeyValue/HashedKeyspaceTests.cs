// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Layout;
using Raft.KeyValue.Maintenance;
using Raft.KeyValue.Ports;

namespace Raft.KeyValue.Tests;

/// <summary>Members could differ unnoticed in a keyspace that no hash covers.</summary>
public sealed class HashedKeyspaceTests
{
    /// <summary>The <see cref="HistoryHash"/> covers the versions that these keyspaces store, regardless of their placement.</summary>
    private static readonly byte[] WithVersions =
        [KeyLayout.Current, KeyLayout.Deleted, KeyLayout.Values, KeyLayout.Changes, KeyLayout.Index];

    /// <summary>These can differ between stores with the same data, after a restore or during a compaction or a conversion.</summary>
    private static readonly byte[] Local = [KeyLayout.Node, KeyLayout.Times, KeyLayout.Conversion.Span[0]];

    /// <summary>The other keyspaces that the layout declares, and those of its fixed keys and prefixes.</summary>
    public static TheoryData<char> Keyspaces =>
    [
        .. typeof(KeyLayout).GetFields().Select(declared => declared.GetValue(null))
            .Select(value => value is ReadOnlyMemory<byte> key ? key.Span[0] : value)
            .OfType<byte>().Except(WithVersions).Select(keyspace => (char)keyspace),
    ];

    [Theory]
    [MemberData(nameof(Keyspaces))]
    public void A_record_changes_the_state_hash_unless_its_keyspace_is_local(char keyspace)
    {
        var store = new TestStore();
        var before = GetHash(store);
        var batch = new OrderedBatch();
        batch.Put(KeyLayout.Prefixed((byte)keyspace, "key"u8), "value"u8.ToArray());

        store.Disk.Write(batch);

        var isLocal = Local.Contains((byte)keyspace);
        var isHashed = GetHash(store) != before;
        Assert.True(isHashed != isLocal, $"Name the keyspace '{keyspace}' either in CompleteStateHash or in this test.");
    }

    private static string GetHash(TestStore store)
    {
        using var view = store.Store.OpenView();
        return view.HashState(read: _ => { }).StateHash.ToBase64();
    }
}
