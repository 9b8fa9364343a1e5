// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.InMemory;
using Raft.KeyValue;
using Raft.KeyValue.Tests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Serving.Watching;

namespace Raft.Serving.Tests.Watching;

/// <summary>A random sequence of operations. The limits are so small that watchers often become unsynced.</summary>
internal sealed class WatchRun : IDisposable
{
    private static readonly string[] Keys = ["a", "aa", "ab", "b", "c"];

    private readonly Random _random;
    private readonly ConcurrentStore _store;
    private readonly WatchHub _hub;
    private readonly List<StoreEvent> _history = [];
    private readonly List<WatchingClient> _clients = [];

    public WatchRun(int seed)
    {
        _random = new Random(seed);
        _store = new ConcurrentStore(new InMemoryOrderedStore(), sizes: RandomSizes.Draw(_random));
        _hub = new WatchHub(_store, new WatchLimits
        {
            ChannelBytesMax = _random.Next(50, 400),
            MessageBytesMax = _random.Next(20, 200),
            CatchUpChangesMax = _random.Next(1, 6),
            PublishedBytesMax = _random.Next(100, 2000),
            MatchesMax = _random.Next(1, 20),
        });
    }

    public void Run(int steps)
    {
        for (var step = 0; step < steps; step++)
            Step();
        _hub.Dispatch();
        foreach (var client in _clients)
            client.Drain();
        foreach (var client in _clients)
            client.CheckAll(_history, _store.CompactedRevision);
    }

    public void Dispose() => _store.Dispose();

    private void Step()
    {
        switch (_random.Next(12))
        {
            case <= 3: Write(); break;
            case 4: _hub.Dispatch(); break;
            case 5: PickClient()?.Channel.RequestProgress(); break;
            case 6 when _random.Next(3) == 0: Compact(); break;
            case 7: Watch(); break;
            case 8 when _random.Next(4) == 0: PickClient()?.CancelOne(_random); break;
            case 9 or 10: _hub.CatchUp(); break;
            default: PickClient()?.Read(_random, _history); break;
        }
    }

    private WatchingClient? PickClient() => _clients.Count == 0 ? null : _clients[_random.Next(_clients.Count)];

    private void Write()
    {
        var transaction = _store.Begin();
        for (var commands = _random.Next(1, 4); commands > 0; commands--)
            transaction.Apply(CreateCommand());
        if (_random.Next(10) == 0)
            transaction.UpgradeFormat(Protocol.ClusterVersion.Latest);
        transaction.ConvertStep(keysMax: 1);
        _store.Commit(transaction);
        using var view = _store.OpenView();
        foreach (var change in transaction.Events)
            _history.Add(change with { Previous = KeyValue.Reading.LargeValues.Complete(view.Reader, change.Previous) });
        if (_random.Next(15) == 0)
            _hub.HandleReload();
        else
            _hub.Publish(transaction.Events, _store.Revision);
    }

    private Command CreateCommand()
    {
        var key = Bytes(Keys[_random.Next(Keys.Length)]);
        return _random.Next(5) switch
        {
            // etcd permits a nested transaction to delete a key that another nested transaction has put.
            4 => new()
            {
                Txn = new()
                {
                    Success = { Nested(new() { RequestPut = Put(key) }), Nested(new() { RequestDeleteRange = new() { Key = key } }) },
                },
            },
            0 => new() { DeleteRange = new() { Key = key, RangeEnd = _random.Next(2) == 0 ? ByteString.Empty : Bytes("b") } },
            1 => new()
            {
                Txn = new() { Success = { Keys.Take(_random.Next(1, 4)).Select(one => new RequestOp { RequestPut = Put(Bytes(one)) }) } },
            },
            _ => new() { Put = Put(key) },
        };
    }

    private static RequestOp Nested(RequestOp operation) => new() { RequestTxn = new() { Success = { operation } } };

    private PutRequest Put(ByteString key) =>
        new() { Key = key, Value = Bytes(new string('v', _random.Next(40) + (_random.Next(5) == 0 ? 520 : 0))) };

    private void Compact()
    {
        if (_store.Revision <= 2)
            return;
        var transaction = _store.Begin();
        transaction.Apply(new Command { Compact = new() { Revision = _random.NextInt64(1, _store.Revision + 1) } });
        _store.Commit(transaction);
        _store.CompactStep(_random.Next(1, 100));
        _hub.Publish(transaction.Events, _store.Revision);
    }

    private void Watch()
    {
        if (_clients.Count == 0 || _random.Next(4) == 0)
            _clients.Add(new WatchingClient(_hub));
        var request = new WatchCreateRequest
        {
            Key = Bytes(Keys[_random.Next(Keys.Length)]),
            RangeEnd = _random.Next(3) switch { 0 => ByteString.Empty, 1 => ByteString.CopyFrom(0), _ => Bytes("d") },
            StartRevision = _random.Next(3) == 0 ? 0 : _random.NextInt64(1, _store.Revision + 4),
            PrevKv = _random.Next(2) == 0,
        };
        if (_random.Next(4) == 0)
            request.Filters.Add((WatchCreateRequest.Types.FilterType)_random.Next(2));
        PickClient()!.Watch(request, _store.Revision);
    }

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
