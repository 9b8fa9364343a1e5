// SPDX-License-Identifier: Apache-2.0

using CsCheck;

namespace Raft.KeyValue.Tests;

/// <summary>Tests the hash that is used to compare members whose applied and compacted revisions differ.</summary>
[Trait("Cases", "scaled")]
public sealed class HashTests
{
    [Fact]
    public void Stores_with_the_same_history_have_the_same_hash_regardless_of_later_commands_and_compaction() =>
        Gen.Select(Gen.Int[0, 40], Gen.Int[0, 1000], Gen.Int[0, 1000], Gen.Int[1, 50])
        .Seeded().Sample((ahead, leftCompaction, rightCompaction, steps) =>
        {
            var (left, right) = (new TestStore(), new TestStore());
            for (var i = 0; i < 40 + ahead; i++)
            {
                Change(right, i);
                if (i < 40)
                    Change(left, i);
            }

            Compact(left, leftCompaction, steps);
            Compact(right, rightCompaction, steps);
            var revision = Math.Min(left.Revision, right.Revision);
            var compacted = Math.Max(left.Store.CompactedRevision, right.Store.CompactedRevision);
            if (compacted > revision)
                return;

            Assert.Equal(GetHash(left, compacted, revision), GetHash(right, compacted, revision));
        }, iter: RandomCases.Scale(300));

    [Fact]
    public void Stores_with_different_histories_hash_differently_until_the_difference_is_compacted()
    {
        var (one, other) = (new TestStore(), new TestStore());
        one.Put("a", "1");
        other.Put("a", "2");
        foreach (var store in new[] { one, other })
        {
            store.Put("b", "1");
            store.Put("a", "3");
        }

        Assert.NotEqual(GetHash(one, -1, 4), GetHash(other, -1, 4));
        Assert.NotEqual(GetHash(one, 3, 4), GetHash(other, 3, 4));
        Assert.Equal(GetHash(one, 4, 4), GetHash(other, 4, 4));
    }

    [Fact]
    public void Hashing_the_full_revision_range_gives_the_same_result_as_HashKV()
    {
        var store = new TestStore();
        store.Put("a", "1");
        store.Put("a", "2");
        var readBytes = 0;
        using var view = store.Store.OpenView();

        Assert.Equal(view.HashKv(0).Response!.Hash, view.HashBetween(-1, 3, bytes => readBytes += bytes).HashKv);

        Assert.True(readBytes > 4);
        Assert.Throws<ArgumentOutOfRangeException>(() => view.HashBetween(-1, 4, _ => { }));
        Assert.Throws<ArgumentOutOfRangeException>(() => view.HashBetween(3, 2, _ => { }));
    }

    private static uint GetHash(TestStore store, long compacted, long revision)
    {
        using var view = store.Store.OpenView();
        return view.HashBetween(compacted, revision, _ => { }).HashKv;
    }

    /// <summary>Applies a deterministic change derived from the given number.</summary>
    private static void Change(TestStore store, int number)
    {
        var key = ((char)('a' + (number % 5))).ToString();
        if (number % 7 == 3)
            store.Delete(key);
        else
            store.Put(key, $"{number}");
    }

    private static void Compact(TestStore store, int perMille, int steps)
    {
        if (perMille == 0)
            return;
        store.Compact(Math.Max(1, store.Revision * perMille / 1000));
        store.Store.CompactStep(steps);
    }
}
