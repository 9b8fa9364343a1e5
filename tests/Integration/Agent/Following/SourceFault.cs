// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Tests.Following;

/// <summary>The faults of a <see cref="FaultySource"/>. Each leaves a majority of its members healthy and reachable.</summary>
internal enum SourceFault
{
    /// <summary>The agent's connections are closed. During the import, that of the snapshot is spared, so only the watch fails.</summary>
    BrokenConnections,

    /// <summary>A follower answers pings and knows its leader, but receives no entries.</summary>
    StalledMember,

    /// <summary>The agent's connections to one member swallow all bytes. New ones work.</summary>
    SilentConnections,

    /// <summary>The agent loses its token and its connections, and each login takes longer than the deadline of a read.</summary>
    SlowLogins,

    PausedMember,

    KilledMember,

    /// <summary>A member is removed, and an empty one joins at its URLs.</summary>
    ReplacedMember,

    /// <summary>The same, but the new member is a learner while the fault lasts.</summary>
    LearnerMember,

    /// <summary>The agent's connections to all members swallow all bytes, as after the restart of a firewall. New ones work.</summary>
    AllConnectionsSilent,
}
