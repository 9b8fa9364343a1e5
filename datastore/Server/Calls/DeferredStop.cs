// SPDX-License-Identifier: Apache-2.0

using System.Diagnostics;

namespace Raft.Server.Calls;

/// <summary>
/// Passes the member's stop on to a call that can last, but first lets it reach a minimum age. A single renewal and a lock that is free
/// look like lasting calls, and a stop must not fail them.
/// </summary>
internal sealed class DeferredStop : IDisposable
{
    private static readonly TimeSpan AgeMin = TimeSpan.FromSeconds(1);

    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private readonly CancellationTokenSource _source = new();
    private readonly CancellationTokenRegistration _registration;

    public DeferredStop(CancellationToken stopping) => _registration = stopping.Register(Schedule);

    public CancellationToken Token => _source.Token;

    public void Dispose()
    {
        _registration.Dispose();
        _source.Dispose();
    }

    private void Schedule()
    {
        var remaining = AgeMin - Stopwatch.GetElapsedTime(_startedAt);
        _source.CancelAfter(remaining > TimeSpan.Zero ? remaining : TimeSpan.Zero);
    }
}
