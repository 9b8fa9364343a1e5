// SPDX-License-Identifier: Apache-2.0

using Raft.InMemory;
using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving.Watching;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests.Watching;

/// <summary>Tests commits that happen while a watcher is being created.</summary>
public sealed class WatchBeginTests : IDisposable
{
    private readonly InterruptedStore _disk = new();
    private readonly ConcurrentStore _store;
    private readonly WatchHub _hub;

    public WatchBeginTests()
    {
        _store = new ConcurrentStore(_disk);
        _hub = new WatchHub(_store, new WatchLimits { WatchersMax = 1 });
    }

    public void Dispose()
    {
        _store.Dispose();
        _disk.Dispose();
    }

    /// <summary>
    /// Regression test: the first watcher on a member read the current revision before it was registered. A commit between those two steps
    /// published no events, because no watcher existed yet, so the watcher missed them.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void The_first_watcher_receives_events_that_are_committed_during_its_creation(long startRevision)
    {
        using var channel = _hub.OpenChannel(static () => { });
        _disk.AfterNextView = () => Put("during the creation");
        channel.Create(new() { Key = Bytes("a"), StartRevision = startRevision });
        Put("later");
        _hub.Dispatch();
        Assert.Equal(2, CountEvents(channel));
    }

    [Fact]
    public void Rejected_watchers_do_not_count_towards_the_limit()
    {
        using var channel = _hub.OpenChannel(static () => { });
        channel.Create(new() { Key = Bytes("b"), RangeEnd = Bytes("a") });
        Assert.Equal(0, _hub.WatcherCount);
        channel.Create(new() { Key = Bytes("a") });
        channel.Create(new() { Key = Bytes("a") });
        Assert.Equal(1, _hub.WatcherCount);
    }

    private int CountEvents(WatchChannel channel)
    {
        var events = 0;
        do
        {
            while (channel.TryTake(out var message))
                events += message.Events.Count;
        }
        while (_hub.CatchUp());
        return events;
    }

    private void Put(string value)
    {
        var transaction = _store.Begin();
        transaction.Apply(new Command { Put = new PutRequest { Key = Bytes("a"), Value = Bytes(value) } });
        _store.Commit(transaction);
        _hub.Publish(transaction.Events, _store.Revision);
    }

    /// <summary>A store that can run an action right after a view is opened.</summary>
    private sealed class InterruptedStore : IOrderedStore
    {
        private readonly InMemoryOrderedStore _inner = new();

        public Action? AfterNextView { get; set; }

        public byte[]? Get(ReadOnlySpan<byte> key) => _inner.Get(key);

        public IOrderedCursor OpenCursor() => _inner.OpenCursor();

        public IOrderedReader OpenView()
        {
            var view = _inner.OpenView();
            var after = AfterNextView;
            AfterNextView = null;
            after?.Invoke();
            return view;
        }

        public void Write(OrderedBatch batch) => _inner.Write(batch);

        public void Dispose() => _inner.Dispose();
    }
}
