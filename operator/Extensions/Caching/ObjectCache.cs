// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.IO.Compression;
using System.Text;
using k8s;
using k8s.Models;

namespace Raft.Operator.Extensions.Caching;

/// <summary>The cached objects of one type, grouped by their owner. Only the informer modifies the cache; any thread can read it.</summary>
/// <remarks>Objects are stored as compressed JSON to save memory. Each read returns a new copy.</remarks>
/// <param name="getOwner">Returns the name of an object's owner in the same namespace, or null if it has no owner.</param>
internal sealed class ObjectCache<T>(Func<T, string?> getOwner, TimeProvider time)
    where T : IKubernetesObject<V1ObjectMeta>
{
    /// <summary>How long <see cref="HasSeen"/> remembers a superseded resource version.</summary>
    private static readonly TimeSpan SupersededLifetime = TimeSpan.FromSeconds(60);

    private readonly ConcurrentDictionary<ObjectKey, ImmutableDictionary<string, Entry>> _owners = new();
    private readonly Dictionary<ObjectKey, ObjectKey> _ownerOf = [];
    private readonly Lock _ownerOfLock = new();
    private readonly ConcurrentDictionary<(ObjectKey Key, string Version), bool> _superseded = new();
    private readonly Queue<(DateTimeOffset Time, (ObjectKey Key, string Version) Version)> _supersededOrder = new();

    private sealed record Entry(byte[] CompressedJson, string Uid, string Version, bool IsBeingDeleted)
    {
        public T Read()
        {
            using var stream = new BrotliStream(new MemoryStream(CompressedJson), CompressionMode.Decompress);
            return KubernetesJson.Deserialize<T>(stream);
        }
    }

    /// <summary>
    /// Raised with the last cached state of an object when it is removed. Handlers block the watch, so they must return quickly.
    /// </summary>
    public event Action<T>? Removed;

    /// <summary>Raised with each new version of an object. Like <see cref="Removed"/>, it blocks the watch.</summary>
    public event Action<T>? Stored;

    /// <summary>The owners that have objects.</summary>
    public IEnumerable<ObjectKey> Owners => _owners.Keys;

    /// <summary>Returns the owner's object with the given name, or null if it is not cached.</summary>
    public T? Get(ObjectKey owner, string name) => OfOwner(owner).TryGetValue(name, out var entry) ? entry.Read() : default;

    /// <summary>Returns an object regardless of its owner, or null if it is not cached.</summary>
    public T? Find(ObjectKey key)
    {
        Entry? entry;
        lock (_ownerOfLock)
            entry = _ownerOf.TryGetValue(key, out var owner) ? OfOwner(owner)[key.Name] : null;
        return entry is null ? default : entry.Read();
    }

    /// <summary>Returns the resource version of an object, or null if the object is not cached.</summary>
    public string? GetVersion(ObjectKey owner, string name) => OfOwner(owner).GetValueOrDefault(name)?.Version;

    /// <summary>Returns a consistent snapshot of the owner's objects.</summary>
    public IEnumerable<T> List(ObjectKey owner) => OfOwner(owner).Values.Select(entry => entry.Read());

    /// <summary>Returns the objects of all owners.</summary>
    public IEnumerable<T> ListAll() => _owners.Keys.SelectMany(List);

    public IEnumerable<T> ListNamespace(string @namespace) => _owners.Keys.Where(owner => owner.Namespace == @namespace).SelectMany(List);

    /// <summary>Whether the cache has observed the given resource version of an object, even if it has since been superseded.</summary>
    /// <remarks>Kubernetes defines resource versions as opaque strings, so they can only be compared for equality.</remarks>
    public bool HasSeen(ObjectKey owner, string name, string version) =>
        GetVersion(owner, name) == version
        || _superseded.ContainsKey((new ObjectKey(owner.Namespace, name), version));

    /// <summary>Whether the cache shows the object with this UID as deleted or terminating.</summary>
    public bool HasSeenDeletion(ObjectKey owner, string name, string uid) =>
        OfOwner(owner).GetValueOrDefault(name) is not { } entry || entry.Uid != uid || entry.IsBeingDeleted;

    /// <summary>
    /// Applies a watch event and returns the affected owners. If the owner changed, returns both the old and the new owner.
    /// </summary>
    public IReadOnlyCollection<ObjectKey> Apply(WatchEventType type, T target)
    {
        var key = ObjectKey.Of(target);
        return type == WatchEventType.Deleted || getOwner(target) is not { } owner
            ? Apply(key, null, default)
            : Apply(key, new ObjectKey(key.Namespace, owner), target);
    }

    /// <summary>
    /// Replaces the cache contents with a list result and returns the affected owners. Replacing the contents also picks up deletions that
    /// an interrupted watch missed.
    /// </summary>
    public IReadOnlyCollection<ObjectKey> Replace(IReadOnlyCollection<T> objects)
    {
        var keys = objects.Select(target => ObjectKey.Of(target)).ToHashSet();
        HashSet<ObjectKey> changed = [];
        foreach (var missing in _ownerOf.Keys.Where(key => !keys.Contains(key)).ToList())
            changed.UnionWith(Apply(missing, null, default));
        foreach (var target in objects)
            changed.UnionWith(Apply(WatchEventType.Modified, target));
        return changed;
    }

    /// <summary>Stores an object, or removes it if it has no owner.</summary>
    private List<ObjectKey> Apply(ObjectKey key, ObjectKey? owner, T? target)
    {
        if (owner is { } current && GetVersion(current, key.Name) == target?.Metadata.ResourceVersion)
            return [];
        using var locked = _ownerOfLock.EnterScope();
        List<ObjectKey> changed = [];
        if (_ownerOf.Remove(key, out var previous))
        {
            Supersede(key, OfOwner(previous)[key.Name].Version);
            if (previous != owner)
                Remove(previous, key.Name);
            changed.Add(previous);
        }

        if (owner is { } next && target is not null)
        {
            _ownerOf[key] = next;
            _owners[next] = OfOwner(next).SetItem(key.Name, new Entry(
                Compress(target), target.Metadata.Uid, target.Metadata.ResourceVersion, target.Metadata.DeletionTimestamp is not null));
            if (next != previous)
                changed.Add(next);
            Stored?.Invoke(target);
        }

        return changed;
    }

    private static byte[] Compress(T target)
    {
        // Use Brotli, because Deflate's large native allocations fragmented the glibc heap by more than 100 MiB with 1,000 clusters.
        var json = Encoding.UTF8.GetBytes(KubernetesJson.Serialize((object)target));
        var buffer = new byte[BrotliEncoder.GetMaxCompressedLength(json.Length)];
        return BrotliEncoder.TryCompress(json, buffer, out var length, quality: 1, window: 12)
            ? buffer[..length]
            : throw new InvalidOperationException($"failed to compress {ObjectKey.Of(target)}");
    }

    private ImmutableDictionary<string, Entry> OfOwner(ObjectKey owner) =>
        _owners.GetValueOrDefault(owner) ?? ImmutableDictionary<string, Entry>.Empty;

    private void Remove(ObjectKey owner, string name)
    {
        Removed?.Invoke(OfOwner(owner)[name].Read());
        var remaining = OfOwner(owner).Remove(name);
        if (remaining.IsEmpty)
            _owners.TryRemove(owner, out _);
        else
            _owners[owner] = remaining;
    }

    private void Supersede(ObjectKey key, string version)
    {
        var now = time.GetUtcNow();
        _superseded[(key, version)] = true;
        _supersededOrder.Enqueue((now, (key, version)));
        while (_supersededOrder.TryPeek(out var oldest) && now - oldest.Time > SupersededLifetime)
            _superseded.TryRemove(_supersededOrder.Dequeue().Version, out _);
    }
}
