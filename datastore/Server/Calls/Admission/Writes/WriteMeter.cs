// SPDX-License-Identifier: Apache-2.0

using Raft.KeyValue;
using Raft.KeyValue.Requests;
using Raft.Protocol.V1;
using Raft.Server.Calls.Wire;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Admission.Writes;

/// <summary>
/// Measures writes for the <see cref="WriteGate"/>, and rejects those that exceed a limit. This check is final: all members apply every
/// committed write. Expensive writes take turns, so that a cheap write waits for about one of them from each member.
/// </summary>
internal sealed class WriteMeter(ServerOptions options, LimitTable table, TimeProvider time)
{
    /// <summary>The pause after an expensive write is the duration of its turn divided by this, if there are other writes.</summary>
    private const int PauseDivisor = 3;

    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(1);

    private readonly FairLimiter _expensive = new(table.ExpensiveWrites);

    /// <summary>The end of the log after the previous expensive write. Only the holder of the turn uses it.</summary>
    private ulong _lastIndex;

    /// <summary>This check takes more than linear time, so unknown users must not reach it. They are rejected later.</summary>
    public static void CheckShape(Node.Node node, Command command) => RpcErrors.ThrowIfError(
        command.Txn is { } txn && node.Store.Auth.CheckUser(command.Identity) is null ? RequestValidator.ValidateWrites(txn) : null);

    /// <summary>Rejects a caller without permission. A member that lags must not do that because of outdated permissions.</summary>
    public static async ValueTask RequireAccessAsync(Node.Node node, Command command, bool needsCurrentData = false)
    {
        if (needsCurrentData || Read(node, view => view.CheckAccess(command)) is not null)
        {
            await node.ReadBarrierAsync();
            RpcErrors.ThrowIfError(Read(node, view => view.CheckAccess(command)));
        }
    }

    public ValueTask<Permit> WaitForTurnAsync(Caller? caller, CancellationToken cancellation) =>
        _expensive.AcquireAsync(caller, amount: 1, cancellation);

    /// <returns>The cost, and the turn of an expensive write. The caller disposes that when the write has completed.</returns>
    /// <exception cref="Grpc.Core.RpcException">The write was rejected.</exception>
    public async ValueTask<(WriteCost Cost, IDisposable? Turn)> MeasureAsync(
        Node.Node node, Command command, HttpContext context, CancellationToken ended)
    {
        if (RequestShape.TouchesFewKeys(command))
        {
            return (WriteCost.Estimate(command), null);
        }

        var limits = new WriteLimits(table.WriteMemory.Capacity, options.MaxRequestKeys > 0 ? options.MaxRequestKeys : null);
        int? rescannedKeysMax = null;
        RpcErrors.ThrowIfError(
            command.Txn is { } txn ? RequestValidator.ValidateScans(txn, options.MaxTxnOps, out rescannedKeysMax) : null);
        var mayExceedLimits = rescannedKeysMax is not null || !WriteFootprint.AlwaysFits(command, limits, options.MaxRequestBytes);
        var dependsOnData = mayExceedLimits || WriteCost.DependsOnStore(command);
        await RequireAccessAsync(node, command, needsCurrentData: mayExceedLimits);
        if (!Read(node, view => view.IsExpensive(command)))
        {
            return (dependsOnData ? Read(node, Measure) : WriteCost.Estimate(command), null);
        }

        var turn = await WaitForTurnAsync(Call.Of(context).Caller, ended);
        var started = time.GetTimestamp();
        try
        {
            var (cost, work) = await LongWork.RunAsync(() => Read(node, MeasureWithWork), ended);
            var completion = new Completion();
            _ = PassTurnAsync(turn, node, started, completion.Task, work);
            return (cost, completion);
        }
        catch
        {
            turn.Dispose();
            throw;
        }

        (WriteCost, TimeSpan?) MeasureWithWork(StoreView view)
        {
            var cost = dependsOnData ? Measure(view) : WriteCost.Estimate(command);
            return (cost, cost.MemoryBytes > WriteLimits.Cheap.Bytes ? null : view.EstimateWork(command));
        }

        WriteCost Measure(StoreView view)
        {
            // Read the free space only now: the member may just have started, or the previous write may have used it.
            limits = limits with { DiskBytes = node.StoredBytesMax };
            if (command.LeaseRevoke is not null)
            {
                return LeaseRevocation.Fit(view, command, limits with { Keys = null });
            }

            if (view.IsRetry(command))
            {
                return WriteCost.Estimate(command);
            }

            var isRescanning = rescannedKeysMax is { } keys && view.CheckFootprint(command, new(long.MaxValue, keys)) is not null;
            RpcErrors.ThrowIfError(isRescanning ? StoreError.TooManyScans : null);
            var cost = view.Measure(command, limits);
            table.WriteMemory.Allows(cost.MemoryBytes);
            var error = cost.Check(limits);
            if (error is not null && error == StoreError.WriteTooLarge(limits.Bytes))
            {
                throw table.WriteMemory.Refuse(
                    Call.Of(context).Caller, LimitErrors.WriteTooLarge(error, table.WriteMemory.Size - limits.Bytes));
            }

            RpcErrors.ThrowIfError(error);
            return cost;
        }
    }

    private static T Read<T>(Node.Node node, Func<StoreView, T> read)
    {
        using var view = node.Store.OpenView();
        return read(view);
    }

    /// <summary>Nothing else is applied during an expensive write, so a series of them must leave time to the other writes.</summary>
    /// <param name="work">
    /// The write's own work, if that is moderate. Its turn lasts no longer: writes that enter the log this far apart form no queue, however
    /// long their replication takes. A larger write keeps its turn, because the next one needs its memory and the true free space.
    /// </param>
    private async Task PassTurnAsync(Permit turn, Node.Node node, long started, Task completion, TimeSpan? work)
    {
        using (turn)
        {
            await completion.WaitAsync(work ?? Timeout.InfiniteTimeSpan, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var duration = time.GetElapsedTime(started);
            (var previous, _lastIndex) = (_lastIndex, node.Status.Consensus.Last.Index.Value);
            if (_lastIndex > previous + 1)
            {
                await Task.Delay(TimeSpan.FromTicks(Math.Min(duration.Ticks / PauseDivisor, PauseMax.Ticks)), time);
            }
        }
    }

    private sealed class Completion : TaskCompletionSource, IDisposable
    {
        public void Dispose() => TrySetResult();
    }
}
