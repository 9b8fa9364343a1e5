// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;

namespace Raft.Processes;

/// <summary>Generates valid commands whose results fill inline buckets, branch pages and overflow pages.</summary>
public sealed class RandomHistory(int seed)
{
    private readonly Random _random = new(seed);
    private readonly List<long> _leases = [];
    private int _keys;

    public int Length => seed % 10 == 0 ? seed / 10 : 20 + (seed * 37 % 120);

    /// <summary>Sends one of the commands as a client's request.</summary>
    public static Task SendAsync(Command command, CallInvoker member) => command.OperationCase switch
    {
        Command.OperationOneofCase.Put => new KV.KVClient(member).PutAsync(command.Put).ResponseAsync,
        Command.OperationOneofCase.DeleteRange => new KV.KVClient(member).DeleteRangeAsync(command.DeleteRange).ResponseAsync,
        Command.OperationOneofCase.Txn => new KV.KVClient(member).TxnAsync(command.Txn).ResponseAsync,
        Command.OperationOneofCase.Compact => new KV.KVClient(member).CompactAsync(command.Compact).ResponseAsync,
        Command.OperationOneofCase.LeaseGrant => new Lease.LeaseClient(member).LeaseGrantAsync(command.LeaseGrant).ResponseAsync,
        _ => new Lease.LeaseClient(member).LeaseRevokeAsync(command.LeaseRevoke).ResponseAsync,
    };

    public Command Next(long revision, long compacted) => _random.Next(100) switch
    {
        < 2 when revision > compacted => new()
        {
            Compact = new()
            {
                Revision = _random.Next(3) == 0 ? revision : _random.NextInt64(Math.Max(1, compacted + 1), revision + 1),
                Physical = _random.Next(2) == 0,
            },
        },
        < 8 => Grant(),
        < 11 when _leases.Count > 0 => Revoke(),
        < 15 => new() { DeleteRange = new() { Key = Key(), RangeEnd = Key() } },
        < 27 => new() { DeleteRange = new() { Key = Key() } },
        < 42 => new() { Txn = new() { Success = { Operations() } } },
        _ => new() { Put = Put(Key()) },
    };

    private List<RequestOp> Operations() =>
    [
        .. Enumerable.Range(0, _random.Next(2, 30)).Select(_ => Key()).Distinct().Select(key =>
            _random.Next(4) == 0 ? new RequestOp { RequestDeleteRange = new() { Key = key } } : new RequestOp { RequestPut = Put(key) }),
    ];

    private Command Grant()
    {
        _leases.Add(_random.NextInt64(1, long.MaxValue));
        return new() { LeaseGrant = new() { ID = _leases[^1], TTL = _random.Next(3600, 100_000) } };
    }

    private Command Revoke()
    {
        var id = _leases[_random.Next(_leases.Count)];
        _leases.Remove(id);
        return new() { LeaseRevoke = new() { ID = id } };
    }

    /// <summary>Returns a random key. A few keys are chosen more often, so that they have enough versions for the history index.</summary>
    private ByteString Key()
    {
        var number = _random.Next(_random.Next(3) == 0 ? 3 : Math.Min(++_keys, 60));
        return ByteString.CopyFrom([(byte)(255 - (number * 4)), .. new byte[number % 3]]);
    }

    private PutRequest Put(ByteString key)
    {
        var value = new byte[_random.Next(_random.Next(30) == 0 ? 20_000 : 50)];
        _random.NextBytes(value);
        var lease = _leases.Count > 0 && _random.Next(4) == 0 ? _leases[_random.Next(_leases.Count)] : 0;
        return new() { Key = key, Value = ByteString.CopyFrom(value), Lease = lease };
    }

}
