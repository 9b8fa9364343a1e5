// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.KeyValue;
using Raft.KeyValue.Ports;
using Raft.KeyValue.Requests;
using Raft.KeyValue.Standby;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Accounting;
using Raft.Server.Admission;
using Raft.Server.Authentication;
using Raft.Server.Lifecycle;
using Raft.Server.Metrics;
using Raft.Server.Options;
using Raft.Server.Rpc;

namespace Raft.Server.Services;

/// <summary>
/// Implements etcdserverpb.KV. The service proposes writes and responds when they have been applied; reads are served from the local store.
/// The service does its own error conversion, because an interceptor would allocate several objects per call on this hot path.
/// </summary>
/// <remarks>See <see cref="WriteAsync"/> for the write path and <see cref="RangeAsync"/> for the read path.</remarks>
internal sealed class KvService(
    MemberHost host, ServerOptions options, CallerAuthenticator callers, ResponseBudget responses, ReadScheduler reads,
    WriteGate writes, ErrorConverter errors, TimeProvider time)
    : KV.KVBase
{
    /// <summary>The page size for RangeStream responses, in bytes. It equals the default maximum request size.</summary>
    private const int PageBytes = RequestValidator.DefaultMaxRequestBytes;

    public override Task<RangeResponse> Range(RangeRequest request, ServerCallContext context) =>
        RangeAsync(request, context.GetHttpContext(), isFastPath: false);

    public override async Task RangeStream(
        RangeRequest request, IServerStreamWriter<RangeStreamResponse> responseStream, ServerCallContext context)
    {
        try
        {
            await StreamAsync(request, responseStream.Counted(context), context);
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    }

    public override Task<PutResponse> Put(PutRequest request, ServerCallContext context) => PutAsync(request, context.GetHttpContext());

    public override Task<DeleteRangeResponse> DeleteRange(DeleteRangeRequest request, ServerCallContext context) =>
        DeleteRangeAsync(request, context.GetHttpContext());

    public override Task<TxnResponse> Txn(TxnRequest request, ServerCallContext context) => TxnAsync(request, context.GetHttpContext());

    public override Task<CompactionResponse> Compact(CompactionRequest request, ServerCallContext context)
    {
        var compacted = WriteAsync<CompactionResponse>(context.GetHttpContext(), request, invalid: null, new Command { Compact = request });
        return request.Physical ? errors.ConvertAsync(AwaitCompactionAsync(compacted, context), context) : compacted;
    }

    /// <summary>Returns the fast path for a frequently called method, or null for any other method.</summary>
    public IMiddleware? FindFastPath(IMethod method) => method.FullName switch
    {
        "/etcdserverpb.KV/Range" => CreateFastPath(RangeRequest.Parser, (request, call) => RangeAsync(request, call, isFastPath: true)),
        "/etcdserverpb.KV/Put" => CreateFastPath(PutRequest.Parser, PutAsync),
        "/etcdserverpb.KV/DeleteRange" => CreateFastPath(DeleteRangeRequest.Parser, DeleteRangeAsync),
        "/etcdserverpb.KV/Txn" => CreateFastPath(TxnRequest.Parser, TxnAsync),
        _ => null,
    };

    private UnaryFastPath<TRequest, TResponse> CreateFastPath<TRequest, TResponse>(
        MessageParser<TRequest> parser, Func<TRequest, HttpContext, Task<TResponse>> handler)
        where TRequest : class, IMessage<TRequest>
        where TResponse : class, IMessage =>
        new(parser, handler, options.ReceivedBytesMax, time);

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

    private async Task<RangeResponse> RangeAsync(RangeRequest request, HttpContext context, bool isFastPath)
    {
        try
        {
            var call = CallRecord.Begin(context, request, CallPhase.Consensus);
            SessionMetadata.Check(context);
            var member = Open(context, request.Serializable);
            RpcErrors.ThrowIfError(RequestValidator.Validate(request));
            await AwaitReadBarrierAsync(member, request.Serializable, context);
            RequireServing(member, request.Serializable);
            call.Enter(CallPhase.Reading);
            var identity = await callers.AuthenticateAsync(member, context);

            // A damaged member reads before it sends. Otherwise, each retry of a failing list would transfer a whole response.
            if (isFastPath && RequestShape.IsList(request) && !member.Store.Damage.IsFound)
            {
                var list = new ListTransfer();
                context.Features.Set(list);
                return await list.FollowAsync(ListAsync(member, request, identity, list, context));
            }

            var response = (request.RangeEnd.IsEmpty ? TryReadKey(member, request, identity, context) : null) ?? await reads.RunAsync(
                context, (member, request, identity), static (read, report) => Read(read.member, read.request, read.identity, report));
            call.Enter(CallPhase.Other);
            return response;
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    }

    /// <summary>Scans the keys of a list, and then reads its large values, which the fast path sends in the meantime.</summary>
    private async Task ListAsync(RunningMember member, RangeRequest request, AuthIdentity? identity, ListTransfer list, HttpContext context)
    {
        try
        {
            await reads.RunAsync(context, request, (range, progress) =>
            {
                using var view = member.Node.Store.OpenView();
                var (result, parts) = view.List(range, identity, progress);
                var response = Complete(member, result);
                var unfilled = list.Begin(response, parts);
                reads.RunSteps(progress, unfilled.Length, Fill, () => member.Requests);
                return response;

                void Fill(int step)
                {
                    view.Fill(parts[unfilled[step]], response.Count);
                    list.ReportFilled(unfilled[step]);
                }
            });
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    }

    private async Task StreamAsync(RangeRequest request, IServerStreamWriter<RangeStreamResponse> responseStream, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var call = CallRecord.Begin(http, request, CallPhase.Other);
        SessionMetadata.Check(http);
        var member = Open(http, request.Serializable);
        RpcErrors.ThrowIfError(RequestValidator.Validate(request));
        await AwaitReadBarrierAsync(member, request.Serializable, http);
        RequireServing(member, request.Serializable);
        var identity = await callers.AuthenticateAsync(member, http);
        var pages = new RangePages(request, PageBytes);
        while (!pages.IsComplete)
        {
            // An unpaginated response has no size limit, so the scheduler reserves memory for it as it grows.
            using var reservation = pages.IsOnePage ? null : await responses.ReserveMessageAsync(http, PageBytes);
            var page = await reads.RunAsync(
                http, (member, pages, identity), static (read, report) => NextPage(read.member, read.pages, read.identity, report));
            var bytes = page.CalculateSize();
            call.Bytes += bytes;
            var sending = responseStream.WriteAsync(new() { RangeResponse = page }, context.CancellationToken);
            await responses.AwaitSendAsync(sending, http, bytes);
        }
    }

    private async Task<TxnResponse> ReadAsync(TxnRequest request, HttpContext context)
    {
        try
        {
            var call = CallRecord.Begin(context, request, CallPhase.Consensus);
            SessionMetadata.Check(context);
            var member = Open(context);
            var isSerializable = RequestShape.IsSerializable(request);
            await AwaitReadBarrierAsync(member, isSerializable, context);
            RequireServing(member, isSerializable);
            call.Enter(CallPhase.Reading);
            var identity = await callers.AuthenticateAsync(member, context);
            var response = await reads.RunAsync(
                context, (member, request, identity),
                static (read, report) => Read(read.member, read.request, read.identity, report));
            call.Enter(CallPhase.Other);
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
            CallRecord.Begin(context, request, CallPhase.Queued);
            command.Session = SessionMetadata.Stamp(context);
            var member = Open(context);
            RpcErrors.ThrowIfError(invalid);
            command.Identity = await callers.AuthenticateAsync(member, context);
            RpcErrors.ThrowIfError(RequestValidator.ValidateSize(request, options.MaxRequestBytes));
            RpcErrors.ThrowIfError(ValidateKeySize(request));
            var result = await writes.ProposeAsync(member.Node, command, context);
            RpcErrors.ThrowIfError(result.Error);
            var response = (TResponse)result.Response!;
            await responses.ReserveAsync(context, ResponseSize.Of(response), isWrite: true);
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
        using var view = member.Node.Store.OpenView();
        var result = view.Range(request, identity);
        return result.IsRejected || responses.TryReserve(context, ResponseSize.Of(result.Response)) ? Complete(member, result) : null;
    }

    private static RangeResponse Read(RunningMember member, RangeRequest request, AuthIdentity? identity, IReadObserver report)
    {
        using var view = member.Node.Store.OpenView();
        return Complete(member, view.Range(request, identity, report));
    }

    private static TxnResponse Read(RunningMember member, TxnRequest request, AuthIdentity? identity, IReadObserver report)
    {
        using var view = member.Node.Store.OpenView();
        return member.CompleteHeader(Complete(member, view.Txn(request, identity, report)));
    }

    private static RangeResponse NextPage(RunningMember member, RangePages pages, AuthIdentity? identity, IReadObserver report)
    {
        using var view = member.Node.Store.OpenView();
        var page = pages.Next(view, identity, report);
        RpcErrors.ThrowIfError(page.Error);
        if (page.Response!.Header is { } header)
        {
            page.Response.Header = member.CompleteHeader(header);
        }

        return page.Response;
    }

    /// <summary>
    /// Returns the running member, or throws if it cannot serve the request. Learners serve only serializable range requests, as in etcd.
    /// </summary>
    private RunningMember Open(HttpContext context, bool isSerializableRange = false)
    {
        var member = host.Require();
        if (!isSerializableRange && member.Node.Status.IsLearner)
        {
            throw RpcErrors.Create(NodeError.NotForLearner);
        }

        member.CheckRequiredLeader(context);
        return member;
    }

    private static Task AwaitReadBarrierAsync(RunningMember member, bool isSerializable, HttpContext context) =>
        isSerializable ? Task.CompletedTask : member.Node.ReadBarrierAsync(CallDeadline.Of(context));

    /// <summary>Another cluster can have later writes than a standby or a frozen source. Call this after the read barrier.</summary>
    private static void RequireServing(RunningMember member, bool isSerializable) =>
        RpcErrors.ThrowIfError(isSerializable ? null : StandbyErrors.ForClients(member.Node.Store.Standby));

    /// <summary>Counts the operation and fills in the response header. Throws if the store returned an error.</summary>
    private static TResponse Complete<TResponse>(RunningMember member, StoreResult<TResponse> result)
        where TResponse : class, IMessage
    {
        RpcErrors.ThrowIfError(result.Error);
        member.Node.Store.Operations.Count(result.Response);
        if (result.Response is RangeResponse range)
        {
            range.Header = member.CompleteHeader(range.Header);
        }

        return result.Response!;
    }
}
