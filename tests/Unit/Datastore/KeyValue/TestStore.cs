// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.InMemory;
using Raft.KeyValue.Migration;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Sessions;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;

namespace Raft.KeyValue.Tests;

/// <summary>An in-memory store that commits each command separately.</summary>
internal sealed class TestStore
{
    private readonly uint _version;

    public TestStore(SessionLimits? limits = null, uint version = Protocol.ClusterVersion.Latest, StoreSizes? sizes = null)
    {
        _version = version;
        Store = new KeyValueStore(Disk, limits ?? SessionLimits.Default, sizes: sizes)
        {
            WritesRanges = version >= FormerVersions.RangeDeletions,
        };
        Commit(transaction => transaction.UpgradeFormat(version));
    }

    public InMemoryOrderedStore Disk { get; } = new();

    public KeyValueStore Store { get; }

    public long Revision => Store.Revision;

    /// <summary>The events of the last command.</summary>
    public IReadOnlyList<StoreEvent> LastEvents { get; private set; } = [];

    public void Commit(Action<StoreTransaction> change)
    {
        var transaction = Store.Begin();
        change(transaction);
        Store.Commit(transaction);
    }

    public CommandResult Apply(Command command)
    {
        var transaction = Store.Begin();
        transaction.RecordsTimes = _version >= FormerVersions.RevisionTimes;
        var result = transaction.Apply(command);
        Store.Commit(transaction);
        LastEvents = transaction.Events;
        return result;
    }

    /// <summary>Executes a request that must succeed.</summary>
    public TResponse Do<TResponse>(IMessage request)
        where TResponse : class, IMessage
    {
        var (response, error) = Apply(Command(request));
        Assert.Null(error);
        return Assert.IsType<TResponse>(response);
    }

    /// <summary>Executes a request and returns its error, or null.</summary>
    public StoreError? GetError(IMessage request) => Apply(Command(request)).Error;

    public PutResponse Put(string key, string value, bool prevKv = false) =>
        Do<PutResponse>(new PutRequest { Key = Bytes(key), Value = Bytes(value), PrevKv = prevKv });

    public DeleteRangeResponse Delete(string key, string end = "", bool prevKv = false) =>
        Do<DeleteRangeResponse>(new DeleteRangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), PrevKv = prevKv });

    public void Compact(long revision) => Do<CompactionResponse>(new CompactionRequest { Revision = revision });

    public TxnResponse Txn(TxnRequest request) => Do<TxnResponse>(request);

    public StoreResult<RangeResponse> TryRange(RangeRequest request, AuthIdentity? identity = null)
    {
        using var view = Store.OpenView();
        return view.Range(request, identity);
    }

    public RangeResponse Range(RangeRequest request)
    {
        var result = TryRange(request);
        Assert.Null(result.Error);
        return result.Response!;
    }

    public RangeResponse Range(string key, string end = "", long revision = 0) =>
        Range(new RangeRequest { Key = Bytes(key), RangeEnd = Bytes(end), Revision = revision });

    /// <summary>Returns the value of a key, or null.</summary>
    public string? Get(string key, long revision = 0) => Range(key, revision: revision).Kvs.SingleOrDefault()?.Value.ToStringUtf8();

    /// <summary>Returns the value of a key as read by a user, or null.</summary>
    public string? Get(string key, AuthIdentity identity)
    {
        var result = TryRange(new RangeRequest { Key = Bytes(key) }, identity);
        Assert.Null(result.Error);
        return result.Response!.Kvs.SingleOrDefault()?.Value.ToStringUtf8();
    }

    /// <summary>Deletes all compacted versions from disk, in steps of the given size.</summary>
    public void DeleteCompacted(int recordsMax = 1000)
    {
        while (Store.HasCompactionWork)
            Store.CompactStep(recordsMax);
    }

    public HashKVResponse Hash(long revision = 0)
    {
        using var view = Store.OpenView();
        var result = view.HashKv(revision);
        Assert.Null(result.Error);
        return result.Response!;
    }
}
