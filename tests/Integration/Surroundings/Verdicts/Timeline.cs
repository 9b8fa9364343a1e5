// SPDX-License-Identifier: Apache-2.0

using System.Collections.Concurrent;
using System.Diagnostics;

namespace Raft.Surroundings.Tests.Verdicts;

internal readonly record struct Interval(TimeSpan From, TimeSpan To)
{
    public TimeSpan Length => To > From ? To - From : TimeSpan.Zero;

    public Interval Intersect(Interval other) => new(From > other.From ? From : other.From, To < other.To ? To : other.To);
}

/// <summary>The trial's own actions and observations, against which the clients' reports are judged.</summary>
internal sealed class Timeline
{
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public TimeSpan Now => _clock.Elapsed;

    /// <summary>When the condition began. Earlier delays and errors do not count.</summary>
    public TimeSpan Start { get; set; } = TimeSpan.MaxValue;

    /// <summary>When the condition ended. Each activity must succeed afterwards.</summary>
    public TimeSpan End { get; set; }

    /// <summary>The times in which no server could have served the clients.</summary>
    public List<Interval> Blackouts { get; } = [];

    /// <summary>The revisions of the key <c>tick</c>, with the times at which their puts were acknowledged.</summary>
    public ConcurrentQueue<(long Revision, TimeSpan Time)> Ticks { get; } = [];

    /// <summary>The call that released all locks.</summary>
    public Interval Release { get; set; } = new(TimeSpan.MaxValue, TimeSpan.MaxValue);

    public IReadOnlySet<long> LiveLeases { get; set; } = new HashSet<long>();

    /// <summary>The versions of the keys that the clients have put, at the end of the trial.</summary>
    public IReadOnlyDictionary<string, long> StoredVersions { get; set; } = new Dictionary<string, long>();
}
