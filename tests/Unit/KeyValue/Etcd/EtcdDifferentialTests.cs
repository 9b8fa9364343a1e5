// SPDX-License-Identifier: Apache-2.0

using CsCheck;
using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;
using static Raft.KeyValue.Tests.TestCommands;
using static Raft.Protocol.Etcd.AlarmRequest.Types;
using MaintenanceClient = Raft.Protocol.Etcd.Maintenance.MaintenanceClient;

namespace Raft.KeyValue.Tests.Etcd;

/// <summary>
/// Sends the same requests to this store and to etcd. The responses must be equal, including revisions and error messages. All sequences
/// use the same two stores: each sequence first deletes all keys, and its revisions are relative to the current one.
/// </summary>
[Trait("Starts", "processes")]
public sealed class EtcdDifferentialTests(EtcdProcess etcd) : IClassFixture<EtcdProcess>
{
    private const int Sequences = 300;
    private const ulong AlarmedMember = 7;

    private readonly KV.KVClient _kv = new(etcd.Channel);
    private readonly MaintenanceClient _maintenance = new(etcd.Channel);
    private static readonly TestStore Store = new();

    private static readonly AlarmRequest[] ClearAlarms =
        [Alarm(AlarmAction.Deactivate, AlarmType.Nospace), Alarm(AlarmAction.Deactivate, AlarmType.Corrupt)];

    [Fact]
    public void Responses_to_random_requests_match_etcd() =>
        RandomRequests.Any.Array[1, 40].Sample(RunSequence, iter: Sequences, threads: 1);

    [Theory]
    [InlineData(AlarmType.Nospace)]
    [InlineData(AlarmType.Corrupt)]
    public void Responses_with_active_alarms_match_etcd(AlarmType type)
    {
        var alarms = Gen.OneOf(AlarmAction.Activate, AlarmAction.Deactivate, AlarmAction.Get)
            .Select(action => new RelativeRequest(_ => Alarm(action, type)));
        Gen.Frequency((1, alarms), (8, RandomRequests.Any)).Array[1, 40].Sample(RunSequence, iter: 30, threads: 1);
    }

    [Theory]
    [InlineData(128, 0, 0)]
    [InlineData(129, 0, 0)]
    [InlineData(100, 28, 0)]
    [InlineData(100, 29, 0)]
    [InlineData(1, 126, 1)]
    [InlineData(1, 126, 2)]
    public void The_operation_limit_matches_etcd(int outer, int middle, int inner)
    {
        var request = Puts("outer", outer);
        if (middle > 0)
        {
            var nested = Puts("middle", middle);
            if (inner > 0)
                nested.Failure.Add(new RequestOp { RequestTxn = Puts("inner", inner) });
            request.Success[0] = new RequestOp { RequestTxn = nested };
        }

        RunSequence([new RelativeRequest(_ => request)]);
    }

    private void RunSequence(RelativeRequest[] sequence)
    {
        var deleteAll = new RelativeRequest(_ => new DeleteRangeRequest { Key = Bytes("\0"), RangeEnd = Bytes("\0") });
        foreach (var clear in ClearAlarms)
            _ = (SendToEtcd(clear), SendToStore(clear));
        foreach (var relative in sequence.Prepend(deleteAll))
        {
            var request = relative.At(Store.Revision);
            if (request is TxnRequest txn && (CanCrashEtcd(txn) || IsExemptFromAlarm(txn)))
                continue;
            var (expected, actual) = (SendToEtcd(request), SendToStore(request));
            Assert.True(expected == actual, $"{request.Descriptor.Name} {request}\n etcd: {expected}\n store: {actual}");
        }
    }

    private string SendToEtcd(IMessage request)
    {
        try
        {
            return Text(request switch
            {
                RangeRequest range => _kv.Range(range),
                PutRequest put => _kv.Put(put),
                DeleteRangeRequest delete => _kv.DeleteRange(delete),
                TxnRequest txn => _kv.Txn(txn),
                CompactionRequest compact => _kv.Compact(compact),
                AlarmRequest alarm => _maintenance.Alarm(alarm),
                _ => throw new ArgumentException($"No client for {request.GetType().Name}.", nameof(request)),
            });
        }
        catch (RpcException error)
        {
            if (error.StatusCode == StatusCode.Unavailable)
                etcd.ThrowIfExited(request);
            return $"{error.StatusCode}: {error.Status.Detail}";
        }
    }

    /// <summary>Like the server, reads from a view if the request is read-only, and replicates it otherwise.</summary>
    private static string SendToStore(IMessage request)
    {
        using var view = Store.Store.OpenView();
        var (response, error) = request switch
        {
            TxnRequest txn when RequestValidator.ValidateOperations(txn) is { } invalid => new CommandResult(null, invalid),
            RangeRequest range => view.Range(range).ToCommandResult(),
            TxnRequest txn when RequestShape.IsReadOnly(txn) => view.Txn(txn).ToCommandResult(),
            _ => Store.Apply(Command(request)),
        };
        return error is null ? Text(response!) : $"{error.Kind}: {error.Message}";
    }

    /// <summary>
    /// Formats a response for comparison. Omits IDs and terms, which always differ, and the header of alarm responses, which etcd 3.4 does
    /// not send.
    /// </summary>
    private static string Text(IMessage response)
    {
        var field = response.Descriptor.FindFieldByName("header").Accessor;
        if (response is AlarmResponse)
            field.Clear(response);
        else if (field.GetValue(response) is ResponseHeader header)
            (header.ClusterId, header.MemberId, header.RaftTerm) = (0, 0, 0);
        return response.ToString()!;
    }

    /// <summary>
    /// Whether the transaction can make etcd panic: it contains a put with <c>ignore_value</c> or <c>ignore_lease</c> on a key that an
    /// open-ended DeleteRange in the same transaction deletes. This store rejects such transactions (see <see cref="TransactionTests"/>).
    /// </summary>
    private static bool CanCrashEtcd(TxnRequest txn)
    {
        var operations = Flatten(txn).ToList();
        return operations.Exists(op => op.RequestDeleteRange is { RangeEnd: [0] })
            && operations.Exists(op => op.RequestPut is { IgnoreValue: true } or { IgnoreLease: true });
    }

    /// <summary>
    /// Whether etcd treats the transaction differently because it checks only the first level of nested transactions. Under the NOSPACE
    /// alarm, etcd accepts puts at deeper levels; under the CORRUPT alarm, it rejects nested transactions that only read.
    /// </summary>
    private static bool IsExemptFromAlarm(TxnRequest txn)
    {
        var firstLevel = txn.Success.Concat(txn.Failure).ToList();
        using var view = Store.Store.OpenView();
        return (view.Alarms(AlarmType.Nospace).Count > 0 && RequestShape.MayPut(txn) && !firstLevel.Any(op => op.RequestPut is not null))
            || (view.Alarms(AlarmType.Corrupt).Count > 0 && RequestShape.IsReadOnly(txn) && firstLevel.Any(
                op => op.RequestTxn is not null));
    }

    private static IEnumerable<RequestOp> Flatten(TxnRequest txn) =>
        txn.Success.Concat(txn.Failure).SelectMany(op => op.RequestTxn is { } nested ? Flatten(nested) : [op]);

    private static TxnRequest Puts(string prefix, int count) => new()
    {
        Success = { Enumerable.Range(0, count).Select(at => new RequestOp { RequestPut = new() { Key = Bytes($"{prefix}{at}") } }) },
    };

    private static AlarmRequest Alarm(AlarmAction action, AlarmType type) =>
        new() { Action = action, Alarm = type, MemberID = AlarmedMember };
}
