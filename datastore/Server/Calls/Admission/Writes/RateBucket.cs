// SPDX-License-Identifier: Apache-2.0

using Google.Protobuf;
using Raft.Protocol.V1;
using Raft.Server.Limits;
using Raft.Serving;

namespace Raft.Server.Calls.Admission.Writes;

/// <summary>
/// This member's token bucket for the write rate of one prefix. It holds one second of the rate, and a write of any size passes unless it
/// is in debt. It is drained by the replicated count of written bytes, so the rate holds for the whole cluster without synchronized
/// clocks, and by this member's writes that the count lacks. Thread-safe.
/// </summary>
internal sealed class RateBucket(ByteString prefix, Limit limit, TimeProvider time)
{
    /// <summary>
    /// How often a write waits for the debt. The second time covers what other members had in flight. Without a limit, a busier member
    /// could starve this one.
    /// </summary>
    private const int WaitsMax = 2;

    /// <summary>The limit for one timer.</summary>
    private const double DelaySecondsMax = 86_400;

    /// <summary>Only the holder of the permit uses the level and the last observation.</summary>
    private readonly FairLimiter _payers = new(limit);

    private double _level;
    private (Quota? Quota, long Timestamp, long Bytes) _seen;
    private long _uncountedBytes;

    public ByteString Prefix => prefix;

    public bool TryPay(ConcurrentStore store, long bytes)
    {
        using var permit = _payers.TryAcquire(caller: null);
        var isPaid = permit is not null && GetDebt(store) <= TimeSpan.Zero;
        Interlocked.Add(ref _uncountedBytes, isPaid ? bytes : 0);
        return isPaid;
    }

    public async Task PayAsync(ConcurrentStore store, Caller caller, long bytes, CancellationToken ended)
    {
        // The capacity is one byte, so each write is alone, and callers take turns by size.
        using var permit = await _payers.AcquireAsync(caller, Math.Max(1, bytes), ended);
        using var wait = limit.BeginWait(caller);
        for (var waits = 0; store.NextQuotaChange is var changed && GetDebt(store) is { Ticks: > 0 } debt && waits < WaitsMax;)
        {
            await changed.WaitAsync(debt, time, ended).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ended.ThrowIfCancellationRequested();
            waits += changed.IsCompleted ? 0 : 1;
        }

        Interlocked.Add(ref _uncountedBytes, bytes);
    }

    public void Refund(long bytes) => Interlocked.Add(ref _uncountedBytes, -bytes);

    /// <summary>Refills the bucket, and returns the time until it is out of debt. A changed quota starts with a full bucket.</summary>
    private TimeSpan GetDebt(ConcurrentStore store)
    {
        using var view = store.OpenView();
        if (view.FindQuota(prefix) is not { Quota.WriteRate: > 0 and var rate } status)
        {
            return TimeSpan.Zero;
        }

        var (now, bytes) = (time.GetTimestamp(), status.WrittenBytes + Interlocked.Read(ref _uncountedBytes));
        _level = status.Quota.Equals(_seen.Quota)
            ? Math.Min(rate, _level + (rate * time.GetElapsedTime(_seen.Timestamp, now).TotalSeconds) - (bytes - _seen.Bytes))
            : rate;
        _seen = (status.Quota, now, bytes);
        return TimeSpan.FromSeconds(Math.Min(-_level / rate, DelaySecondsMax));
    }
}
