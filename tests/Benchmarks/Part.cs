// SPDX-License-Identifier: Apache-2.0

namespace Raft.Benchmarks;

/// <summary>The parts of the benchmark, in the order of the report. Each part runs separately.</summary>
internal enum Part
{
    Calls,
    Zones,
    Sizing,
    Workloads,
    Growth,
    Bystander,
    ControlPlane,
    Fleets,
    Endurance,
    Migration,
    Disk,
    Large,
    Pause,

    // These have no place in the report.
    Tenants,
    Limits,
    Compare,
    Counts,
}
