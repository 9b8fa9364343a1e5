// SPDX-License-Identifier: Apache-2.0

namespace Raft.Node;

/// <summary>The space on a volume, in bytes. The spare log counts as free, because it gives way to everything else.</summary>
/// <param name="RoomBytes">The size that the member can still store, apart from the reserve.</param>
/// <param name="WrittenBytes">The value of <see cref="Serving.ConcurrentStore.WrittenBytes"/> before the volume was measured.</param>
/// <param name="SpareLogBytes">The size up to which the spare log is useful.</param>
/// <param name="HeldLogBytes">The size up to which a member that is catching up may hold it.</param>
public readonly record struct SpaceReport(long RoomBytes, long WrittenBytes = 0, long SpareLogBytes = 0, long HeldLogBytes = 0);
