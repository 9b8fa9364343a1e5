// SPDX-License-Identifier: Apache-2.0

namespace Raft.Agent.Tests.Guarantees;

/// <summary>An event in the life of production. After each, production is lost and restored.</summary>
public enum HistoryStep
{
    /// <summary>Production only writes.</summary>
    Writes,

    /// <summary>A copy is restored at the same site, and production takes another backup afterwards.</summary>
    Rehearsal,

    /// <summary>A copy is restored at another site, while production runs without writing to the store.</summary>
    RehearsalBesideIdleOriginal,
    RehearsalBesideParkedOriginal,
    CopiedDisk,

    /// <summary>Production is restored twice from one file, and has a standby in between.</summary>
    SecondRestoreOfSource,
}
