// SPDX-License-Identifier: Apache-2.0

using Grpc.Core;

namespace Raft.Client;

/// <summary>Repeats an operation after a failure, with a delay that doubles. The operation must be safe to repeat.</summary>
public sealed record Retry
{
    private static readonly TimeSpan DelayMin = TimeSpan.FromMilliseconds(100);

    /// <summary>For how long after the first failure the operation is repeated.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.MaxValue;

    public TimeSpan DelayMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Selects the failures after which another attempt can succeed.</summary>
    public Func<Exception, bool> Applies { get; init; } = IsTemporary;

    /// <summary>Receives each failure that is followed by another attempt.</summary>
    public Action<Exception>? OnFailure { get; init; }

    public TimeProvider Time { get; init; } = TimeProvider.System;

    public static bool IsTemporary(Exception error) => error is RpcException failed && failed.IsTemporary();

    public async Task<T> RunAsync<T>(Func<Task<T>> attempt, CancellationToken stop)
    {
        var backoff = new ExponentialBackoff(DelayMin, DelayMax);
        var failures = 0;
        long? failingSince = null;
        while (true)
        {
            var started = Time.GetTimestamp();
            try
            {
                return await attempt();
            }
            catch (Exception error) when (!stop.IsCancellationRequested && Applies(error)
                && Time.GetElapsedTime(failingSince ??= Time.GetTimestamp()) < Patience)
            {
                OnFailure?.Invoke(error);
            }

            // An attempt that has lasted for long has either made progress, or waited already.
            if (Time.GetElapsedTime(started) > DelayMax)
            {
                failures = 0;
            }

            await Task.Delay(backoff.GetDelay(failures), Time, stop);
            failures++;
        }
    }

    public Task RunAsync(Func<Task> attempt, CancellationToken stop) => RunAsync(
        async () =>
        {
            await attempt();
            return true;
        },
        stop);
}
