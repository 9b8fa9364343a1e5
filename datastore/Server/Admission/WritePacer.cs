// SPDX-License-Identifier: Apache-2.0

using System.Runtime.CompilerServices;
using Raft.KeyValue.Requests;
using Raft.Protocol.Etcd;
using Raft.Protocol.V1;
using Raft.Server.Accounting;
using Raft.Server.Rpc;
using Raft.Serving;

namespace Raft.Server.Admission;

/// <summary>
/// Delays puts to the write rates of their quotas. Each member has a token bucket per quota, which it drains by the replicated count of
/// written bytes. The rate therefore holds for the whole cluster, without synchronized clocks.
/// </summary>
internal sealed class WritePacer(TimeProvider time)
{
    /// <summary>A full bucket holds this many seconds of the rate.</summary>
    private const double BurstSeconds = 1;

    /// <summary>The limit for one timer.</summary>
    private const double DelaySecondsMax = 86_400;

    /// <summary>A changed quota is another object, so it starts with a full bucket.</summary>
    private readonly ConditionalWeakTable<Quota, Bucket> _buckets = [];

    /// <returns>An object to dispose of when the write has completed, or null.</returns>
    /// <exception cref="OperationCanceledException">The client has canceled the call.</exception>
    public ValueTask<IDisposable?> WaitAsync(ConcurrentStore store, Command command, HttpContext context) =>
        store.Quotas.HasWriteRates ? PaceAsync(store, command, context) : default;

    private static IEnumerable<PutRequest> PutsOf(Command command) =>
        (command.Txn is { } txn ? RequestShape.Operations(txn).Select(static op => op.RequestPut) : [command.Put]).OfType<PutRequest>();

    private async ValueTask<IDisposable?> PaceAsync(ConcurrentStore store, Command command, HttpContext context)
    {
        // The order prevents deadlocks between writes with several quotas.
        var quotas = store.Quotas;
        var parts = (
            from put in PutsOf(command)
            from quota in quotas.Covering(put.Key.Span)
            where quota.WriteRate > 0
            group put.Key.Length + put.Value.Length by quota into sizes
            orderby Convert.ToHexString(sizes.Key.Prefix.Span)
            select (Quota: sizes.Key, Bytes: sizes.Sum())).ToList();
        return parts is [] || IsDenied(store, command)
            ? null
            : await GrpcTimeout.WaitAsync(context, ended => DelayAsync(store, parts, CallRecord.TurnNameOf(context), ended));
    }

    private async ValueTask<HeldTurns> DelayAsync(
        ConcurrentStore store, List<(Quota Quota, int Bytes)> parts, string user, CancellationToken ended)
    {
        var held = new HeldTurns();
        try
        {
            foreach (var (quota, bytes) in parts)
            {
                var bucket = _buckets.GetValue(quota, static _ => new());
                var turn = await bucket.Turns.TakeAsync(user, cost: 1, ended);
                var seconds = Refill(bucket, quota, store);
                if (seconds * quota.WriteRate >= bytes)
                {
                    turn.Dispose();
                    continue;
                }

                // Keep the turn until the write has been counted. Otherwise, all waiting writes would pass at once.
                held.Add(turn);
                await Task.Delay(TimeSpan.FromSeconds(Math.Clamp(-seconds, 0, DelaySecondsMax)), time, ended);
            }

            return held;
        }
        catch
        {
            held.Dispose();
            throw;
        }
    }

    /// <summary>A caller without permission must neither delay the tenant nor learn about its writes.</summary>
    private static bool IsDenied(ConcurrentStore store, Command command)
    {
        using var view = store.OpenView();
        return view.CheckAccess(command) is not null;
    }

    /// <summary>Returns the content of the bucket, in seconds of the rate. It is negative while the prefix is ahead of its rate.</summary>
    private double Refill(Bucket bucket, Quota quota, ConcurrentStore store)
    {
        using var view = store.OpenView();
        var (now, written) = (time.GetTimestamp(), view.FindQuota(quota.Prefix)?.WrittenBytes ?? 0);
        if (bucket.Seen is var (then, before))
        {
            var drained = Math.Max(0, written - before) / (double)quota.WriteRate;
            bucket.Seconds = Math.Min(BurstSeconds, bucket.Seconds + time.GetElapsedTime(then, now).TotalSeconds - drained);
        }

        bucket.Seen = (now, written);
        return bucket.Seconds;
    }

    /// <summary>Only the holder of the turn uses the other members.</summary>
    private sealed class Bucket
    {
        public WeightedTurns Turns { get; } = new(capacity: 1);

        public double Seconds { get; set; } = BurstSeconds;

        public (long Timestamp, long WrittenBytes)? Seen { get; set; }
    }

    private sealed class HeldTurns : List<WeightedTurns.Turn>, IDisposable
    {
        public void Dispose() => ForEach(static turn => turn.Dispose());
    }
}
