// SPDX-License-Identifier: Apache-2.0

namespace Raft.Simulation.Disks;

/// <summary>Thrown to simulate a power failure at the member's current step.</summary>
internal sealed class PowerLossException : Exception;
