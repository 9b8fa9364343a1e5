// SPDX-License-Identifier: Apache-2.0

namespace Raft.Server.Lifecycle;

internal enum StartPhase
{
    /// <summary>The store may be older than the member's start, and the member can be expected to catch up.</summary>
    CatchingUp,

    /// <summary>The member has not reached a leader for a while, and has applied all entries that it knows to be committed.</summary>
    Survivor,

    /// <summary>The member has not been able to apply entries for a while, because its store is damaged or its volume is full.</summary>
    Stuck,

    /// <summary>The member has applied all writes that were acknowledged before its start. This phase is final.</summary>
    CaughtUp,
}

/// <param name="MayHaveOutdatedAccess">Whether a survivor or a stuck member has reason to doubt its users and roles.</param>
internal readonly record struct StartState(StartPhase Phase, bool MayHaveOutdatedAccess = false);
