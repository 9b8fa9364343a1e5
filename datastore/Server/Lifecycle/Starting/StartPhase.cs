// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Lifecycle.Starting;

/// <summary>A member is stuck if it has been unable to apply entries for a while: its store is damaged or its volume is full.</summary>
internal enum StartPhase
{
    /// <summary>The store may be older than the member's start. The member waits for a leader, or for its entries.</summary>
    CatchingUp,

    /// <summary>The member is stuck. Its log has all entries that it has missed, and they change no user's access.</summary>
    Stuck,

    /// <summary>The member is stuck, and has reached no leader. It cannot know what it has missed.</summary>
    StuckAlone,

    /// <summary>The member is stuck, and entries that it cannot store or apply may change users, roles or authentication.</summary>
    StuckWithOutdatedAccess,

    /// <summary>The member has applied all writes that were acknowledged before its start. This phase is final.</summary>
    CaughtUp,
}
