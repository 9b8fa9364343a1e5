// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.KeyValue;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Simulation.Members;
using Raft.World;

namespace Raft.Simulation.Clients;

/// <summary>A client that changes several keys in one revision. Watchers must receive these changes together.</summary>
internal sealed class BatchWriter(ClusterUnderTest cluster, SeededRandom random)
{
    private const int Keys = 6;
    private const int LargeValueBytes = 520;
    private const int RequestsAfterRecovery = 3;

    private readonly ClientConnection _connection = new(cluster, random, isSticky: false);
    private int _lastValue;
    private int _servedAfterRecovery;

    /// <summary>Whether enough requests have succeeded during recovery.</summary>
    public bool IsDone => _servedAfterRecovery >= RequestsAfterRecovery;

    public void Begin() => cluster.Scheduler.Schedule(random.Between(0, 500), Send);

    private void Send()
    {
        if (IsDone)
            return;
        var command = random.Below(5) == 0 ? Deletion() : Puts();
        var knownBefore = cluster.Checker.KnownRevision;
        _connection.Call(
            node => node.ProposeAsync(command),
            result =>
            {
                OnResponse(result, knownBefore);
                SendNext();
            },
            (_, reason) =>
            {
                cluster.Trace.Note(_connection.Member?.Id, $"batch writer: {reason}");
                _connection.Disconnect();
                SendNext();
            });
    }

    private void OnResponse(CommandResult result, long knownBefore)
    {
        var revision = (result.Response as TxnResponse)?.Header.Revision ?? (result.Response as DeleteRangeResponse)?.Header.Revision ?? 0;
        cluster.Trace.Note(_connection.Member?.Id, $"batch writer: {result.Error?.Message ?? "done"} at {revision}");
        if (result.Response is not null)
            cluster.Checker.CheckResponse("a batch of writes", knownBefore, revision, _connection.Member?.Id);
        if (cluster.IsHealing)
            _servedAfterRecovery++;
    }

    private void SendNext() => cluster.Scheduler.Schedule(random.Between(1, 10 * cluster.Settings.ThinkMilliseconds), Send);

    private Command Puts()
    {
        var txn = new TxnRequest();
        var first = random.Below(Keys);
        for (var count = random.Between(1, 4); count > 0; count--)
        {
            var value = $"w.{++_lastValue}".PadRight(_lastValue % 3 == 0 ? LargeValueBytes : 0);
            var put = new PutRequest { Key = Key((first + count) % Keys), Value = ByteString.CopyFromUtf8(value) };
            txn.Success.Add(new RequestOp { RequestPut = put });
        }

        return new Command { Txn = txn };
    }

    private Command Deletion() => new()
    {
        DeleteRange = new DeleteRangeRequest { Key = Key(random.Below(3)), RangeEnd = Key(random.Between(3, Keys)) },
    };

    private static ByteString Key(int number) => ByteString.CopyFromUtf8($"w{number}");
}
