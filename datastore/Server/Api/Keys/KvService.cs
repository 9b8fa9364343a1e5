// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Requests;
using Raft.KeyValue.Standby;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Api.Lists;
using Raft.Server.Calls;
using Raft.Server.Calls.Admission.Reads;
using Raft.Server.Calls.Admission.Responses;
using Raft.Server.Calls.Admission.Writes;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Metrics;
using Raft.Server.Calls.Pipeline;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;
using Raft.Server.Settings;

namespace Raft.Server.Api.Keys;

/// <summary>
/// Implements etcdserverpb.KV. The service proposes writes and responds when they have been applied; reads are served from the local store.
/// The service converts its own errors, because the fast path has nothing else around it.
/// </summary>
/// <remarks>See <see cref="WriteAsync"/> for the write path and <see cref="RangeAsync"/> for the read path.</remarks>
internal sealed class KvService(
    MemberHost host, ServerOptions options, CallerAuthenticator callers, ResponseBudget responses, ReadScheduler reads,
    WriteGate writes, MethodGuard guard, ErrorConverter errors, TimeProvider time)
    : KV.KVBase
{
    /// <summary>Serves the JSON gateway, locks and elections, and the rare clients that miss the fast path.</summary>
    public override async Task<RangeResponse> Range(RangeRequest request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var response = await RangeAsync(request, http, http.Features.Get<ListWriter>());
        if (response is not ResponseInParts list)
        {
            return (RangeResponse)response;
        }

        await list.SendAsync();
        return new();
    }

    public override async Task RangeStream(
        RangeRequest request, IServerStreamWriter<RangeStreamResponse> responseStream, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var writer = new StreamListWriter(http, http.RequestServices.GetRequiredService<GrpcMetrics>().Find(http));
        await ((ResponseInParts)await RangeAsync(request, http, writer)).SendAsync();
    }

    public override Task<PutResponse> Put(PutRequest request, ServerCallContext context) => PutAsync(request, context.GetHttpContext());

    public override Task<DeleteRangeResponse> DeleteRange(DeleteRangeRequest request, ServerCallContext context) =>
        DeleteRangeAsync(request, context.GetHttpContext());

    public override Task<TxnResponse> Txn(TxnRequest request, ServerCallContext context) => TxnAsync(request, context.GetHttpContext());

    public override Task<CompactionResponse> Compact(CompactionRequest request, ServerCallContext context)
    {
        var compacted = WriteAsync<CompactionResponse>(context.GetHttpContext(), request, invalid: null, new Command { Compact = request });
        return request.Physical ? AwaitCompactionAsync(compacted, context) : compacted;
    }

    /// <summary>Returns the fast path for a frequently called method, or null for any other method.</summary>
    public IMiddleware? FindFastPath(IMethod method) => method.FullName switch
    {
        "/etcdserverpb.KV/Range" => CreateFastPath(
            RangeRequest.Parser, (request, call) => RangeAsync(request, call, request.RangeEnd.IsEmpty ? null : new UnaryListWriter(call))),
        "/etcdserverpb.KV/Put" => CreateFastPath(PutRequest.Parser, PutAsync),
        "/etcdserverpb.KV/DeleteRange" => CreateFastPath(DeleteRangeRequest.Parser, DeleteRangeAsync),
        "/etcdserverpb.KV/Txn" => CreateFastPath(TxnRequest.Parser, TxnAsync),
        _ => null,
    };

    private UnaryFastPath<TRequest, TResponse> CreateFastPath<TRequest, TResponse>(
        MessageParser<TRequest> parser, Func<TRequest, HttpContext, Task<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class =>
        new(parser, guard, handler, options.ReceivedBytesMax, time);

    private Task<PutResponse> PutAsync(PutRequest request, HttpContext context) =>
        WriteAsync<PutResponse>(context, request, RequestValidator.Validate(request), new Command { Put = request });

    private Task<DeleteRangeResponse> DeleteRangeAsync(DeleteRangeRequest request, HttpContext context) =>
        WriteAsync<DeleteRangeResponse>(context, request, RequestValidator.Validate(request), new Command { DeleteRange = request });

    private Task<TxnResponse> TxnAsync(TxnRequest request, HttpContext context)
    {
        var invalid = RequestValidator.ValidateOperations(request, options.MaxTxnOps);
        return invalid is null && RequestShape.IsReadOnly(request)
            ? ReadAsync(request, context)
            : WriteAsync<TxnResponse>(context, request, invalid, new Command { Txn = request });
    }

    /// <summary>Returns a <see cref="ResponseInParts"/> if there is a writer, and otherwise the whole response.</summary>
    private async Task<object> RangeAsync(RangeRequest request, HttpContext context, ListWriter? writer)
    {
        try
        {
            var call = Call.Of(context).BeginAccess(request, CallPhase.Consensus);
            var member = host.Require();
            RpcErrors.ThrowIfError(RequestValidator.Validate(request));
            await AwaitReadBarrierAsync(member, request.Serializable, call);
            RequireServing(member, request.Serializable, call);
            call.Phases.Enter(CallPhase.Reading);
            var identity = await callers.AuthenticateAsync(member, context);
            if (writer is not null)
            {
                return CreateList(member, request, identity, writer, context);
            }

            var response = (request.RangeEnd.IsEmpty ? TryReadKey(member, request, identity, context) : null) ?? await reads.RunAsync(
                context, (member, request, identity), static (read, report) => Read(read.member, read.request, read.identity, report));
            call.Phases.Enter(CallPhase.Other);
            return response;
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    }

    private ResponseInParts CreateList(
        RunningMember member, RangeRequest request, AuthIdentity? identity, ListWriter writer, HttpContext context) => new(async () =>
    {
        try
        {
            // A damaged member reads before it sends. Otherwise, each retry of a failing list would transfer a whole response.
            if (member.Files.Damage.IsFound)
            {
                await CreateSender(member, request, identity, new DiscardingWriter(), context).SendAsync();
            }

            var sender = CreateSender(member, request, identity, writer, context);
            await sender.SendAsync();
            member.Store.Operations.Count(new RangeResponse());
            var call = Call.Of(context);
            call.Response = new RangeResponse { Header = sender.Header };
            call.SentParts = new(sender.SentBytes, sender.ClientTime);
            call.Phases.EndReading(sender.ClientTime);
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    });

    private ListSender CreateSender(
        RunningMember member, RangeRequest request, AuthIdentity? identity, ListWriter writer, HttpContext context)
    {
        var list = new RangeList(
            () => host.Require() == member ? member.Store.OpenView() : throw RpcErrors.StoreClosed(), request, identity);
        return new(new(list, member.CompleteHeader, () => member.Requests, host.Stopped), writer, context, responses, reads, time);
    }

    private async Task<TxnResponse> ReadAsync(TxnRequest request, HttpContext context)
    {
        try
        {
            var call = Call.Of(context).BeginAccess(request, CallPhase.Consensus);
            var member = host.Require();
            var isSerializable = RequestShape.IsSerializable(request);
            await AwaitReadBarrierAsync(member, isSerializable, call);
            RequireServing(member, isSerializable, call);
            call.Phases.Enter(CallPhase.Reading);
            var identity = await callers.AuthenticateAsync(member, context);
            var response = await reads.RunAsync(
                context, (member, request, identity),
                static (read, report) => Read(read.member, read.request, read.identity, report));
            call.Phases.Enter(CallPhase.Other);
            return response;
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    }

    private async Task<CompactionResponse> AwaitCompactionAsync(Task<CompactionResponse> compacted, ServerCallContext context)
    {
        var response = await compacted;
        await host.Require().Node.WaitForCompactionAsync().WaitAsync(context.CancellationToken);
        return response;
    }

    /// <summary>Proposes a write and returns its response.</summary>
    /// <remarks>
    /// The checks run in the same order as in etcd, except that checks with superlinear cost run after authentication.
    /// </remarks>
    private async Task<TResponse> WriteAsync<TResponse>(HttpContext context, IMessage request, StoreError? invalid, Command command)
        where TResponse : class, IMessage
    {
        try
        {
            Call.Of(context).BeginAccess(request, CallPhase.Queued);
            var member = host.Require();
            RpcErrors.ThrowIfError(invalid);
            command.Identity = await callers.AuthenticateAsync(member, context);
            RpcErrors.ThrowIfError(RequestValidator.ValidateSize(request, options.MaxRequestBytes));
            RpcErrors.ThrowIfError(ValidateKeySize(request));
            var result = await writes.ProposeAsync(member.Node, command, context);
            RpcErrors.ThrowIfError(result.Error);
            var response = (TResponse)result.Response!;
            await responses.ReserveForWriteAsync(context, response);
            return member.CompleteHeader(response);
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    }

    private StoreError? ValidateKeySize(IMessage request) => request switch
    {
        PutRequest put => RequestValidator.ValidateKeySize(put, options.MaxKeyBytes),
        TxnRequest txn => RequestValidator.ValidateKeySize(txn, options.MaxKeyBytes),
        _ => null,
    };

    /// <summary>Reads a single key. Returns null if the value must wait for memory, because a waiting call must not hold it.</summary>
    private RangeResponse? TryReadKey(RunningMember member, RangeRequest request, AuthIdentity? identity, HttpContext context)
    {
        using var view = member.Store.OpenView();
        var result = view.Range(request, identity);
        return result.IsRejected || responses.TryReserve(context, ResponseSize.Of(result.Response)) ? Complete(member, result) : null;
    }

    private static RangeResponse Read(RunningMember member, RangeRequest request, AuthIdentity? identity, IReadObserver report)
    {
        using var view = member.Store.OpenView();
        return Complete(member, view.Range(request, identity, report));
    }

    private static TxnResponse Read(RunningMember member, TxnRequest request, AuthIdentity? identity, IReadObserver report)
    {
        using var view = member.Store.OpenView();
        return member.CompleteHeader(Complete(member, view.Txn(request, identity, report)));
    }

    private static Task AwaitReadBarrierAsync(RunningMember member, bool isSerializable, Call call) =>
        isSerializable ? Task.CompletedTask : member.Node.ReadBarrierAsync(call.Deadline);

    /// <summary>Another cluster can have later writes than a standby or a frozen source. Call this after the read barrier.</summary>
    private static void RequireServing(RunningMember member, bool isSerializable, Call call) => RpcErrors.ThrowIfError(
        !isSerializable && call.Policy.Has(MethodTraits.NotOnStandby) ? StandbyErrors.ForClients(member.Store.Standby) : null);

    /// <summary>Counts the operation and fills in the response header. Throws if the store returned an error.</summary>
    private static TResponse Complete<TResponse>(RunningMember member, StoreResult<TResponse> result)
        where TResponse : class, IMessage
    {
        RpcErrors.ThrowIfError(result.Error);
        member.Store.Operations.Count(result.Response);
        if (result.Response is RangeResponse range)
        {
            range.Header = member.CompleteHeader(range.Header);
        }

        return result.Response!;
    }
}
