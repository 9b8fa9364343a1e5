// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Limits.Pacing;

/// <summary>Finds out whether clients wait longer while jobs are working than they did before. Thread-safe.</summary>
internal sealed class ClientDelay(TimeProvider time)
{
    private const double RaisedFactor = 1.5;

    /// <summary>The weight of a window in the usual delay, which thus reflects the last second or two without jobs.</summary>
    private const double WindowWeight = 0.1;

    /// <summary>The fraction of a window up to which jobs cannot have caused its delay.</summary>
    private const double QuietFraction = 0.05;

    /// <summary>Very short delays vary by more than the factor.</summary>
    private static readonly TimeSpan Margin = TimeSpan.FromMilliseconds(0.5);

    private static readonly TimeSpan Window = TimeSpan.FromMilliseconds(100);

    /// <summary>How long a raised delay counts. Pauses lower it again, so jobs try their full speed for one window in twenty.</summary>
    private static readonly TimeSpan Memory = 20 * Window;

    private readonly Lock _lock = new();
    private (long Start, int Count, TimeSpan Delay, TimeSpan Work) _window = (time.GetTimestamp(), 0, default, default);
    private TimeSpan? _usual;
    private long? _raisedAt;

    public bool IsRaised
    {
        get
        {
            lock (_lock)
            {
                return _raisedAt is { } raised && time.GetElapsedTime(raised) < Memory;
            }
        }
    }

    /// <summary>Counts the time for which a job has run.</summary>
    public void AddWork(TimeSpan elapsed)
    {
        lock (_lock)
        {
            _window.Work += elapsed;
        }
    }

    /// <summary>Counts the time for which a request has waited. The clients of other members wait for syncs of this log.</summary>
    public void Add(TimeSpan delay)
    {
        var now = time.GetTimestamp();
        lock (_lock)
        {
            (_window.Count, _window.Delay) = (_window.Count + 1, _window.Delay + delay);
            if (time.GetElapsedTime(_window.Start, now) is var length && length < Window)
            {
                return;
            }

            var mean = _window.Delay / _window.Count;
            if (_window.Work <= length * QuietFraction)
            {
                _usual = _usual is { } usual ? usual + ((mean - usual) * WindowWeight) : mean;
            }
            else if (mean > (_usual.GetValueOrDefault() * RaisedFactor) + Margin)
            {
                _raisedAt = now;
            }

            _window = (now, 0, default, default);
        }
    }
}
