// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;
using Raft.Operator.Extensions.Caching;

namespace Raft.Operator.Extensions.Tests.Caching;

public sealed class ObjectCacheTests
{
    private static readonly ObjectKey Owner = new("space", "owner");

    private readonly FakeTimeProvider _time = new();
    private readonly ObjectCache<V1ConfigMap> _cache;

    public ObjectCacheTests() => _cache = NewCache(_time);

    [Fact]
    public void A_relist_removes_objects_whose_delete_event_was_missed()
    {
        _cache.Replace([Object("a"), Object("b")]);

        Assert.Equal([Owner], _cache.Replace([Object("b")]));

        Assert.Equal(["b"], _cache.List(Owner).Select(each => each.Metadata.Name));
    }

    [Fact]
    public void Reports_a_change_only_if_the_resource_version_differs()
    {
        _cache.Replace([Object("a", version: "1")]);

        Assert.Empty(_cache.Replace([Object("a", version: "1")]));
        Assert.Empty(_cache.Apply(WatchEventType.Modified, Object("a", version: "1")));
        Assert.Equal([Owner], _cache.Apply(WatchEventType.Modified, Object("a", version: "2")));
    }

    [Fact]
    public void Changing_the_owner_label_moves_an_object_to_the_new_owner()
    {
        _cache.Replace([Object("a", version: "1")]);

        Assert.Equal([Owner, new("space", "other")], _cache.Apply(WatchEventType.Modified, Object("a", version: "2", owner: "other")));
        Assert.Empty(_cache.List(Owner));

        // When an object's label is removed, a filtered watch reports a deletion, and the object in that event may lack the label.
        Assert.Equal([new("space", "other")], _cache.Apply(WatchEventType.Deleted, Object("a", version: "3", owner: null)));
        Assert.Empty(_cache.ListAll());
    }

    [Fact]
    public void Remembers_a_superseded_resource_version_for_a_limited_time()
    {
        _cache.Replace([Object("a", version: "x")]);
        Assert.False(_cache.HasSeen(Owner, "a", "y"));

        _cache.Apply(WatchEventType.Modified, Object("a", version: "y"));
        _cache.Apply(WatchEventType.Modified, Object("a", version: "z"));
        Assert.True(_cache.HasSeen(Owner, "a", "y"));
        Assert.True(_cache.HasSeen(Owner, "a", "z"));

        _time.Advance(TimeSpan.FromMinutes(2));
        _cache.Apply(WatchEventType.Modified, Object("a", version: "0"));
        Assert.False(_cache.HasSeen(Owner, "a", "y"));
    }

    [Fact]
    public void The_cache_matches_the_last_list_after_any_sequence_of_lists()
    {
        var list = Gen.Select(Gen.Int[0, 9], Gen.Int[0, 2], Gen.Int[0, 3], (name, owner, version) => Object($"n{name}", $"{version}", $"o{owner}"))
            .List[0, 12].Select(objects => objects.DistinctBy(each => each.Metadata.Name).ToList());
        Gen.Select(list, list).Seeded().Sample((before, after) =>
        {
            var cache = NewCache(TimeProvider.System);
            cache.Replace(before);
            cache.Replace(after);
            Assert.Equal(Describe(after), Describe(cache.ListAll()));
        });
    }

    private static ObjectCache<V1ConfigMap> NewCache(TimeProvider time) => new(target => target.GetLabel("owner"), time);

    /// <summary>Returns the sorted names and resource versions, which are sufficient to compare two sets of objects.</summary>
    private static IEnumerable<string> Describe(IEnumerable<V1ConfigMap> objects) =>
        objects.Select(each => $"{each.Metadata.Name}@{each.Metadata.ResourceVersion}").Order(StringComparer.Ordinal);

    internal static V1ConfigMap Object(string name, string version = "1", string? owner = "owner", string uid = "uid") => new()
    {
        Metadata = new V1ObjectMeta
        {
            Name = name,
            NamespaceProperty = "space",
            Uid = uid,
            ResourceVersion = version,
            Labels = owner is null ? null : new Dictionary<string, string> { ["owner"] = owner },
        },
    };
}
