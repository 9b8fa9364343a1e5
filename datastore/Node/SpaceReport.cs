// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node;

/// <summary>A measurement of a member's volume, in bytes. The spare log counts as free, because it gives way to everything else.</summary>
/// <param name="RoomBytes">What the member can still store, apart from the reserve.</param>
/// <param name="StoreBytes">The size of the store, and thus of a snapshot.</param>
/// <param name="SlackBytes">The free space beyond what the store needs for efficient merges.</param>
public readonly record struct SpaceReport(long RoomBytes, long StoreBytes = 0, long SlackBytes = 0);
