// SPDX-License-Identifier: Apache-2.0

using System.Text;
using CsCheck;
using Raft.KeyValue.Ports;

namespace Raft.Storage.Tests;

/// <summary>Tests that every implementation of <see cref="IOrderedStore"/> must pass. Derive a class for each implementation.</summary>
public abstract class OrderedStoreContract
{
    protected abstract IOrderedStore Create();

    [Fact]
    public void Applies_batch_operations_in_order()
    {
        using var store = Create();
        Write(store, batch =>
        {
            batch.Put(B("a"), B("1"));
            batch.Put(B("a"), B("2"));
            batch.Put(B("b"), B("1"));
            batch.Delete(B("b"));
            batch.Put(B("c"), B("1"));
            batch.Delete(B("c"));
            batch.Put(B("c"), B("2"));
            batch.Put(B("empty"), B(""));
        });
        Assert.Equal(B("2"), store.Get(B("a")));
        Assert.Null(store.Get(B("b")));
        Assert.Equal(B("2"), store.Get(B("c")));
        Assert.Empty(store.Get(B("empty"))!);
        Assert.Null(store.Get(B("absent")));
    }

    [Fact]
    public void Modifying_the_input_buffers_after_a_write_does_not_change_the_stored_data()
    {
        using var store = Create();
        var (key, value) = (B("key"), B("value"));
        Write(store, batch => batch.Put(key, value));
        key[0] = value[0] = (byte)'?';
        Assert.Equal(B("value"), store.Get(B("key")));
    }

    [Fact]
    public void The_value_cursor_of_a_view_returns_its_large_values_in_order()
    {
        using var store = Create();
        using var empty = store.OpenView();
        foreach (var key in new[] { "V2", "V1", "H" })
            Write(store, batch => batch.Put(B(key), B(key)));
        using var view = store.OpenView();
        Write(store, batch => batch.Delete(B("V1")));

        using var cursor = view.OpenValueCursor();
        using var emptyCursor = empty.OpenValueCursor();
        Assert.True(cursor.SeekAtOrAfter(B("V")));
        Assert.Equal(B("V1"), cursor.Value.ToArray());
        Assert.True(cursor.MoveNext());
        Assert.Equal(B("V2"), cursor.Value.ToArray());
        Assert.False(cursor.MoveNext());
        Assert.False(emptyCursor.SeekAtOrAfter(B("V")));
    }

    [Fact]
    public void Orders_keys_as_unsigned_bytes()
    {
        using var store = Create();
        byte[][] keys = [[], [0], [0, 0], [0, 255], [1], [127], [128], [255], [255, 0], [255, 255]];
        Write(store, batch =>
        {
            foreach (var key in keys.Reverse())
            {
                batch.Put(key, key);
            }
        });
        Assert.Equal(keys, Keys(store));
    }

    [Fact]
    public void Cursors_seek_and_move_in_both_directions()
    {
        using var store = Create();
        Write(store, batch =>
        {
            foreach (var key in new[] { "b", "d", "f" })
            {
                batch.Put(B(key), B(key + "!"));
            }
        });
        using var cursor = store.OpenCursor();
        Assert.Equal("b", Seek(cursor.SeekAtOrAfter(B("a")), cursor));
        Assert.Equal("b", Seek(cursor.SeekAtOrAfter(B("b")), cursor));
        Assert.Equal("d", Seek(cursor.SeekAtOrAfter(B("c")), cursor));
        Assert.False(cursor.SeekAtOrAfter(B("g")));
        Assert.Equal("d", Seek(cursor.SeekAtOrAfter(B("d")), cursor));
        Assert.Equal("d!", Encoding.UTF8.GetString(cursor.Value));
        Assert.Equal("f", Seek(cursor.MoveNext(), cursor));
        Assert.False(cursor.MoveNext());
        Assert.Equal("b", Seek(cursor.SeekAtOrAfter([]), cursor));
    }

    [Fact]
    public void Views_and_cursors_do_not_see_later_writes()
    {
        using var store = Create();
        Write(store, batch => batch.Put(B("a"), B("old")));
        using var view = store.OpenView();
        using var cursor = store.OpenCursor();
        Write(store, batch =>
        {
            batch.Put(B("a"), B("new"));
            batch.Put(B("b"), B("new"));
        });
        Assert.Equal(B("old"), view.Get(B("a")));
        Assert.Null(view.Get(B("b")));
        Assert.Equal([B("a")], Keys(view));
        Assert.True(cursor.SeekAtOrAfter([]));
        Assert.Equal(B("old"), cursor.Value.ToArray());
        Assert.False(cursor.MoveNext());
        Assert.Equal(B("new"), store.Get(B("a")));
    }

    [Fact]
    public void Behaves_like_a_sorted_map_for_random_writes() =>
        Gen.Int.Seeded().Sample(seed =>
        {
            var random = new Random(seed);
            using var store = Create();
            var model = new SortedDictionary<byte[], byte[]>(Comparer<byte[]>.Create((x, y) => x.AsSpan().SequenceCompareTo(y)));
            for (var round = 0; round < 20; round++)
            {
                Write(store, batch => RandomBatch(random, batch, model));
                using var view = store.OpenView();
                var expected = model.ToList();
                Write(store, batch => RandomBatch(random, batch, model));
                Assert.Equal(expected.Select(pair => pair.Key), Keys(view));
                var probe = RandomKey(random);
                using var cursor = view.OpenCursor();
                var after = expected.Where(pair => pair.Key.AsSpan().SequenceCompareTo(probe) >= 0).Take(1).ToList();
                Assert.Equal(after.Count > 0, cursor.SeekAtOrAfter(probe));
                Assert.True(after.Count == 0 || cursor.Value.SequenceEqual(after[0].Value));
                Assert.Equal(model.GetValueOrDefault(probe), store.Get(probe));
            }

            Assert.Equal(model.Keys, Keys(store));
        }, iter: 20, threads: 1);

    protected static byte[] B(string text) => Encoding.UTF8.GetBytes(text);

    protected static void Write(IOrderedStore store, Action<OrderedBatch> fill)
    {
        var batch = new OrderedBatch();
        fill(batch);
        store.Write(batch);
    }

    protected static List<byte[]> Keys(IOrderedReader reader)
    {
        var keys = new List<byte[]>();
        using var cursor = reader.OpenCursor();
        for (var isValid = cursor.SeekAtOrAfter([]); isValid; isValid = cursor.MoveNext())
        {
            keys.Add(cursor.Key.ToArray());
        }

        return keys;
    }

    private static string Seek(bool found, IOrderedCursor cursor) => found ? Encoding.UTF8.GetString(cursor.Key) : "none";

    private static byte[] RandomKey(Random random)
    {
        var key = new byte[random.Next(3)];
        for (var i = 0; i < key.Length; i++)
        {
            key[i] = (byte)(random.Next(4) * 85);
        }

        return key;
    }

    private static void RandomBatch(Random random, OrderedBatch batch, SortedDictionary<byte[], byte[]> model)
    {
        for (var count = random.Next(6); count > 0; count--)
        {
            var key = RandomKey(random);
            switch (random.Next(7))
            {
                case 6:
                    byte[] end = [.. key, (byte)random.Next(256)];
                    batch.DeleteRange(key, end);
                    model.Keys.Where(other => model.Comparer.Compare(key, other) <= 0 && model.Comparer.Compare(other, end) < 0).ToList()
                        .ForEach(other => model.Remove(other));
                    break;
                case 0 or 1:
                    batch.Delete(key);
                    model.Remove(key);
                    break;
                default:
                    var value = new byte[random.Next(20)];
                    random.NextBytes(value);
                    batch.Put(key, value);
                    model[key] = value;
                    break;
            }
        }
    }
}
