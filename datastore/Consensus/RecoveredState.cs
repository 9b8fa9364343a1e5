// SPDX-License-Identifier: Apache-2.0

namespace Raft.Consensus;

/// <summary>The durable state with which a member starts.</summary>
/// <param name="HardState">The latest persisted hard state.</param>
/// <param name="Base">The last compacted entry, or <see cref="EntryId.Zero"/>.</param>
/// <param name="Entries">All entries after <paramref name="Base"/>.</param>
/// <param name="Applied">The applied index of the durable state machine. Must not precede <paramref name="Base"/>.</param>
/// <param name="Configuration">The membership as of <paramref name="Applied"/>.</param>
public sealed record RecoveredState(
    HardState HardState,
    EntryId Base,
    IReadOnlyList<LogEntry> Entries,
    LogIndex Applied,
    Configuration Configuration);
