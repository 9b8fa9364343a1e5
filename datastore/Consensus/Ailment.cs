// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>What is wrong with a member that still answers heartbeats. The numeric values are part of the peer protocol.</summary>
public enum Ailment : byte
{
    None = 0,

    /// <summary>The member's store is damaged. Its log and its vote are intact.</summary>
    DamagedStore = 1,
}
