// SPDX-License-Identifier: Apache-2.0

using Raft.Simulation.Members;
using Raft.Simulation.Timeline;
using Raft.World.Checks;

namespace Raft.Simulation;

/// <summary>The run of one seed.</summary>
internal interface ISimulator
{
    long Now { get; }

    Trace Trace { get; }

    RunSummary Summary { get; }

    /// <exception cref="SafetyViolationException">A rule was violated.</exception>
    void Run();

    static ISimulator Create(
        bool hasSickMembers, ulong seed, Components? components = null, bool keepsTrace = false, TimelineRecorder? timeline = null) =>
        hasSickMembers
            ? new SickMemberSimulator(seed, components, keepsTrace, timeline)
            : new Simulator(seed, components, keepsTrace, timeline);
}
