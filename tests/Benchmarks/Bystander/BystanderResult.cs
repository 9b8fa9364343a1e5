// SPDX-License-Identifier: Apache-2.0

using Raft.Benchmarks.Servers;

namespace Raft.Benchmarks.Bystander;

internal enum Phase
{
    Before,

    /// <summary>From the start of the disturbance until it has ended, and each activity has been served again.</summary>
    During,

    After,
}

/// <summary>The results of one disturbance on one cluster.</summary>
/// <param name="Seconds">The time until the disturbing clients have been served, or until they have given up.</param>
/// <param name="Requests">The completed requests of the disturbing clients, or 1 for a task of a fixed size.</param>
/// <param name="Work">The resources that all members have used during that time.</param>
/// <param name="Failure">Why the disturbing clients or the bystander did not recover, or null.</param>
internal sealed record BystanderResult(ILookup<Phase, Sample> Samples, double Seconds, long Requests, MemberWork Work, string? Failure)
{
    public int Count(CallOutcome outcome, params Phase[] phases) =>
        phases.Sum(phase => Samples[phase].Count(sample => sample.Outcome == outcome));

    /// <summary>Includes the attempts that were not served, because the client has waited for them too.</summary>
    public double MedianMs(Phase phase, Activity activity) =>
        new Reports.Series(Samples[phase].Where(one => one.Activity == activity).Select(static one => one.Milliseconds)).Median
        ?? double.NaN;

    /// <summary>
    /// Weights each attempt by the time until the next one. A stalled client makes few attempts, so the plain median would omit the stall.
    /// </summary>
    public double MedianOverTimeMs(Phase phase, Activity activity)
    {
        var delays = Samples[phase].Where(one => one.Activity == activity).Select(static one => one.Milliseconds).Order().ToList();
        var pause = BystanderClient.PauseOf(activity).TotalMilliseconds;
        var remaining = delays.Sum(delay => delay + pause) / 2;
        return delays.FirstOrDefault(delay => (remaining -= delay + pause) <= 0, double.NaN);
    }

    /// <summary>Omits new connections, because the time of a login would hide a short stall.</summary>
    public double LongestMs(Phase phase) => Samples[phase].Where(static one => one.Activity != Activity.Connection)
        .Select(static one => one.Milliseconds).DefaultIfEmpty(double.NaN).Max();
}
