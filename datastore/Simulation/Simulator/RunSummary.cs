// SPDX-License-Identifier: Apache-2.0

namespace Raft.Simulation;

/// <summary>Statistics of one or more runs.</summary>
internal sealed record RunSummary
{
    public long SimulatedMilliseconds { get; init; }

    public int Elections { get; init; }

    public int Crashes { get; init; }

    public int DiskFaults { get; init; }

    public int Pauses { get; init; }

    public long Lost { get; init; }

    /// <summary>The number of messages that were delivered out of order.</summary>
    public long Reordered { get; init; }

    /// <summary>The number of duplicated messages.</summary>
    public long Repeated { get; init; }

    public int Changes { get; init; }

    /// <summary>The number of responses to writes and linearizable reads.</summary>
    public long Requests { get; init; }

    /// <summary>The number of events that watchers have received.</summary>
    public long Events { get; init; }

    public int Lists { get; init; }

    /// <summary>The number of leases that have expired or have been revoked.</summary>
    public int Leases { get; init; }

    public static RunSummary operator +(RunSummary left, RunSummary right) => new()
    {
        SimulatedMilliseconds = left.SimulatedMilliseconds + right.SimulatedMilliseconds,
        Elections = left.Elections + right.Elections,
        Crashes = left.Crashes + right.Crashes,
        DiskFaults = left.DiskFaults + right.DiskFaults,
        Pauses = left.Pauses + right.Pauses,
        Lost = left.Lost + right.Lost,
        Reordered = left.Reordered + right.Reordered,
        Repeated = left.Repeated + right.Repeated,
        Changes = left.Changes + right.Changes,
        Requests = left.Requests + right.Requests,
        Events = left.Events + right.Events,
        Lists = left.Lists + right.Lists,
        Leases = left.Leases + right.Leases,
    };

    public override string ToString() =>
        $"{SimulatedMilliseconds / 3_600_000.0:F2} simulated hours: {Elections} elections, {Crashes} crashes, {Pauses} pauses, "
        + $"{DiskFaults} disk faults, {Lost} messages lost, {Reordered} reordered, {Repeated} duplicated, {Changes} configuration changes, "
        + $"{Requests} responses, {Events} watch events, {Lists} lists, {Leases} ended leases";
}
