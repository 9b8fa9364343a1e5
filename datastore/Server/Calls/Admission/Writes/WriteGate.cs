// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.KeyValue;
using Raft.KeyValue.Requests;
using Raft.KeyValue.Standby;
using Raft.Node;
using Raft.Protocol.V1;
using Raft.Server.Calls.Methods;
using Raft.Server.Calls.Wire;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;

namespace Raft.Server.Calls.Admission.Writes;

/// <summary>
/// The one way from a client's call into the log, and the only point at which writes wait. A write is measured, waits for the rates of its
/// quotas, and then for its turn in the window: the bytes that this member has in the log at a time. The log cannot reorder writes, so any
/// backlog must form here, where callers take turns. Commands that write neither keys nor leases pass at once.
/// </summary>
internal sealed class WriteGate(MemberHost host, WriteMeter meter, LimitTable limits, TimeProvider time)
{
    private readonly WaitingRoom _waiting = new(limits.WaitingWrites);
    private readonly WaitingRoom _waitingMemory = new(limits.WaitingWriteMemory);
    private readonly WriteRates _rates = new(limits.WriteRate, time);

    /// <summary>Enough to keep the disks and the network busy. Replicating a full window takes some tens of milliseconds.</summary>
    private readonly FairLimiter _window = new(limits.WriteWindow);

    /// <summary>Proposes a command that has its caller's identity. A revocation that is too large becomes its first batch.</summary>
    /// <exception cref="RpcException">The command was rejected, or its deadline has passed.</exception>
    /// <exception cref="RequestRejectedException">The node has rejected the command, or it has timed out.</exception>
    public async ValueTask<CommandResult> ProposeAsync(Node.Node node, Command command, HttpContext context)
    {
        var call = Call.Of(context);
        var deadline = call.Deadline;
        command.Session = call.Session;
        call.Phases.Enter(CallPhase.Queued);
        if (command.Identity is { NeedsAuthentication: true })
        {
            // The members check again when they apply the command, but not if authentication is off by then.
            await WriteMeter.RequireAccessAsync(node, command);
        }

        if (!node.Store.Standby.Serves && command.Session is null && call.Policy.Has(MethodTraits.NotOnStandby))
        {
            // This only keeps such writes out of the log. The barrier shows a promotion that another member has acknowledged.
            await node.ReadBarrierAsync(deadline);
            RpcErrors.ThrowIfError(StandbyErrors.ForClients(node.Store.Standby));
        }

        using var pass = RequestShape.WritesData(command) && !deadline.IsCleaningUp ? await EnterAsync(node, command, context) : null;
        call.Phases.Enter(CallPhase.Consensus);
        (call.Command, call.Result, call.Effect) = (command, default, CallEffect.Unknown);
        try
        {
            var result = await node.ProposeAsync(command, pass?.Cost, deadline.IsCleaningUp ? null : deadline);
            call.Phases.Enter(CallPhase.Other);
            (call.Result, call.Effect) = (result, result.Error is null ? CallEffect.Applied : CallEffect.None);
            pass?.Charge?.Settle(result.Response);
            return result;
        }
        catch (RequestRejectedException rejection)
        {
            call.Effect = rejection.IsDefiniteError ? CallEffect.None : CallEffect.Unknown;
            HandleRejection(rejection, command, pass);
            if (rejection.Error == NodeError.Abandoned)
            {
                throw new RpcException(CallDeadline.Exceeded);
            }

            throw;
        }
    }

    /// <summary>Rewritten and deleted data takes at most half of the window, so that small writes can still pass.</summary>
    private long GetWindowBytes(WriteCost cost) => cost.RequestBytes + Math.Min(cost.StoredBytes, _window.Limit.Capacity / 2);

    private ValueTask<Pass> EnterAsync(Node.Node node, Command command, HttpContext context)
    {
        var pass = new Pass { Cost = WriteCost.Estimate(command), Charge = _rates.Find(node.Store, command) };
        WriteMeter.CheckShape(node, command);
        if (pass.Charge is null && RequestShape.TouchesFewKeys(command)
            && _window.TryAcquire(caller: null, GetWindowBytes(pass.Cost)) is { } permit)
        {
            pass.Window = permit;
            return new(pass);
        }

        return WaitAsync(node, command, context, pass);
    }

    private async ValueTask<Pass> WaitAsync(Node.Node node, Command command, HttpContext context, Pass pass)
    {
        // The request's memory moves to the waiting writes. A tenant without a user is known by its prefix, on all its connections.
        var call = Call.Of(context);
        var (caller, stopped, bytes) = (call.Caller, host.Stopped, call.Caller.Limits.RequestMemory?.Amount ?? 0);
        caller.Limits.Tenant = pass.Charge?.Tenant;
        caller.Limits.RequestMemory?.Dispose();
        try
        {
            return await call.Deadline.WaitAsync(
                ended => _waiting.HoldPlaceAsync(caller, amount: 1, LimitErrors.TooManyCalls, HoldMemoryAsync, ended), stopped);
        }
        catch (Exception error)
        {
            pass.Charge?.Refund();
            pass.Dispose();
            if (error is OperationCanceledException && stopped.IsCancellationRequested)
            {
                throw RpcErrors.Create(NodeError.Stopped);
            }

            throw;
        }

        ValueTask<Pass> HoldMemoryAsync(CancellationToken ended) => bytes > 0
            ? _waitingMemory.HoldPlaceAsync(caller, bytes, LimitErrors.NoMemoryForRequest, TakeTurnsAsync, ended)
            : TakeTurnsAsync(ended);

        async ValueTask<Pass> TakeTurnsAsync(CancellationToken ended)
        {
            (pass.Cost, pass.ExpensiveTurn) = await meter.MeasureAsync(node, command, context, ended);
            if (pass.Charge is { } charge && !charge.TryPay(pass.Cost))
            {
                // Other tenants must not wait for this one's rate. The data can change meanwhile, so the limits are checked again.
                pass.Dispose();
                await charge.PayAsync(caller, ended);
                (pass.Cost, pass.ExpensiveTurn) = await meter.MeasureAsync(node, command, context, ended);
            }

            pass.Window = await _window.AcquireAsync(caller, GetWindowBytes(pass.Cost), ended);
            return pass;
        }
    }

    private void HandleRejection(RequestRejectedException rejection, Command command, Pass? pass)
    {
        if (rejection.IsDefiniteError)
        {
            pass?.Charge?.Refund();
        }

        // The window has not moved for a whole request timeout. Otherwise, those who wait would time out one window after the other.
        var error = rejection.Error;
        if (pass is not null && (error == NodeError.Timeout || error == NodeError.NoLeader
            || (error == NodeError.VolumesFull && !RequestShape.AddsData(command))))
        {
            _window.RejectWaiting(() => new RequestRejectedException(error, isDefiniteError: true));
        }
    }

    /// <summary>The permits that a write holds until it has completed.</summary>
    private sealed class Pass : IDisposable
    {
        public WriteCost Cost { get; set; }

        public WriteRates.Charge? Charge { get; init; }

        public IDisposable? ExpensiveTurn { get; set; }

        public Permit? Window { get; set; }

        public void Dispose()
        {
            Window?.Dispose();
            ExpensiveTurn?.Dispose();
            (Window, ExpensiveTurn) = (null, null);
        }
    }
}
