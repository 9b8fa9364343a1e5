// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;
using Raft.Protocol;
using Raft.Server.Calls.Methods;
using Raft.Server.Lifecycle;
using Raft.Server.Limits;
using Raft.Server.Settings;

namespace Raft.Server.Calls.Reports;

/// <summary>Enters each completed call into the <see cref="LoadTable"/> and the clients' delay, and a slow one into the log.</summary>
internal sealed class CallAccounting(
    LoadTable load, MemberHost host, ServerOptions options, TimeProvider time, ILogger<CallAccounting> logger)
{
    private const int LoggedKeyBytesMax = 256;

    private readonly LogThrottle _throttle = new(TimeSpan.FromSeconds(1), time);

    /// <param name="responseBytes">The size of a unary response.</param>
    public void Complete(Call call, MethodType type, TimeSpan duration, long responseBytes)
    {
        // The duration of a stream, a lock or a campaign depends on clients, so it does not measure load.
        var isTimed = type is MethodType.Unary or MethodType.ServerStreaming && !call.Policy.Has(MethodTraits.Lasting);
        var (method, client, key, limits) = (call.Policy, call.Caller.Name, call.Key, call.Caller.MetLimits);
        load.Add(LoadKey.Of(client, method.Name, key), requests: 1, call.Bytes + responseBytes, isTimed ? duration : default, limits);

        var (queued, consensus) = (call.Phases[CallPhase.Queued].Time, call.Phases[CallPhase.Consensus].Time);
        var reading = call.Phases[CallPhase.Reading].Time;
        if (isTimed && type == MethodType.Unary && queued + consensus + reading is { Ticks: > 0 } delay)
        {
            host.Running?.Pace.Delay.Add(delay);
        }

        if (isTimed && type == MethodType.Unary
            && (Exceeds(duration, options.SlowRequest) || Exceeds(consensus + reading, options.SlowApply))
            && _throttle.TryPass() is { } omitted)
        {
            logger.SlowRequest(
                method.Name, KeyText.Of(client), KeyText.Of(key.Span[..Math.Min(key.Length, LoggedKeyBytesMax)]), Ms(duration), Ms(queued),
                Ms(consensus), Ms(reading), responseBytes,
                limits?.WaitedAt is { } limit ? $", and waited {Ms(limits.Waited)} ms at the limit {limit.Name}" : "", omitted);
        }

        static bool Exceeds(TimeSpan time, TimeSpan limit) => limit > TimeSpan.Zero && time > limit;

        static long Ms(TimeSpan time) => (long)time.TotalMilliseconds;
    }
}
