// SPDX-License-Identifier: Apache-2.0

using Raft.Metrics;
using Raft.Server.Limits;

namespace Raft.Server.Connections.Accepting;

/// <summary>
/// Closes silent connections for the limits that the <see cref="CallerAccounts"/> do not enforce, and reports all that are closed.
/// </summary>
internal sealed class SilentConnectionRelief : BackgroundService
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LogInterval = TimeSpan.FromMinutes(1);

    private readonly SilentConnections _silent;
    private readonly LimitTable _limits;
    private readonly TimeProvider _time;
    private long _watchedKeyRefusals;

    public SilentConnectionRelief(CallerAccounts accounts, LimitTable limits, TimeProvider time, ILogger<SilentConnectionRelief> logger)
    {
        (_silent, _limits, _time) = (accounts.Silent, limits, time);
        All.ObserveGauge(
            "raft_server_silent_connections", "Open connections whose client has acknowledged nothing for 20 s.", () => _silent.Count);
        var closed = All.Counters(
            "raft_server_silent_connections_closed_total", "Silent connections that were closed for a limit, or after the timeout.",
            "cause");
        closed.With("timeout").Add(0);
        var throttle = new LogThrottle(LogInterval, time);
        _silent.Closed += (connection, limit) =>
        {
            closed.With(limit?.Name ?? "timeout").Add(1);
            if (throttle.TryPass() is { } omitted)
            {
                var reason = limit is null ? "its time is up" : $"other clients need the limit {limit.Name}";
                logger.SilentConnectionClosed(connection.Account?.Owner.Address ?? "a client of the metrics port", reason, omitted);
            }
        };
    }

    public MetricSet All { get; } = new();

    /// <summary>Runs one round.</summary>
    public async Task RelieveAsync()
    {
        foreach (var limit in _limits.All.Where(static limit => limit.GetKeptPart is not null))
        {
            while (IsShortBecauseOfLoan(limit) && _silent.TryCloseOldest(limit, Resource.Bytes))
                await _silent.WaitForReleaseAsync();
        }

        var refusals = _limits.WatchedKeys.Refusals;
        for (var count = _watchedKeyRefusals; count < refusals; count++)
            _silent.TryCloseOldest(_limits.WatchedKeys, Resource.Watches);
        _watchedKeyRefusals = refusals;
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, _time);
        await using var stopping = stoppingToken.Register(timer.Dispose);
        while (await timer.WaitForNextTickAsync(CancellationToken.None))
            await RelieveAsync();
    }

    /// <summary>Whether calls wait or were refused that would get further if connections had borrowed less of a limit.</summary>
    private static bool IsShortBecauseOfLoan(Limit limit)
    {
        if (limit.Sharing == Sharing.PerCall)
            return limit.Capacity < limit.Used && limit.Used <= limit.Size;
        return limit.Wanted > 0 && limit.Capacity < Math.Min(limit.Used + limit.Wanted, limit.Size);
    }
}
