// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Loads;
using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Reports;

/// <summary>The cluster lifecycle events that are timed.</summary>
internal enum Moment
{
    /// <summary>The time to write all keys.</summary>
    Fill,

    /// <summary>The longest time without an acknowledged write during <see cref="Fill"/>.</summary>
    FillStall,

    /// <summary>The time from starting empty members to the first acknowledged write.</summary>
    StartEmpty,

    /// <summary>The time from restarting all members after kill -9 to the first acknowledged write.</summary>
    RestartWithData,

    /// <summary>The longest time without an acknowledged write after the leader was killed.</summary>
    LeaderKilled,
}

/// <summary>The measurements of all rounds.</summary>
internal sealed class Results
{
    private readonly List<(string Server, string Load, Measurement Measurement)> _loads = [];
    private readonly List<(string Server, Moment Moment, TimeSpan Time)> _moments = [];

    public bool HasFailures => _loads.Any(static one => one.Measurement.Failures > 0);

    public void Add(string server, string load, Measurement measurement) => _loads.Add((server, load, measurement));

    public void Add(string server, Moment moment, TimeSpan time) => _moments.Add((server, moment, time));

    public Series Of(string server, string load, Func<Measurement, double> value) => new(Find(server, load).Select(value));

    /// <summary>Returns the values of this server, divided by those of another server.</summary>
    public Series RatioTo(string other, string load, Func<Measurement, double> value) =>
        Of(ServerKind.Raft, load, value).RelativeTo(Of(other, load, value));

    public int Failures(string server, string load) => Find(server, load).Sum(static one => one.Failures);

    public Series Milliseconds(string server, Moment moment) =>
        new(_moments.Where(one => one.Server == server && one.Moment == moment).Select(static one => one.Time.TotalMilliseconds));

    private IEnumerable<Measurement> Find(string server, string load) =>
        _loads.Where(one => one.Server == server && one.Load == load).Select(static one => one.Measurement);
}
