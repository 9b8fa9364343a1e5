// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.KeyValue.Requests;
using Raft.Protocol.V1;
using Raft.Server.Accounting;
using Raft.Server.Options;
using Raft.Server.Rpc;

namespace Raft.Server.Admission;

/// <summary>
/// Decides whether a write may enter the log, and when. This is the only such check: all members apply every committed write.
/// Expensive writes take turns, so that a cheap write waits for at most one of them from each member.
/// </summary>
internal sealed class WriteAdmission(ServerOptions options, TimeProvider time)
{
    /// <summary>The pause after an expensive write is its duration divided by this, if there are other writes.</summary>
    private const int PauseDivisor = 3;

    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    /// <summary>The queue needs no limit of its own, because <see cref="CallLimiter"/> bounds it.</summary>
    private readonly WeightedTurns _turns = new(capacity: 1);

    /// <summary>The end of the log after the previous expensive write. Only the holder of the turn uses it.</summary>
    private ulong _lastIndex;

    /// <summary>Admits a write. A revocation that exceeds the memory bound is changed into its first batch.</summary>
    /// <returns>The turn of an expensive write, or null. The caller disposes it when the write has completed.</returns>
    /// <exception cref="Grpc.Core.RpcException">The write was rejected.</exception>
    public ValueTask<IDisposable?> AdmitAsync(Node.Node node, Command command, HttpContext context)
    {
        // This check takes more than linear time, so unknown users must not reach it. They are rejected later.
        if (command.Txn is { } txn && node.Store.Auth.CheckUser(command.Identity) is null)
        {
            RpcErrors.ThrowIfError(RequestValidator.ValidateWrites(txn));
        }

        return RequestShape.TouchesFewKeys(command) ? default : new(AdmitLargeAsync(node, command, context));
    }

    public ValueTask<WeightedTurns.Turn> WaitForTurnAsync(string user, CancellationToken cancellation) =>
        _turns.TakeAsync(user, cost: 1, cancellation);

    /// <summary>Nothing else is applied during an expensive write, so a series of them must leave time to the other writes.</summary>
    private async Task PassTurnAsync(WeightedTurns.Turn turn, Node.Node node, TimeSpan duration)
    {
        using (turn)
        {
            (var previous, _lastIndex) = (_lastIndex, node.Status.Consensus.Last.Index.Value);
            if (_lastIndex > previous + 1)
            {
                await Task.Delay(TimeSpan.FromTicks(Math.Min(duration.Ticks / PauseDivisor, PauseMax.Ticks)), time);
            }
        }
    }

    private async Task<IDisposable?> AdmitLargeAsync(Node.Node node, Command command, HttpContext context)
    {
        var limits = new WriteLimits(
            options.Memory.WriteBytes, options.MaxRequestKeys > 0 ? options.MaxRequestKeys : null, ResponseBudget.GetCopies(context));
        int? rescannedKeysMax = null;
        RpcErrors.ThrowIfError(
            command.Txn is { } txn ? RequestValidator.ValidateScans(txn, options.MaxTxnOps, out rescannedKeysMax) : null);
        var dependsOnData = rescannedKeysMax is not null || !WriteFootprint.AlwaysFits(command, limits, options.MaxRequestBytes);

        // A member that lags must not decide with outdated data or permissions.
        if (dependsOnData || Read(view => view.CheckAccess(command)) is not null)
        {
            await node.ReadBarrierAsync();
            RpcErrors.ThrowIfError(Read(view => view.CheckAccess(command)));
        }

        if (!Read(view => view.IsExpensive(command)))
        {
            RpcErrors.ThrowIfError(dependsOnData ? Read(Check) : null);
            return null;
        }

        var turn = await GrpcTimeout.WaitAsync(context, ended => WaitForTurnAsync(CallRecord.TurnNameOf(context), ended));
        var started = time.GetTimestamp();
        try
        {
            RpcErrors.ThrowIfError(dependsOnData
                ? await Task.Factory.StartNew(() => Read(Check), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                : null);
            return new Completion(() => _ = PassTurnAsync(turn, node, time.GetElapsedTime(started)));
        }
        catch
        {
            turn.Dispose();
            throw;
        }

        StoreError? Check(StoreView view)
        {
            // Read the free space only now: the member may just have started, or the previous write may have used it.
            limits = limits with { DiskBytes = node.DeletedBytesMax };
            if (command.LeaseRevoke is not { } revoke)
            {
                return view.IsRetry(command) ? null
                    : rescannedKeysMax is { } keys && view.CheckFootprint(command, new(long.MaxValue, keys)) is not null
                        ? StoreError.TooManyScans
                        : view.CheckFootprint(command, limits);
            }

            command.RevocationBatch =
                LeaseRevocation.Start(view, revoke.ID, command.Identity, limits.Bytes, limits.DiskBytes).RevocationBatch;
            return null;
        }

        T Read<T>(Func<StoreView, T> read)
        {
            using var view = node.Store.OpenView();
            return read(view);
        }
    }

    private sealed class Completion(Action complete) : IDisposable
    {
        public void Dispose() => complete();
    }
}
