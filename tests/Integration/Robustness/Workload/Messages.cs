// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Linearizability;
using Raft.Protocol.Etcd;

namespace Raft.Robustness.Tests.Workload;

/// <summary>
/// Converts history requests to etcd messages, and etcd responses to history responses. Writes request the previous key-value pair, which
/// makes the checks stricter.
/// </summary>
internal static class Messages
{
    /// <summary>Whether a request can modify the store.</summary>
    public static bool MayWrite(Request request) => request.Then.Concat(request.Else).Any(step => step is not KeyStep.Get);

    public static async Task<Response> SendAsync(KV.KVClient kv, Request request, CallOptions options)
    {
        switch (request)
        {
            case { If.IsEmpty: true, Then: [KeyStep.Get get], IsSerializable: var isSerializable }:
                var range = Get(get);
                range.Serializable = isSerializable;
                var found = await kv.RangeAsync(range, options);
                return new Response(true, found.Header.Revision, [Result(found)]);
            case { If.IsEmpty: true, Then: [KeyStep.Put put] }:
                var written = await kv.PutAsync(Put(put), options);
                return new Response(true, written.Header.Revision, [Result(written)]);
            case { If.IsEmpty: true, Then: [KeyStep.Delete delete] }:
                var deleted = await kv.DeleteRangeAsync(Delete(delete), options);
                return new Response(true, deleted.Header.Revision, [Result(deleted)]);
            default:
                var txn = new TxnRequest
                {
                    Compare = { request.If.Select(Compare) },
                    Success = { request.Then.Select(Operation) },
                    Failure = { request.Else.Select(Operation) },
                };
                var response = await kv.TxnAsync(txn, options);
                return new Response(response.Succeeded, response.Header.Revision, [.. response.Responses.Select(Result)]);
        }
    }

    private static RangeRequest Get(KeyStep.Get step) => new() { Key = Bytes(step.Key) };

    private static PutRequest Put(KeyStep.Put step) => new() { Key = Bytes(step.Key), Value = Bytes(step.Value), PrevKv = true };

    private static DeleteRangeRequest Delete(KeyStep.Delete step) => new() { Key = Bytes(step.Key), PrevKv = true };

    private static RequestOp Operation(KeyStep step) => step switch
    {
        KeyStep.Get get => new RequestOp { RequestRange = Get(get) },
        KeyStep.Put put => new RequestOp { RequestPut = Put(put) },
        KeyStep.Delete delete => new RequestOp { RequestDeleteRange = Delete(delete) },
        _ => throw new ArgumentException($"unknown step: {step}", nameof(step)),
    };

    private static Compare Compare(KeyCondition comparison) => comparison switch
    {
        KeyCondition.Value value => new Compare
        {
            Key = Bytes(comparison.Key),
            Target = Protocol.Etcd.Compare.Types.CompareTarget.Value,
            Value = Bytes(value.Expected),
        },
        KeyCondition.ModRevision mod =>
            new Compare { Key = Bytes(comparison.Key), Target = Protocol.Etcd.Compare.Types.CompareTarget.Mod, ModRevision = mod.Expected },
        KeyCondition.Version version => new Compare
        {
            Key = Bytes(comparison.Key),
            Target = Protocol.Etcd.Compare.Types.CompareTarget.Version,
            Version = version.Expected,
        },
        _ => throw new ArgumentException($"unknown comparison: {comparison}", nameof(comparison)),
    };

    private static StepResult Result(ResponseOp response) => response.ResponseCase switch
    {
        ResponseOp.ResponseOneofCase.ResponseRange => Result(response.ResponseRange),
        ResponseOp.ResponseOneofCase.ResponsePut => Result(response.ResponsePut),
        _ => Result(response.ResponseDeleteRange),
    };

    private static StepResult Result(RangeResponse response) => new(Seen(response.Kvs.FirstOrDefault()));

    private static StepResult Result(PutResponse response) => new(Seen(response.PrevKv));

    private static StepResult Result(DeleteRangeResponse response) => new(Seen(response.PrevKvs.FirstOrDefault()), response.Deleted);

    private static Observation Seen(Protocol.Etcd.KeyValue? pair) =>
        pair is null ? Observation.Absent : new Observation(pair.Value.ToStringUtf8(), pair.Version, pair.ModRevision);

    private static ByteString Bytes(string text) => ByteString.CopyFromUtf8(text);
}
