// SPDX-License-Identifier: Apache-2.0

using System.Buffers.Binary;
using CsCheck;
using Raft.KeyValue.Ports;
using Raft.Serving.Caching;

namespace Raft.Serving.Tests;

/// <summary>Verifies that the cache returns exactly the version that a view would find in the ordered store, or nothing.</summary>
[Trait("Cases", "scaled")]
public sealed class VersionCacheTests
{
    private const long Small = 64 * 1024;

    private readonly VersionCache _cache = CreateCache(Small);

    [Fact]
    public void A_committed_version_is_cached_for_views_at_its_revision()
    {
        Commit(2, "a", "1");

        Assert.Equal((true, "1"), Get("a", at: 2));
        Assert.False(Get("b", at: 2).IsKnown);
    }

    [Fact]
    public void Few_keys_take_little_memory()
    {
        var batch = new OrderedBatch();
        for (var key = 0; key < 1_000; key++)
            batch.Put(Key($"{key}"), new byte[256]);
        var before = GC.GetAllocatedBytesForCurrentThread();

        CreateCache(40 << 20).Update(batch, revision: 2);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 3 << 20);
    }

    [Fact]
    public void A_growing_cache_keeps_its_versions_and_revives_none()
    {
        for (var key = 0; key < 500; key++)
        {
            Commit(2, $"{key}", "old");
            Commit(2, $"{key}", key % 3 == 0 ? null : $"a longer value {key}");
        }

        Assert.All(Enumerable.Range(0, 500), key => Assert.Equal(key % 3 == 0 ? null : $"a longer value {key}", Get($"{key}", at: 2).Pair));
    }

    [Fact]
    public void A_view_does_not_see_versions_cached_at_a_later_revision()
    {
        Commit(2, "a", "1");
        Commit(3, "a", "2");

        Assert.False(Get("a", at: 2).IsKnown);
        Assert.Equal((true, "2"), Get("a", at: 3));
    }

    [Fact]
    public void Deleting_a_key_evicts_its_cached_version()
    {
        Commit(2, "a", "1");
        Commit(2, "a", null);

        Assert.False(Get("a", at: 2).IsKnown);
        Assert.False(Get("a", at: 3).IsKnown);
    }

    /// <summary>
    /// A slow reader must not cache a version that was overwritten during the read, even if the cache has evicted the new version.
    /// </summary>
    [Fact]
    public void Does_not_cache_a_version_read_from_a_stale_view()
    {
        Commit(2, "a", "1");
        Commit(3, "a", null);
        for (var other = 0; other < 1_000; other++)
            Commit(4 + other, $"other{other}", new string('x', 200));
        Assert.False(Get("a", at: 1_003).IsKnown);

        _cache.Add(Key("a"), revision: 2, "1"u8);

        Assert.False(Get("a", at: 1_003).IsKnown);
    }

    [Fact]
    public void Versions_added_by_readers_are_hidden_from_earlier_views()
    {
        Commit(5, "other", "x");

        _cache.Add(Key("a"), revision: 5, "1"u8);

        Assert.Equal((true, "1"), Get("a", at: 5));
        Assert.False(Get("a", at: 4).IsKnown);
    }

    /// <summary>During snapshot installation, a view can contain the snapshot's data before the cache has been reset.</summary>
    [Fact]
    public void Views_newer_than_the_last_known_commit_bypass_the_cache()
    {
        Commit(2, "a", "1");

        Assert.False(Get("a", at: 9).IsKnown);
        _cache.Add(Key("b"), revision: 9, "2"u8);
        _cache.Reset(9);

        Assert.False(Get("a", at: 9).IsKnown);
        Assert.False(Get("b", at: 9).IsKnown);
        _cache.Add(Key("a"), revision: 2, "1"u8);
        Assert.False(Get("a", at: 9).IsKnown);
    }

    [Fact]
    public void Does_not_cache_large_values_or_keys_from_other_keyspaces()
    {
        Commit(2, "a", "1");
        Commit(3, "a", new string('x', (int)Small));
        Assert.False(Get("a", at: 3).IsKnown);
        Assert.Null(_cache.Get("mstate"u8, revision: 3));
    }

    /// <summary>The simulator must be able to reproduce which versions are evicted.</summary>
    [Fact]
    public void Eviction_is_deterministic()
    {
        var cache = CreateCache(4 * Small);
        var batch = new OrderedBatch();
        for (var key = 0; key < 5_000; key++)
            batch.Put(Key($"key{key}"), Bytes(new string('x', 100)));
        cache.Update(batch, revision: 2);

        var first = Enumerable.Range(0, 5_000).First(key => cache.Get(Key($"key{key}"), revision: 2) is not null);
        var known = Enumerable.Range(0, 5_000).Count(key => cache.Get(Key($"key{key}"), revision: 2) is not null);
        Assert.Equal((3170, 1820), (first, known));
    }

    /// <summary>Compares random commits and reads with a complete history of all versions.</summary>
    [Fact]
    public void Returns_the_version_visible_to_each_view_in_random_histories()
    {
        Gen.Int[0, int.MaxValue].Seeded().Sample(
            seed =>
            {
                var random = new Random(seed);
                var cache = CreateCache(Small);
                var history = new List<Dictionary<string, string>> { new(), new() };
                var known = 0;
                for (var step = 0; step < 2_000; step++)
                {
                    var revision = history.Count - 1;
                    if (random.Next(3) == 0)
                    {
                        var next = new Dictionary<string, string>(history[revision]);
                        var batch = new OrderedBatch();
                        for (var writes = random.Next(1, 4); writes > 0; writes--)
                        {
                            var name = $"key{random.Next(40)}";
                            if (random.Next(4) == 0)
                            {
                                next.Remove(name);
                                batch.Delete(Key(name));
                            }
                            else
                            {
                                next[name] = $"{step}{new string('x', random.Next(4) * random.Next(700))}";
                                batch.Put(Key(name), Bytes(next[name]));
                            }
                        }

                        cache.Update(batch, revision + 1);
                        history.Add(next);
                    }
                    else
                    {
                        var name = $"key{random.Next(40)}";
                        var view = Math.Max(1, revision - random.Next(4) * random.Next(4));
                        var expected = history[view].GetValueOrDefault(name);
                        if (cache.Get(Key(name), view) is { } version)
                        {
                            known++;
                            Assert.Equal(expected, System.Text.Encoding.ASCII.GetString(version));
                        }
                        else if (expected is not null)
                        {
                            cache.Add(Key(name), view, Bytes(expected));
                        }
                    }
                }

                Assert.True(known > 100, $"only {known} reads used the cache");
            },
            iter: RandomCases.Scale(50));
    }

    private static VersionCache CreateCache(long bytes)
    {
        var cache = new VersionCache(bytes);
        cache.Reset(1);
        return cache;
    }

    private void Commit(long revision, string key, string? value)
    {
        var batch = new OrderedBatch();
        if (value is null)
            batch.Delete(Key(key));
        else
            batch.Put(Key(key), Bytes(value));
        batch.Put("mstate"u8.ToArray(), BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(revision)));
        _cache.Update(batch, revision);
    }

    private (bool IsKnown, string? Pair) Get(string key, long at) => _cache.Get(Key(key), at) is { } version
        ? (true, System.Text.Encoding.ASCII.GetString(version))
        : (false, null);

    private static byte[] Key(string key) => Bytes("k" + key);

    private static byte[] Bytes(string text) => System.Text.Encoding.ASCII.GetBytes(text);
}
