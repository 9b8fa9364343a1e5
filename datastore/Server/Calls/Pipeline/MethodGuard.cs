// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Grpc.Core;
using Raft.Node;
using Raft.Protocol.Etcd;
using Raft.Server.Calls.Authentication;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Reports;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Lifecycle.Running;

namespace Raft.Server.Calls.Pipeline;

/// <summary>Applies a method's policy to a decoded call, runs its service, and converts exceptions to gRPC statuses.</summary>
internal sealed class MethodGuard(
    MemberHost host, StartGate start, AuthGate gate, CallerAuthenticator callers, ErrorConverter errors, CallAudit audit)
{
    /// <summary>Checks the session, the member's start, the learner and the leader, in this order.</summary>
    /// <param name="request">Null if the method takes a stream of requests.</param>
    /// <exception cref="RpcException">This member must not serve the call.</exception>
    public ValueTask CheckAsync(Call call, HttpContext context, IMessage? request)
    {
        call.Request = request;
        call.Session = SessionMetadata.Read(context, call.Policy);

        // A member can get its identity at any moment, and the service must not find one that has skipped the start gate.
        var member = call.Policy.AwaitsStart ? host.Require() : host.Running;
        if (member is null)
            return default;
        if (call.Policy.AwaitsStart && !member.Start.HasCaughtUp)
            return CheckWhileStartingAsync(member, call, context);

        CheckState(member, call, context);
        if (context.RequiresLeader() && (member.Health.LacksLeader || member.Health.TurnsClientsAway))
            throw RpcErrors.Create(NodeError.NoLeader);
        return default;
    }

    /// <summary>Enforces the method's <see cref="Access"/>. A service calls this if other checks must come first.</summary>
    /// <exception cref="RpcException">The caller must not use the method.</exception>
    public async ValueTask AuthorizeAsync(ServerCallContext context)
    {
        var call = Call.Of(context);
        if (call.Policy.Access is Access.User or Access.Root)
        {
            var member = host.Require();
            if (call.Policy.Check == CheckTime.AfterBarrier)
                await member.Node.ReadBarrierAsync(call.Deadline);
            if (call.Policy.Access == Access.Root)
                await callers.RequireRootAsync(member, context);
            else
                await callers.RequireUserAsync(member, context);
        }

        // Administration can also act without a command, for example on the members or on the disk.
        if (call.Policy.Kind == MethodKind.Administration)
            call.Effect = CallEffect.Unknown;
    }

    /// <summary>Serves a call with one response. It is not generic, so that all methods share its state machine.</summary>
    public async Task<object> RespondAsync(ServerCallContext context, IMessage? request, Func<Task> serve, Func<Task, object> getResponse)
    {
        try
        {
            await AdmitAsync(context, request);
            var serving = serve();
            await serving;
            var (call, response) = (Call.Of(context), (IMessage)getResponse(serving));
            call.Response ??= response;
            if (!call.IsJson)
                return response;

            // The gateway takes the response from the call. Encoding and decoding it would need two more copies.
            call.SentParts ??= new(response.CalculateSize(), ClientTime: default);
            return response.Descriptor.Parser.ParseFrom(ByteString.Empty);
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    }

    /// <summary>Serves a call with a stream of responses.</summary>
    public async Task StreamAsync(ServerCallContext context, IMessage? request, Func<Task> serve)
    {
        try
        {
            await AdmitAsync(context, request);

            // A stream that has yet to check its one request is logged by its service.
            if (request is null || Call.Of(context).Policy.Check != CheckTime.Later)
                audit.Open(context.GetHttpContext());
            await serve();
        }
        catch (Exception error) when (error is not RpcException)
        {
            throw errors.Convert(error, context);
        }
    }

    private async ValueTask AdmitAsync(ServerCallContext context, IMessage? request)
    {
        var call = Call.Of(context);
        await CheckAsync(call, context.GetHttpContext(), request);
        if (call.Policy.Check != CheckTime.Later)
            await AuthorizeAsync(context);
    }

    /// <summary>A member counts as sick while it is far behind, and just afterwards. Its calls must not get "no leader" for that.</summary>
    private async ValueTask CheckWhileStartingAsync(RunningMember member, Call call, HttpContext context)
    {
        await start.PassAsync(member, context);
        CheckState(member, call, context);
        if (context.RequiresLeader() && !member.Start.HasCaughtUp)
            throw RpcErrors.Create(NodeError.NoLeader);
    }

    /// <summary>The checks that depend on the replicated state.</summary>
    private void CheckState(RunningMember member, Call call, HttpContext context)
    {
        var policy = call.Policy;
        if (policy.AwaitsStart && !gate.Admits(member.Store.Auth, context))
            throw new RpcException(AuthGate.Closed);

        var isForLearner = policy.Has(MethodTraits.OnLearner)
            || (policy.Has(MethodTraits.SerializableOnLearner) && call.Request is RangeRequest { Serializable: true });
        if (member.Node.Status.IsLearner && !isForLearner)
            throw RpcErrors.NotForLearner(context);
    }
}
