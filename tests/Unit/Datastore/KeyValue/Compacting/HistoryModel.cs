// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using static Raft.KeyValue.Tests.TestCommands;
using Pair = Raft.Protocol.Etcd.KeyValue;

namespace Raft.KeyValue.Tests;

/// <summary>Creates random commands, and keeps the list of all their changes. It never removes one.</summary>
internal sealed class HistoryModel(Random random)
{
    public const int Leases = 2;

    private static readonly string[] Keys = ["a", "b", "c", "c\0", "c\0\0", "d", "e", "f", "g", "h", "i", "j"];

    private int _values;

    public List<Command> Log { get; } = [.. Enumerable.Range(1, Leases).Select(Grant)];

    /// <summary>The new pair of each change. That of a delete has only a key and a revision.</summary>
    public List<Pair> Changes { get; } = [];

    public long Revision { get; private set; } = 1;

    public long Compacted { get; private set; } = -1;

    public List<Pair> PairsAt(long revision) =>
    [
        .. Changes.Where(pair => pair.ModRevision <= revision).GroupBy(pair => pair.Key.ToStringUtf8())
            .OrderBy(versions => versions.Key, StringComparer.Ordinal).Select(versions => versions.Last()).Where(pair => pair.Version > 0),
    ];

    /// <summary>Returns the events of a watch that starts at the compacted revision, with their previous pairs.</summary>
    public List<Event> Watch() =>
    [
        .. Changes.Where(pair => pair.ModRevision >= Compacted).Select(pair => new Event
        {
            Type = pair.Version > 0 ? Event.Types.EventType.Put : Event.Types.EventType.Delete,
            Kv = pair,
            PrevKv = pair.ModRevision == Compacted || pair.Version == 1
                ? null
                : PairsAt(pair.ModRevision - 1).Find(previous => previous.Key == pair.Key),
        }),
    ];

    public void AddRandomCommands()
    {
        var (first, lease) = (random.Next(Keys.Length), random.Next(Leases + 1));
        var run = Keys[first..random.Next(first + 1, Keys.Length + 1)];
        switch (random.Next(10))
        {
            case < 2:
                Put([run[0]], lease);
                break;
            case 2:
                Array.ForEach(run, key => Put([key], lease));
                break;
            case < 5:
                Put(run, lease);
                break;
            case < 7:
                var delete = new DeleteRangeRequest { Key = Bytes(run[0]), RangeEnd = Bytes(run[^1] + "\0") };
                Delete(Command(delete), pairs => pairs.Where(pair => run.Contains(pair.Key.ToStringUtf8())));
                break;
            case 7:
                Revoke(Math.Max(1, lease), batchKeys: random.Next(2) * random.Next(1, 6));
                break;
            case 8 when Revision > Compacted:
                Compacted = random.Next(2) == 0 ? Revision : random.NextInt64(Math.Max(1, Compacted + 1), Revision + 1);
                Add(Command(new CompactionRequest { Revision = Compacted }));
                break;
        }
    }

    private static Command Grant(int lease) => Command(new LeaseGrantRequest { ID = lease, TTL = 60 });

    private void Add(Command command)
    {
        command.TimeUnixMs = 1_000_000 + (60 * Log.Count);
        Log.Add(command);
    }

    private void Put(string[] keys, int lease)
    {
        var (txn, before, isLarge) = (new TxnRequest(), PairsAt(Revision++), random.Next(4) > 0);
        foreach (var key in keys.Select(Bytes))
        {
            var (old, value) = (before.Find(pair => pair.Key == key), Bytes($"{_values++}".PadRight(isLarge ? 513 : 0)));
            txn.Success.Add(new RequestOp { RequestPut = new() { Key = key, Value = value, Lease = lease } });
            Changes.Add(new()
            {
                Key = key,
                Value = value,
                Lease = lease,
                ModRevision = Revision,
                CreateRevision = old?.CreateRevision ?? Revision,
                Version = (old?.Version ?? 0) + 1,
            });
        }

        Add(Command(txn));
    }

    private void Revoke(int lease, int batchKeys)
    {
        for (var isContinuation = false; !isContinuation || PairsAt(Revision).Exists(pair => pair.Lease == lease); isContinuation = true)
        {
            var revoke = Command(new LeaseRevokeRequest { ID = lease });
            revoke.RevocationBatch = batchKeys == 0 ? null : new() { Keys = (uint)batchKeys, IsContinuation = isContinuation };
            Delete(revoke, pairs => pairs.Where(pair => pair.Lease == lease).Take(batchKeys == 0 ? int.MaxValue : batchKeys));
        }

        Add(Grant(lease));
    }

    private void Delete(Command command, Func<List<Pair>, IEnumerable<Pair>> select)
    {
        List<ByteString> keys = [.. select(PairsAt(Revision)).Select(pair => pair.Key)];
        Revision += Math.Sign(keys.Count);
        Changes.AddRange(keys.Select(key => new Pair { Key = key, ModRevision = Revision }));
        Add(command);
    }
}
