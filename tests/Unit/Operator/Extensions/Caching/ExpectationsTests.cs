// SPDX-License-Identifier: Apache-2.0

using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Raft.Operator.Extensions.Caching;

namespace Raft.Operator.Extensions.Tests.Caching;

/// <summary>Tests the expectations that keep the operator from planning until the caches reflect its own writes.</summary>
public sealed class ExpectationsTests
{
    private static readonly ObjectKey Owner = new("space", "owner");

    private readonly FakeTimeProvider _time = new();
    private readonly DelayedInformer _informer;
    private readonly Expectations _expectations;

    public ExpectationsTests()
    {
        _informer = new DelayedInformer(_time);
        _expectations = new Expectations([_informer], new CacheMetrics(new()), new(new(), NullLogger<Recoveries>.Instance), _time);
    }

    private static CancellationToken Stop => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_write_expectation_is_fulfilled_once_the_cache_has_seen_the_written_version()
    {
        _expectations.AddWritten(Owner, ObjectCacheTests.Object("a", "2"));
        Assert.False(await _expectations.AreFulfilledAsync(Owner, Stop));
        Assert.True(await _expectations.AreFulfilledAsync(new("space", "another owner"), Stop));

        _informer.Cache.Apply(WatchEventType.Modified, ObjectCacheTests.Object("a", "1"));
        Assert.False(await _expectations.AreFulfilledAsync(Owner, Stop));

        _informer.Cache.Apply(WatchEventType.Modified, ObjectCacheTests.Object("a", "2"));
        _informer.Cache.Apply(WatchEventType.Modified, ObjectCacheTests.Object("a", "3"));
        Assert.True(await _expectations.AreFulfilledAsync(Owner, Stop));
        Assert.Equal(0, _informer.Refreshes);
    }

    [Fact]
    public async Task A_deletion_expectation_is_fulfilled_once_the_deleted_UID_leaves_the_cache()
    {
        _informer.Cache.Replace([ObjectCacheTests.Object("a", uid: "old")]);
        _expectations.AddDeleted<V1ConfigMap>(Owner, "a", "old");
        Assert.False(await _expectations.AreFulfilledAsync(Owner, Stop));

        _informer.Cache.Replace([ObjectCacheTests.Object("a", "2", uid: "new")]);
        Assert.True(await _expectations.AreFulfilledAsync(Owner, Stop));
    }

    [Fact]
    public async Task An_expired_expectation_triggers_a_relist()
    {
        _expectations.AddWritten(Owner, ObjectCacheTests.Object("a", "2"));
        _time.Advance(Expectations.Timeout);

        Assert.True(await _expectations.AreFulfilledAsync(Owner, Stop));
        Assert.Equal(1, _informer.Refreshes);
    }

    [Fact]
    public async Task A_relist_fulfills_only_the_expectations_recorded_before_it()
    {
        _expectations.AddWritten(Owner, ObjectCacheTests.Object("a", "2"));
        _time.Advance(TimeSpan.FromSeconds(1));
        _informer.ListedAt = _time.GetTimestamp();
        Assert.True(await _expectations.AreFulfilledAsync(Owner, Stop));

        _expectations.AddWritten(Owner, ObjectCacheTests.Object("a", "4"));
        Assert.False(await _expectations.AreFulfilledAsync(Owner, Stop));
    }

    private sealed class DelayedInformer(TimeProvider time) : IInformer
    {
        public event Action<ObjectKey>? Changed
        {
            add { }
            remove { }
        }

        public ObjectCache<V1ConfigMap> Cache { get; } = new(target => target.GetLabel("owner"), time);

        public string? Problem => null;

        public long ListedAt { get; set; }

        public int Refreshes { get; private set; }

        public IEnumerable<ObjectKey> Owners => [];

        public Type ObjectType => typeof(V1ConfigMap);

        public Task Synchronized => Task.CompletedTask;

        public Task RunAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task RefreshAsync(CancellationToken cancellationToken)
        {
            Refreshes++;
            return Task.CompletedTask;
        }

        public bool HasSeen(ObjectKey owner, string name, string version) => Cache.HasSeen(owner, name, version);

        public bool HasSeenDeletion(ObjectKey owner, string name, string uid) => Cache.HasSeenDeletion(owner, name, uid);
    }
}
