// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;

namespace Raft.Serving.Tests.Watching;

/// <summary>A client with several watchers that verifies that each one receives the expected events.</summary>
internal sealed class WatchingClient
{
    private readonly WatchHub _hub;
    private readonly List<ExpectedWatcher> _watches = [];

    public WatchingClient(WatchHub hub) => (_hub, Channel) = (hub, hub.OpenChannel(static () => { }));

    public WatchChannel Channel { get; }

    public void Watch(WatchCreateRequest request, long current)
    {
        _watches.Add(new ExpectedWatcher(request, request.StartRevision == 0 ? current + 1 : request.StartRevision));
        Channel.Create(request);
    }

    public void CancelOne(Random random)
    {
        var open = _watches.FindAll(static watch => watch is { Id: not null, IsCanceled: false });
        if (open.Count > 0)
            Channel.Cancel(open[random.Next(open.Count)].Id!.Value);
    }

    public void Read(Random random, IReadOnlyList<StoreEvent> history)
    {
        for (var count = random.Next(4); count > 0 && Channel.TryTake(out var message); count--)
            Take(message, history);
    }

    public void Drain()
    {
        do
        {
            while (Channel.TryTake(out var message))
                Take(message, history: null);
        }
        while (_hub.CatchUp());
    }

    public void CheckAll(IReadOnlyList<StoreEvent> history, long compacted)
    {
        foreach (var watch in _watches)
        {
            var expected = watch.FindEvents(history).ToList();
            if (!watch.IsCanceled)
                Assert.Equal(expected.Count, watch.Events.Count);
            if (watch.CompactRevision > 0)
            {
                Assert.InRange(watch.CompactRevision, 1, compacted);
                if (watch.Events.Count < expected.Count)
                    Assert.InRange(expected[watch.Events.Count].Revision, 1, long.MaxValue);
            }

            for (var at = 0; at < watch.Events.Count; at++)
                watch.Check(at, expected[at], compacted);
        }
    }

    private void Take(WatchMessage message, IReadOnlyList<StoreEvent>? history)
    {
        if (message.WatchId == WatchMessage.NoWatch)
        {
            foreach (var open in history is null ? [] : _watches.Where(static watch => watch is { Id: not null, IsCanceled: false }))
                Assert.Equal(
                    open.FindEvents(history!).Count(change => change.Revision <= message.Revision),
                    open.Events.Count(change => change.Kv.ModRevision <= message.Revision));
            return;
        }

        if (message.IsCreated)
        {
            _watches.First(static watch => watch.Id is null).Id = message.WatchId;
            return;
        }

        var watcher = _watches.Single(watch => watch.Id == message.WatchId);
        Assert.False(watcher.IsCanceled);
        watcher.IsCanceled = message.IsCanceled;
        watcher.CompactRevision = message.CompactRevision;
        var response = WatchResponse.Parser.ParseFrom(message.Events.SelectMany(static field => field.ToArray()).ToArray());
        if (response.Events.Count == 0)
            return;
        if (watcher.Events.Count > 0)
            Assert.True(watcher.Events[^1].Kv.ModRevision < response.Events[0].Kv.ModRevision, "a revision was split across responses");
        Assert.Equal(response.Events[^1].Kv.ModRevision, message.Revision);
        watcher.Events.AddRange(response.Events);
    }

    private sealed class ExpectedWatcher(WatchCreateRequest request, long start)
    {
        private readonly WatchedRange _range = WatchedRange.Create(request.Key, request.RangeEnd);

        public long? Id { get; set; }

        public bool IsCanceled { get; set; }

        public long CompactRevision { get; set; }

        public List<Event> Events { get; } = [];

        public IEnumerable<StoreEvent> FindEvents(IEnumerable<StoreEvent> history) => history.Where(change =>
            change.Revision >= start && _range.Contains(change.Key)
            && !request.Filters.Contains(change.Type == Event.Types.EventType.Put
                ? WatchCreateRequest.Types.FilterType.Noput : WatchCreateRequest.Types.FilterType.Nodelete));

        public void Check(int at, StoreEvent expected, long compacted)
        {
            var actual = Events[at];
            var message = expected.ToMessage(request.PrevKv);
            if (actual.PrevKv is null && expected.Revision <= compacted)
                message.PrevKv = null;
            Assert.Equal(JsonFormatter.Default.Format(message), JsonFormatter.Default.Format(actual));
        }
    }
}
