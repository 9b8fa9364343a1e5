// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits;

/// <summary>Lets one message of a kind through in each interval. Thread-safe.</summary>
internal sealed class LogThrottle(TimeSpan interval, TimeProvider time)
{
    private readonly Lock _lock = new();
    private long? _loggedAt;
    private int _omitted;

    /// <summary>Returns the number of messages that were omitted since the last one, or null if this one must be omitted too.</summary>
    public int? TryPass()
    {
        lock (_lock)
        {
            if (_loggedAt is { } last && time.GetElapsedTime(last) < interval)
            {
                _omitted++;
                return null;
            }

            (var omitted, _omitted, _loggedAt) = (_omitted, 0, time.GetTimestamp());
            return omitted;
        }
    }
}
