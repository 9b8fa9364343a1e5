// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue.Ports;
using Raft.Protocol.Etcd;
using Raft.Serving.Watching;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.Serving.Tests.Watching;

/// <summary>
/// A store with its watch hub and clients. Like the server's watch sessions, the clients dequeue messages when they are woken.
/// </summary>
internal sealed class WatchFixture : IDisposable
{
    private readonly ConcurrentStore _store;

    public WatchFixture(WatchLimits? limits = null)
    {
        // Without the recent history, the tests can count and damage what a watcher reads.
        _store = new ConcurrentStore(Disk, sizes: new() { RecentHistoryBytes = 0 });
        Hub = new WatchHub(_store, limits ?? new WatchLimits());
    }

    public MeasuredStore Disk { get; } = new();

    public WatchHub Hub { get; }

    public bool Dispatches { get; set; } = true;

    public long Revision => _store.Revision;

    public void Put(string key, string value) => Do(new PutRequest { Key = Bytes(key), Value = Bytes(value) });

    public void Delete(string key) => Do(new DeleteRangeRequest { Key = Bytes(key) });

    /// <summary>Puts keys with the prefix "k" in one revision.</summary>
    public void PutInOneRevision(int count) => Do(new TxnRequest
    {
        Success = { Enumerable.Range(0, count).Select(static i => new RequestOp { RequestPut = new() { Key = Bytes($"k{i:d5}") } }) },
    });

    public void Compact(long revision)
    {
        Do(new CompactionRequest { Revision = revision });
        while (_store.HasCompactionWork)
            _store.CompactStep(1000);
    }

    public void Raise(long revision) => Do(new Protocol.V1.RaiseRevisionRequest { Revision = revision });

    public void ResetForRestore(long revisionBump)
    {
        var transaction = _store.Begin();
        transaction.ResetForRestore(revisionBump);
        _store.Commit(transaction);
        Hub.HandleReload();
        Hub.Dispatch();
    }

    /// <summary>Puts a key repeatedly. Each value is the revision of the put.</summary>
    public void PutMany(string key, int count)
    {
        for (; count > 0; count--)
            Put(key, $"{Revision + 1}");
    }

    public Client Open(WatchCreateRequest request)
    {
        var client = new Client(Hub);
        client.Channel.Create(request);
        return client;
    }

    public Client Open(string key, long start) => Open(new WatchCreateRequest { Key = Bytes(key), StartRevision = start });

    /// <summary>Lets watchers catch up. The given clients dequeue their messages after each step.</summary>
    public void CatchUp(params IEnumerable<Client> clients)
    {
        do
        {
            foreach (var client in clients)
                client.TakeIfWoken();
        }
        while (Hub.CatchUp());
        foreach (var client in clients)
            client.TakeIfWoken();
    }

    /// <summary>Overwrites an entry directly in the ordered store to simulate corruption.</summary>
    public void Corrupt(byte[] key, byte[] value)
    {
        var batch = new OrderedBatch();
        batch.Put(key, value);
        Disk.Write(batch);
    }

    public void Dispose()
    {
        _store.Dispose();
        Disk.Dispose();
    }

    private void Do(Google.Protobuf.IMessage request)
    {
        var transaction = _store.Begin();
        transaction.UpgradeFormat(Protocol.ClusterVersion.Latest);
        Assert.Null(transaction.Apply(Command(request)).Error);
        _store.Commit(transaction);
        Hub.Publish(transaction.Events, _store.Revision);
        if (Dispatches)
            Hub.Dispatch();
    }

    internal sealed class Client
    {
        private bool _isWoken;

        public Client(WatchHub hub) => Channel = hub.OpenChannel(() => _isWoken = true);

        public WatchChannel Channel { get; }

        public List<WatchMessage> Messages { get; } = [];

        public List<Event> Events { get; } = [];

        public IEnumerable<long> Revisions => Events.Select(static change => change.Kv.ModRevision);

        public void TakeIfWoken()
        {
            if (!_isWoken)
                return;
            _isWoken = false;
            while (Channel.TryTake(out var message))
            {
                Messages.Add(message);
                Events.AddRange(
                    WatchResponse.Parser.ParseFrom(message.Events.SelectMany(static field => field.ToArray()).ToArray()).Events);
            }
        }
    }
}
